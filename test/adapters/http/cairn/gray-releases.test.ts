import { expect, test } from 'vitest'
import { md5 } from '../../../../src/kernel/hash.ts'
import { asObjects } from '../../../../src/kernel/json.ts'
import { eventually } from '../../../support/eventually.ts'
import { HttpFixture } from '../fixture.ts'

const APP = 'groupName=g&dataId=a'
const PUBLISH = 'POST /nacos/v3/admin/cs/config'
const PROMOTE = 'POST /cairn/v1/config/promote'

test('tagged releases are listed, with the listeners that match them', async () => {
  await using fixture = new HttpFixture()
  await fixture.text(PUBLISH, `${APP}&content=old`)
  for (const tag of ['red', 'blue']) await fixture.text(PUBLISH, `${APP}&content=${tag}&tag=${tag}`)
  expect(await fixture.json(`GET /cairn/v1/config?${APP}`)).toMatchObject({
    published: { content: 'old' },
    tagged: [{ tag: 'blue', md5: md5('blue'), number: 3 }, { tag: 'red' }],
  })
  const list = await fixture.json('GET /cairn/v1/configs')
  expect(list).toMatchObject({ configs: [{ tags: ['blue', 'red'] }] })
  const tagged = `GET /cairn/v1/config/tagged?${APP}`
  expect(await fixture.json(`${tagged}&tag=red`)).toMatchObject({ content: 'red' })
  expect(await fixture.text(`${tagged}&tag=green`)).toMatch(/^404 /)
  expect(await fixture.text(tagged)).toMatch(/^400 /)

  const poll = (tag: string, content: string): Promise<unknown> => {
    const listening = `Listening-Configs=a%02g%02${md5(content)}%01`
    const headers = { 'long-pulling-timeout': '30000', 'vipserver-tag': tag }
    return fixture.request('POST /nacos/v1/cs/configs/listener', listening, headers)
  }
  const polls = [poll('blue', 'blue'), poll('green', 'old')]
  const clients = [
    { tag: 'blue', release: 'tag:blue', isCurrent: true },
    { tag: 'green', release: 'all', isCurrent: true },
  ]
  await eventually(async () => {
    expect(await fixture.json(`GET /cairn/v1/config/clients?${APP}`)).toMatchObject({ clients })
  })
  fixture.clock.pass(40_000)
  await Promise.all(polls)
})

test('a promotion replaces the formal release, keeps the metadata and ends one gray release', async () => {
  await using fixture = new HttpFixture()
  await fixture.text(PUBLISH, `${APP}&content=old&desc=d&configTags=x&appName=z`)
  await fixture.text(PUBLISH, `${APP}&content=red&tag=red`)
  await fixture.text(PUBLISH, `${APP}&content=new&tag=blue&encryptedDataKey=k&changeMessage=why`)

  expect(await fixture.text(PROMOTE, APP)).toMatch(/^400 /)
  expect(await fixture.text(PROMOTE, `${APP}&tag=blue&beta=true`)).toMatch(/^400 /)
  expect(await fixture.text(PROMOTE, `${APP}&beta=true`)).toMatch(/^404 /)
  expect(await fixture.text(PROMOTE, `${APP}&tag=blue&md5=${md5('red')}`)).toMatch(/^409 /)
  const stale = await fixture.request(PROMOTE, `${APP}&tag=blue`, { casmd5: md5('red') })
  expect(stale.status).toBe(409)

  const promoted = await fixture.json(PROMOTE, `${APP}&tag=blue&md5=${md5('new')}`)
  expect(promoted).toEqual({ md5: md5('new') })
  expect(await fixture.json(`GET /cairn/v1/config?${APP}`)).toMatchObject({
    about: { description: 'd', labels: ['x'], app: 'z' },
    published: { content: 'new', encryptedDataKey: 'k', message: 'why', number: 4 },
    tagged: [{ tag: 'red' }],
  })
  expect(await fixture.json(`GET /cairn/v1/config/versions?${APP}&limit=2`)).toMatchObject({
    versions: [
      { number: 5, what: 'deleted', of: 'tag:blue' },
      { number: 4, what: 'published', of: 'all' },
    ],
  })
})

test('the AI routes of Nacos report that they are not supported', async () => {
  await using fixture = new HttpFixture()
  for (const route of ['GET /nacos/v3/client/ai/skills', 'POST /nacos/v3/admin/ai/mcp']) {
    expect(await fixture.text(route)).toMatch(/^501 .*Cairn does not support the AI registries/)
  }
})

test('changes tell the start of a gray release from its end', async () => {
  await using fixture = new HttpFixture()
  await fixture.text(PUBLISH, `${APP}&content=old`)
  await fixture.text(PUBLISH, `${APP}&content=red&tag=red`)
  await fixture.text(`DELETE /nacos/v3/admin/cs/config?${APP}&tag=red`)
  const started = [{ field: 'gray.tag.red', from: '', to: '2' }]
  const stopped = [{ field: 'gray.tag.red', from: '2', to: '' }]
  for (const route of ['changes', 'history']) {
    const { changes } = await fixture.json(`GET /cairn/v1/${route}`)
    const configs = asObjects(changes).filter(({ subject }) => subject === 'config')
    expect(
      configs.map(({ edits }) => edits),
      route,
    ).toEqual([stopped, started, [{ field: 'version', from: '', to: '1' }]])
  }
})

/** Runs steps such as `formal=a`, `gray=b`, `stop` and `delete` on a new config. */
async function replay(fixture: HttpFixture, steps: string): Promise<void> {
  for (const step of steps.split(' ')) {
    const [kind, content] = step.split('=')
    const config = kind === 'gray' || kind === 'stop' ? `${APP}&tag=blue` : APP
    await (content === undefined
      ? fixture.text(`DELETE /nacos/v3/admin/cs/config?${config}`)
      : fixture.text(PUBLISH, `${config}&content=${content}`))
  }
}

test.for([
  ['formal=a gray=b', false, 'a'],
  ['formal=a gray=b formal=c', true, 'a'],
  ['formal=a gray=b formal=c formal=d', true, 'a'],
  ['formal=a gray=b formal=c gray=d', true, 'a'],
  ['formal=a gray=b formal=c stop gray=b', true, 'a'],
  ['formal=a gray=b formal=c stop gray=d', false, 'c'],
  ['formal=a gray=b formal=c formal=a', false, 'a'],
  ['formal=a gray=b formal=b', false, 'a'],
  ['formal=a gray=b delete', true, 'a'],
  ['gray=b', false, undefined],
  ['gray=b formal=c', true, undefined],
] as const)('after %s, a promotion needs force: %s', async ([steps, isOvertaken, base]) => {
  await using fixture = new HttpFixture()
  await replay(fixture, steps)
  expect(await fixture.json(`GET /cairn/v1/config/promotion?${APP}&tag=blue`)).toMatchObject({
    isOvertaken,
    base: base === undefined ? null : { content: base },
  })
  expect((await fixture.request(PROMOTE, `${APP}&tag=blue`)).status).toBe(isOvertaken ? 409 : 200)
  const forced = await fixture.request(PROMOTE, `${APP}&tag=blue&force=true`)
  expect(forced.status).toBe(isOvertaken ? 200 : 404)
})

test('a merge replaces only the formal release that its author has seen', async () => {
  await using fixture = new HttpFixture()
  await replay(fixture, 'formal=a gray=b formal=c')
  const merge = async (headers: Record<string, string>): Promise<number> =>
    (await fixture.request('POST /cairn/v1/config/merge', `${APP}&tag=blue&content=bc`, headers))
      .status
  expect((await fixture.request(PROMOTE, `${APP}&tag=blue`, { casmd5: md5('c') })).status).toBe(409)
  expect(await merge({})).toBe(400)
  expect(await merge({ casmd5: md5('a') })).toBe(409)
  expect(await merge({ casmd5: md5('c') })).toBe(200)
  expect(await fixture.json(`GET /cairn/v1/config?${APP}`)).toMatchObject({
    published: { content: 'bc' },
    tagged: [],
  })
})
