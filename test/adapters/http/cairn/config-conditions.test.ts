import { expect, test } from 'vitest'
import { asObjects } from '../../../../src/kernel/json.ts'
import { HttpFixture } from '../fixture.ts'

const APP = 'groupName=g&dataId=a'
const CONFIG = '/nacos/v3/admin/cs/config'
const PUBLISH = `POST ${CONFIG}`
const DETAILS = 'PUT /cairn/v1/config/details'
const PROMOTE = 'POST /cairn/v1/config/promote'
const READ = `GET /cairn/v1/config?${APP}`

const expecting = (fields: object): string =>
  `expected=${encodeURIComponent(JSON.stringify(fields))}`

test('a write that expects a revision is refused after any change that it would overwrite', async () => {
  await using fixture = new HttpFixture()
  const seen = async (): Promise<string> =>
    expecting({ revision: (await fixture.json(READ))['revision'] })
  for (const [route, form] of [
    [PUBLISH, 'content=a'],
    [PUBLISH, 'content=b'],
    [PUBLISH, 'content=b&type=yaml'],
    [PUBLISH, 'content=b&type=yaml&encryptedDataKey=k'],
    [DETAILS, 'desc=d'],
    [DETAILS, 'configTags=t'],
    [DETAILS, 'appName=n'],
  ] as const) {
    const outdated = await seen()
    await fixture.text(route, `${APP}&${form}`)
    const before = await fixture.json(READ)
    expect(await fixture.text(PUBLISH, `${APP}&content=lost&${outdated}`), form).toMatch(/^409 /)
    expect(await fixture.text(`DELETE ${CONFIG}?${APP}&${outdated}`), form).toMatch(/^409 /)
    expect(await fixture.json(READ)).toEqual(before)
  }
  const current = await seen()
  await fixture.text(PUBLISH, `${APP}&content=gray&tag=blue&force=true`)
  expect((await fixture.request(PUBLISH, `${APP}&content=new&force=true&${current}`)).status).toBe(
    200,
  )
  expect(await fixture.text(PROMOTE, `${APP}&tag=blue&force=true&${current}`)).toMatch(/^409 /)
  const stop = `DELETE ${CONFIG}?${APP}&tag=blue`
  expect(await fixture.text(`${stop}&${expecting({ number: 1 })}`)).toMatch(/^409 /)
  expect((await fixture.request(`${stop}&${expecting({ number: 5 })}`)).status).toBe(200)
  expect(await fixture.text(`${stop}&expected=[]`)).toMatch(/^400 /)
})

test('a promotion sets the pending details, apart from those edited meanwhile', async () => {
  await using fixture = new HttpFixture()
  await fixture.text(PUBLISH, `${APP}&content=a&desc=now&appName=now&configTags=now`)
  const details = 'desc=old&appName=old&configTags=old'
  await fixture.text(PUBLISH, `${APP}&content=b&tag=plain&${details}`)
  await fixture.text(PUBLISH, `${APP}&content=b&tag=blue&${details}&promoteDetails=true`)
  await fixture.text(PROMOTE, `${APP}&tag=plain`)
  expect(await fixture.json(READ)).toMatchObject({ about: { description: 'now', labels: ['now'] } })
  await fixture.text(DETAILS, `${APP}&appName=edited`)
  const about = { description: 'old', app: 'edited', labels: ['old'] }
  const preview = await fixture.json(`GET /cairn/v1/config/promotion?${APP}&tag=blue`)
  expect(preview).toMatchObject({ promotedAbout: about })
  await fixture.text(PROMOTE, `${APP}&tag=blue`)
  expect(await fixture.json(READ)).toMatchObject({ about, tagged: [] })
})

test('a promotion does not revert a later change of the format', async () => {
  await using fixture = new HttpFixture()
  await fixture.text(PUBLISH, `${APP}&content=a`)
  await fixture.text(PUBLISH, `${APP}&content=b&tag=blue`)
  await fixture.text(PUBLISH, `${APP}&content=a&type=yaml`)
  expect(await fixture.text(PROMOTE, `${APP}&tag=blue`)).toMatch(/^409 /)
})

test('a config that keeps a gray release is reported as deleted, and stays listed', async () => {
  await using fixture = new HttpFixture()
  await fixture.text(PUBLISH, `${APP}&content=a`)
  await fixture.text(PUBLISH, `${APP}&content=a&type=yaml&desc=d`)
  await fixture.request(PUBLISH, `${APP}&content=beta`, { betaips: '10.0.0.7' })
  await fixture.text(`DELETE ${CONFIG}?${APP}`)
  const { changes } = await fixture.json('GET /cairn/v1/changes?limit=3')
  expect(asObjects(changes)).toMatchObject([
    { what: 'deleted' },
    { what: 'published', edits: [{ field: 'gray.ip.10.0.0.7', from: '', to: '3' }] },
    { edits: [{ field: 'version' }, { field: 'format', to: 'yaml' }, { field: 'description' }] },
  ])
  expect(await fixture.json('GET /cairn/v1/configs?text=beta')).toMatchObject({
    configs: [{ name: 'a', isGrayOnly: true, number: 3 }],
  })
  expect(await fixture.text(`GET ${CONFIG}/list?pageNo=1&pageSize=9`)).toContain('"totalCount":0')
})
