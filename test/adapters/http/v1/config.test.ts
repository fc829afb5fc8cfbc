import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { md5 } from '../../../../src/kernel/hash.ts'
import { HttpFixture, type TestHttpResponse } from '../fixture.ts'

const CONFIGS = '/nacos/v1/cs/configs'
const LISTENER = `POST ${CONFIGS}/listener`

let fixture: HttpFixture
beforeEach(() => {
  fixture = new HttpFixture()
})
afterEach(() => fixture[Symbol.asyncDispose]())

async function publish(dataId: string, content: string, tenant = ''): Promise<void> {
  const form = `dataId=${dataId}&group=G&tenant=${tenant}&content=${encodeURIComponent(content)}`
  expect(await fixture.text(`POST ${CONFIGS}`, form)).toBe('true')
}

test.each([
  ['control characters', 'a\u0001b\u0002c\0d\u001F'],
  ['line endings, and leading and trailing spaces', ' \r\n a = 1\r\n\tb\n\n '],
  ['form-encoding metacharacters', 'a+b&c=d%41%zz;e'],
  ['mixed scripts and a leading BOM', '\uFEFFä 中文 🦊 \u{10FFFF} \u2028'],
  ['1 MiB', 'x'.repeat(1 << 20)],
  ['1 MiB of three-byte characters, nine bytes each when form-encoded', '中'.repeat(349_525)],
])('content comes back as it was published: %s', async (_what, content) => {
  await publish('odd', content)
  const { text, headers } = await fixture.request(`GET ${CONFIGS}?dataId=odd&group=G`)
  expect(text === content).toBe(true)
  expect(headers).toMatchObject({ 'content-md5': md5(content), 'config-type': 'text' })
})

test('one byte more than the limit is refused, and the limit is named', async () => {
  const form = `dataId=a&group=G&content=${'x'.repeat((1 << 20) + 1)}`
  const { status, text } = await fixture.request(`POST ${CONFIGS}`, form)
  expect([status, text]).toEqual([413, expect.stringContaining('(config.content_max)')])
})

test('an encrypted data key must be a valid header value', async () => {
  const form = 'dataId=a&group=G&content=x&encryptedDataKey='
  for (const key of ['%E4%B8%AD', 'a%0Ab']) {
    expect((await fixture.request(`POST ${CONFIGS}`, form + key)).status).toBe(400)
  }
  expect(await fixture.text(`POST ${CONFIGS}`, `${form}aZ%2B%2F%3D`)).toBe('true')
  const { headers } = await fixture.request(`GET ${CONFIGS}?dataId=a&group=G`)
  expect(headers['encrypted-data-key']).toBe('aZ+/=')
})

const FORM = 'application/x-www-form-urlencoded'

test.each<[string, Record<string, string>]>([
  ['declares the charset', { 'content-type': `${FORM};charset=GBK` }],
  ['is written in Java', { 'content-type': `${FORM};charset=UTF-8`, 'accept-charset': 'GBK' }],
])('a form in GBK is decoded when the client %s', async (_what, type) => {
  const form = 'dataId=gbk&group=G&content=%D6%D0%CE%C4+a%3D1'
  expect((await fixture.request(`POST ${CONFIGS}`, form, type)).text).toBe('true')
  const { text, headers } = await fixture.request(`GET ${CONFIGS}?dataId=gbk&group=G`)
  expect([text, headers['content-md5']]).toEqual(['中文 a=1', md5('中文 a=1')])
})

test('all aliases of the public namespace refer to the same configs', async () => {
  const spellings = ['', 'public', 'PUBLIC', 'null']
  for (const written of spellings) {
    await publish('a', `by ${written}`, written)
    for (const read of spellings) {
      const query = `dataId=a&group=G&tenant=${read}`
      expect(await fixture.text(`GET ${CONFIGS}?${query}`)).toBe(`by ${written}`)
      expect((await listen(`a\u0002G\u0002old\u0002${read}\u0001`)).text).toContain('a%02G%0')
    }
  }
  expect(await fixture.text(`GET ${CONFIGS}?dataId=a&group=G&tenant=other`)).toMatch(/^404/)
})

test('publishing clears omitted fields, except for the app and the tags', async () => {
  const all = 'appName=shop&config_tags=t1,t2&desc=d&use=u&effect=e&schema=s&type=json'
  await fixture.request(`POST ${CONFIGS}`, `dataId=a&group=G&content=1&${all}`)
  await publish('a', '2')
  const shown = await fixture.json(`GET ${CONFIGS}?dataId=a&group=G&show=all`)
  expect(shown).toMatchObject({ appName: 'shop', configTags: 't1,t2', type: 'text' })
  expect(shown).toMatchObject({ desc: '', use: '', effect: '', schema: '' })
  await fixture.request(`POST ${CONFIGS}`, 'dataId=a&group=G&content=1&appName=&config_tags=')
  const cleared = await fixture.json(`GET ${CONFIGS}?dataId=a&group=G&show=all`)
  expect(cleared).toMatchObject({ appName: '', configTags: '' })
})

test('a gray release without a type has the type of the formal release', async () => {
  await fixture.request(`POST ${CONFIGS}`, 'dataId=a&group=G&content=1&type=yaml')
  await fixture.request(`POST ${CONFIGS}`, 'dataId=a&group=G&content=2&tag=blue')
  const { headers } = await fixture.request(`GET ${CONFIGS}?dataId=a&group=G&tag=blue`)
  expect(headers['config-type']).toBe('yaml')
})

test('the first formal release inherits neither app nor tags from a gray release', async () => {
  await fixture.request(
    `POST ${CONFIGS}`,
    'dataId=a&group=G&content=1&tag=b&appName=p&config_tags=t',
  )
  await publish('a', '2')
  const shown = await fixture.json(`GET ${CONFIGS}?dataId=a&group=G&show=all`)
  expect(shown).toMatchObject({ appName: '', configTags: '' })
})

async function listen(
  records: string,
  headers: Record<string, string> = {},
): Promise<TestHttpResponse> {
  const form = `Listening-Configs=${encodeURIComponent(records)}`
  return fixture.request(LISTENER, form, { 'long-pulling-timeout': '30000', ...headers })
}

/** Returns the simulated seconds until the response arrived, followed by the response. */
async function timed(answer: Promise<TestHttpResponse>): Promise<string> {
  const start = fixture.clock.now()
  const came: TestHttpResponse[] = []
  void answer.then((response) => came.push(response))
  await expect.poll(() => came.length > 0 || fixture.member.configs.count().waiting > 0).toBe(true)
  while (fixture.member.configs.count().waiting > 0) fixture.clock.pass(100)
  const seconds = ((fixture.clock.now() - start) / 1_000).toFixed(1)
  const { status, text } = await answer
  return `${seconds} s ${JSON.stringify(`${status} ${decodeURIComponent(text)}`)}`
}

/** Encodes one Listening-Configs record with the MD5 that the client holds. */
function at(dataId: string, held: string, ...tenant: readonly string[]): string {
  return `${[dataId, 'G', held, ...tenant].join('\u0002')}\u0001`
}

describe('a long poll', () => {
  const CURRENT = md5('1')
  beforeEach(async () => {
    await publish('a', '1')
    await publish('b', '1', 'dev')
  })

  test.each<[string, string, string, Record<string, string>?]>([
    ['current', at('a', CURRENT), '29.5 s "200 "'],
    ['stale', at('a', 'old'), '0.0 s "200 a\\u0002G\\u0001\\n"'],
    [
      'absent on the server, cached by the client',
      at('none', 'old'),
      '0.0 s "200 none\\u0002G\\u0001\\n"',
    ],
    ['absent on both sides', at('none', ''), '29.5 s "200 "'],
    [
      'present on the server, not cached by the client',
      at('a', ''),
      '0.0 s "200 a\\u0002G\\u0001\\n"',
    ],
    [
      'one stale of three',
      at('a', CURRENT) + at('b', 'old', 'dev') + at('none', ''),
      '0.0 s "200 b\\u0002G\\u0002dev\\u0001\\n"',
    ],
    [
      'all stale',
      at('a', 'old') + at('b', 'old', 'dev'),
      '0.0 s "200 a\\u0002G\\u0001b\\u0002G\\u0002dev\\u0001\\n"',
    ],
    ['blank tenant', at('a', 'old', ''), '0.0 s "200 a\\u0002G\\u0001\\n"'],
    ['tenant', at('b', CURRENT, 'dev'), '29.5 s "200 "'],
    ['the wrong tenant', at('b', CURRENT), '0.0 s "200 b\\u0002G\\u0001\\n"'],
    ['a name that no config can have', at('中', 'old') + at('a', CURRENT), '29.5 s "200 "'],
    ['encoded twice', encodeURIComponent(at('a', 'old')), '0.0 s "200 a\\u0002G\\u0001\\n"'],
    ['no separators', 'a', '0.0 s "400 caused: invalid probeModify;"'],
    ['one field', 'a\u0001', '0.0 s "400 caused: invalid probeModify;"'],
    ['nothing', '', '0.0 s "400 caused: invalid probeModify;"'],
    ['too many', at('a', CURRENT).repeat(10_001), '0.0 s "400 caused: invalid probeModify;"'],
    ['10 s', at('a', CURRENT), '10.0 s "200 "', { 'long-pulling-timeout': '10000' }],
    ['less than 10 s', at('a', CURRENT), '10.0 s "200 "', { 'long-pulling-timeout': '3000' }],
    ['20 s', at('a', CURRENT), '19.5 s "200 "', { 'long-pulling-timeout': '20000' }],
    ['a day', at('a', CURRENT), '600.0 s "200 "', { 'long-pulling-timeout': '86400000' }],
    ['no hang-up', at('a', CURRENT), '0.0 s "200 "', { 'long-pulling-timeout-no-hangup': 'true' }],
  ])('%s', async (_what, records, expected, headers) => {
    expect(await timed(listen(records, headers))).toBe(expected)
  })

  test('returns on a change, with only the changed config', async () => {
    const poll = listen(at('a', CURRENT) + at('b', CURRENT, 'dev'))
    await expect.poll(() => fixture.member.configs.count().waiting).toBe(1)
    const holders = await fixture.text(`GET ${CONFIGS}/listener?dataId=a&group=G`)
    expect(holders).toContain(`"127.0.0.1":"${CURRENT}"`)
    const held = await fixture.json('GET /nacos/v1/cs/listener?ip=127.0.0.1&all=true')
    expect(held['lisentersGroupkeyStatus']).toEqual({ 'a+G': CURRENT, 'b+G+dev': CURRENT })
    await publish('a', '2')
    expect(await poll).toMatchObject({ status: 200, text: 'a%02G%01\n' })
  })

  test('returns when the server shuts down', async () => {
    const poll = listen(at('a', CURRENT))
    await expect.poll(() => fixture.member.configs.count().waiting).toBe(1)
    fixture.member.watches.endAll()
    expect(await poll).toMatchObject({ status: 200, text: '' })
  })
})
