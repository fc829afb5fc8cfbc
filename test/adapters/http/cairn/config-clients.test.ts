import { expect, test } from 'vitest'
import { md5 } from '../../../../src/kernel/hash.ts'
import { eventually } from '../../../support/eventually.ts'
import { HttpFixture } from '../fixture.ts'

const LISTENER = 'POST /nacos/v1/cs/configs/listener'

test('a draft is checked by its type, or by its file extension', async () => {
  const checked: string[] = []
  const contents = {
    checkDraft: async (_grant: unknown, type: string, text: string) => {
      checked.push(`${type} ${text}`)
      if (type === 'text') return 'unread' as const
      return text === '{}' ? ('good' as const) : { line: 2, column: 3, reason: 'no comma' }
    },
  }
  await using fixture = new HttpFixture({ contents })
  const check = (form: string): Promise<object> => fixture.json('POST /cairn/v1/config/check', form)
  expect(await check('dataId=a.json&content={}')).toEqual({ isChecked: true, mistakes: [] })
  expect(await check('dataId=a&type=json&content={')).toEqual({
    isChecked: true,
    mistakes: [{ line: 2, column: 3, message: 'no comma' }],
  })
  expect(await check('dataId=a.yml&type=text&content=a')).toEqual({
    isChecked: false,
    mistakes: [],
  })
  expect(checked).toEqual(['json {}', 'json {', 'text a'])
})

test('the clients of a config are listed with the version they have', async () => {
  await using fixture = new HttpFixture()
  await fixture.text('POST /nacos/v1/cs/configs', 'dataId=a&group=g&content=new')
  const shown = (): Promise<object> =>
    fixture.json('GET /cairn/v1/config/clients?dataId=a&groupName=g')
  expect(await shown()).toEqual({ md5: md5('new'), isWhole: true, clients: [] })
  const listening = `Listening-Configs=a%02g%02${md5('new')}%01`
  const agent = `Nacos-Java-Client:v1.4.1 ${'x'.repeat(100)}`
  const headers = { 'long-pulling-timeout': '30000', 'user-agent': agent }
  const poll = fixture.request(LISTENER, listening, headers)
  const program = agent.slice(0, 60)
  const askedAt = '2026-11-20T00:00:00.000Z'
  const client = { address: '127.0.0.1', program, isCurrent: true, md5: md5('new'), askedAt }
  const all = {
    md5: md5('new'),
    isWhole: true,
    clients: [{ ...client, tag: null, release: 'all', since: null }],
  }
  await eventually(async () => expect(await shown()).toEqual(all))
  fixture.clock.pass(40_000)
  expect((await poll).status).toBe(200)
})

test('a client whose polls end at once is listed until it fetches or falls silent', async () => {
  await using fixture = new HttpFixture()
  await fixture.text('POST /nacos/v1/cs/configs', 'dataId=a&group=g&content=new')
  const headers = { 'long-pulling-timeout': '30000', 'long-pulling-timeout-no-hangup': 'true' }
  const poll = (content: string): Promise<unknown> =>
    fixture.request(LISTENER, `Listening-Configs=a%02g%02${md5(content)}%01`, headers)
  const shown = (): Promise<object> =>
    fixture.json('GET /cairn/v1/config/clients?dataId=a&groupName=g')
  const behind = { clients: [{ md5: md5('old'), isCurrent: false, isBetweenPolls: true }] }

  await poll('old')
  expect(await shown()).toMatchObject(behind)
  await poll('new')
  expect(await shown()).toMatchObject({ clients: [] })

  // A script without state fetches, and never reports the new version.
  const fetch = (): Promise<string> => fixture.text('GET /nacos/v1/cs/configs?dataId=a&group=g')
  await poll('old')
  await fetch()
  expect(await shown()).toMatchObject({ clients: [] })

  // A neighbour's fetch and its current poll together settle only its own outdated poll.
  await poll('old')
  await poll('new')
  expect(await shown()).toMatchObject(behind)

  // The fetch that was missed there does not count for ever against a script that keeps polling.
  for (let second = 0; second < 10; second++) {
    fixture.clock.pass(1_000)
    await poll('old')
    await fetch()
  }
  expect(await shown()).toMatchObject({ clients: [] })
  fixture.clock.pass(10_000)

  // A current neighbour on the same host does not hide a client that is stuck.
  for (const content of ['old', 'old', 'new']) await poll(content)
  fixture.clock.pass(9_000)
  expect(await shown()).toMatchObject(behind)
  fixture.clock.pass(1_000)
  expect(await shown()).toMatchObject({ clients: [] })
})
