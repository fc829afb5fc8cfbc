import { expect, test } from 'vitest'
import { HttpFixture } from '../fixture.ts'

const APP = 'groupName=shop&dataId=app.yaml'
const CONFIG = '/nacos/v3/admin/cs/config'

async function publish(fixture: HttpFixture, content: string, more = ''): Promise<string> {
  return fixture.text(`POST ${CONFIG}`, `${APP}&type=yaml&content=${content}${more}`)
}

test('the config list shows the author, time and message of the last change', async () => {
  await using fixture = new HttpFixture()
  await publish(fixture, 'a: 1', '&srcUser=ops')
  await publish(fixture, 'a: 2', '&srcUser=release&changeMessage=more')
  await fixture.text(`POST ${CONFIG}`, 'groupName=G&dataId=other&content=b')
  const row = {
    id: expect.stringMatching(/^\d+$/) as string,
    group: 'shop',
    name: 'app.yaml',
    type: 'yaml',
    md5: '8e5ba1cb01de0fe12d32ad0f1a6a6a6f',
    bytes: 4,
    number: 2,
    at: '2026-01-01T00:00:00.000Z',
    by: 'release',
    message: 'more',
    clients: 0,
    hasTrial: false,
    tags: [],
    isEncrypted: false,
  }
  const { count, configs } = await fixture.json('GET /cairn/v1/configs?search=app')
  expect([count, configs]).toEqual([
    1,
    [
      {
        ...row,
        revision: expect.any(String) as string,
        md5: expect.any(String) as string,
        at: expect.any(String) as string,
      },
    ],
  ])
  expect(await fixture.json('GET /cairn/v1/configs?text=a:&limit=0')).toEqual({
    count: 1,
    configs: [],
  })
  expect(await fixture.json('GET /cairn/v1/configs')).toMatchObject({ count: 2 })
  expect(await fixture.json('GET /cairn/v1/configs?groupName=G')).toMatchObject({ count: 1 })
})

test('version numbers continue after a deletion, and each version can be read', async () => {
  await using fixture = new HttpFixture()
  await publish(fixture, 'a: 1')
  await publish(fixture, 'a: 2', '&changeMessage=%3Cb%3Ewhy%3C/b%3E')
  await fixture.text(`DELETE ${CONFIG}?${APP}`)
  await publish(fixture, 'a: 4')
  const { count, versions } = await fixture.json(`GET /cairn/v1/config/versions?${APP}&limit=3`)
  expect(count).toBe(4)
  expect(versions).toMatchObject([
    { number: 4, what: 'published', message: '', of: 'all' },
    { number: 3, what: 'deleted', message: '', of: 'all' },
    { number: 2, what: 'published', message: '<b>why</b>', by: null, address: '127.0.0.1' },
  ])
  const old = await fixture.json(`GET /cairn/v1/config/version?${APP}&number=2`)
  expect(old).toMatchObject({ number: 2, content: 'a: 2', type: 'yaml' })
  expect(await fixture.text(`GET /cairn/v1/config/version?${APP}&number=3`)).toBe(
    '404 {"code":"not_found","message":"version 3 deleted the config, so it has no content"}',
  )
  expect(await fixture.text(`GET /cairn/v1/config/version?${APP}&number=9`)).toContain(
    'version 9 of this config does not exist',
  )
})

test('a config is returned with its metadata and its beta release', async () => {
  await using fixture = new HttpFixture()
  const none = {
    group: 'shop',
    name: 'app.yaml',
    revision: '',
    about: null,
    published: null,
    trial: null,
  }
  expect(await fixture.json(`GET /cairn/v1/config?${APP}`)).toEqual({ ...none, tagged: [] })
  await publish(fixture, 'a: 1', '&desc=d&use=u&effect=e&schema=s&configTags=x,y&appName=z')
  await fixture.request(`POST ${CONFIG}`, `${APP}&type=yaml&content=a: 2`, { betaips: '10.0.0.7' })
  expect(await fixture.json(`GET /cairn/v1/config?${APP}`)).toMatchObject({
    group: 'shop',
    name: 'app.yaml',
    about: {
      app: 'z',
      labels: ['x', 'y'],
      description: 'd',
      use: 'u',
      effect: 'e',
      schema: 's',
    },
    published: { number: 1, content: 'a: 1', encryptedDataKey: '' },
    trial: { number: 2, content: 'a: 2', addresses: ['10.0.0.7'] },
  })
})

test('a change message that is too long is rejected', async () => {
  await using fixture = new HttpFixture()
  expect(
    await fixture.text(`POST ${CONFIG}`, `${APP}&content=a&changeMessage=${'x'.repeat(513)}`),
  ).toContain('too long changeMessage, over 512')
})

test('description, tags and application change without a new version and are searchable', async () => {
  await using fixture = new HttpFixture()
  await publish(fixture, 'a: 1', '&desc=old&appName=Orders')
  await fixture.text(`POST ${CONFIG}`, 'groupName=G&dataId=my-app&content=b')
  const update = async (form: string): Promise<number> =>
    (await fixture.request('PUT /cairn/v1/config/details', form)).status
  expect(await update(`${APP}&desc=Connection+Pool&configTags=db,prod`)).toBe(200)
  const row = { number: 1, description: 'Connection Pool', app: 'Orders', labels: ['db', 'prod'] }
  const filters = ['keyword=pool', 'keyword=ORDERS', 'keyword=pr*d', 'keyword=sh*', 'search=app*']
  for (const filter of [...filters, 'appName=Ord*', 'configTags=web,db']) {
    expect(await fixture.json(`GET /cairn/v1/configs?${filter}`)).toMatchObject({ configs: [row] })
  }
  for (const filter of ['keyword=pool*', 'appName=Ord', 'configTags=d', 'text=a*']) {
    expect(await fixture.json(`GET /cairn/v1/configs?${filter}`)).toMatchObject({ count: 0 })
  }
  expect(await update(`${APP}&appName=`)).toBe(200)
  expect(await fixture.json(`GET /cairn/v1/config?${APP}`)).toMatchObject({
    about: { app: '', description: 'Connection Pool' },
  })
  expect(await update(`${APP}&appName=${'a'.repeat(129)}`)).toBe(400)
  expect(await update('groupName=G&dataId=missing&desc=a')).toBe(404)
})

test('a content search returns the first matching line, shortened around the match', async () => {
  await using fixture = new HttpFixture()
  const long = `${'x'.repeat(500)}needle${'y'.repeat(500)}`
  await publish(fixture, encodeURIComponent(`a: 1\r\n  port: 80\r\nport: 81\n${long}`))
  for (const [text, match] of [
    ['a:', { line: 1, text: 'a: 1' }],
    ['port', { line: 2, text: 'port: 80' }],
    ['needle', { line: 4, text: `…${'x'.repeat(40)}needle${'y'.repeat(114)}…` }],
  ] as const) {
    expect(await fixture.json(`GET /cairn/v1/configs?text=${text}`)).toMatchObject({
      configs: [{ match }],
    })
  }
})
