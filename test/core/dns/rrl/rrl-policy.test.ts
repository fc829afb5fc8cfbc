import { expect, test } from 'vitest'
import { RrlPolicy, type RrlSettings } from '../../../../src/core/dns/rrl/rrl-policy.ts'
import { RATE_TABLE_BYTES } from '../../../../src/core/dns/rrl/rate-limiter.ts'
import { LIMITED } from '../../../../src/core/dns/answer/responder.ts'
import { ServerCookies } from '../../../../src/core/dns/cookie/cookies.ts'
import { at, DnsFixture, query, type TestQueryOptions } from '../answer/fixture.ts'
import { readMessage, type ReadMessage } from '../answer/message-reader.ts'
import { ref } from '../../registry/build.ts'

const ZONE = `$TTL 60
@ SOA ns hostmaster 1 3600 600 86400 30
@ NS ns
ns A 192.0.2.1
www A 192.0.2.2
alias CNAME www
*.wild A 192.0.2.3
sub NS ns.sub
ns.sub A 192.0.2.4
mx MX 10 www
`
/** An untrusted address in TEST-NET-3, the default client of `DnsFixture`. */
const UNTRUSTED = 0xcb00_7105
const AT = 1_700_000_000

function createFixture(changes: Partial<RrlSettings> = {}, perSecond: number = 10): DnsFixture {
  const gate = gateOf(changes, perSecond)
  const fixture = new DnsFixture({ responder: { rrl: gate } })
  fixture.loadZone('example.test.', ZONE)
  fixture.responder.client.nowMs = AT * 1_000
  return fixture
}

function gateOf(changes: Partial<RrlSettings>, perSecond: number): RrlPolicy {
  const cookies = new ServerCookies([new Uint8Array(16).fill(7)])
  cookies.unixSeconds = AT
  const rate = { perSecond, slip: 2, seed: [1, 2] as const }
  const settings: RrlSettings = { rate, exempt: ['10.0.0.0/8'], badCookie: 'auto', ...changes }
  return new RrlPolicy(cookies, settings, new SharedArrayBuffer(RATE_TABLE_BYTES))
}

/** Sends `count` queries and counts the full, slipped (empty with TC=1) and dropped responses. */
function flood(
  w: DnsFixture,
  count: number,
  nameOf: (i: number) => string,
  type: 'A' | 'SRV' = 'A',
) {
  const seen = { full: 0, slipped: 0, dropped: 0 }
  for (let i = 0; i < count; i++) {
    const packet = query(nameOf(i), type)
    const view = new DataView(packet.buffer)
    const length = w.responder.respond(view, 0, packet.length, 0)
    if (length === LIMITED) seen.dropped++
    else if (w.responder.isSlipped) seen.slipped++
    else seen.full++
  }
  return seen
}

test.each([
  ['one name', () => 'www.example.test.'],
  [
    'one name in many cases',
    (i: number) => (i % 2 === 0 ? 'wWw.example.test.' : 'WWW.Example.test.'),
  ],
  ['names that do not exist', (i: number) => `n${i}.example.test.`],
  ['names of a wildcard', (i: number) => `n${i}.wild.example.test.`],
  ['names below a delegation', (i: number) => `n${i}.sub.example.test.`],
  ['an alias', () => 'alias.example.test.'],
] as const)('%s: ten answers, then half of the rest truncated', (_, nameOf) => {
  const seen = flood(createFixture(), 110, nameOf)
  expect(seen.full + seen.slipped).toBe(60)
  expect(seen.dropped).toBe(50)
})

test('a rate-limited query skips the lookup', () => {
  const w = createFixture()
  w.put(ref('orders'), [at('10.0.0.1', { port: 80 })])
  const { choice } = w.responder.selection
  const looked = Array.from({ length: 30 }, () => {
    flood(w, 1, () => '_80._tcp.orders.nacos.', 'SRV')
    return choice.block !== 0
  })
  expect(looked).toEqual(looked.map((_, i) => i < 10))
})

test('errors over the limit are dropped', () => {
  expect(flood(createFixture(), 110, (i) => `n${i}.invalid.`)).toEqual({
    full: 10,
    slipped: 0,
    dropped: 100,
  })
})

test('types that a name does not have share a bucket', () => {
  const w = createFixture()
  let dropped = 0
  for (let i = 0; i < 110; i++) {
    const packet = query('www.example.test.', 2_000 + i)
    if (w.responder.respond(new DataView(packet.buffer), 0, packet.length, 0) === LIMITED) dropped++
  }
  expect(dropped).toBe(50)
})

test('selectors and escapes do not bypass the limit', () => {
  const w = createFixture()
  w.put(ref('orders'), [at('10.0.0.1', { port: 80 })])
  const names = ['orders.nacos.', '_one.orders.nacos.', '_all.orders.nacos.']
  const seen = flood(w, 110, (i) => names[i % 3] ?? '')
  expect(seen.dropped).toBe(50)
  const escaped = ['--6frders.nacos.', 'o--72ders.nacos.', 'or--64ers.nacos.', 'ord--65rs.nacos.']
  expect(flood(w, 110, (i) => escaped[i % 4] ?? '').dropped).toBe(50)
})

test('a truncated answer has the question, the OPT and nothing else', () => {
  const w = createFixture({}, 1)
  const send = (): ReadMessage => w.query('www.example.test.', 'A', { edns: 1232 })
  send()
  const packet = query('www.example.test.', 'A', { edns: 1232 })
  expect(w.responder.respond(new DataView(packet.buffer), 0, packet.length, 0)).toBe(LIMITED)
  const slipped = send()
  expect(slipped).toMatchObject({ rcode: 0, isTruncated: true, answers: [], authorities: [] })
  expect(slipped.question).toHaveLength(1)
  expect(slipped.opt?.udpSize).toBe(1232)
  expect(slipped.length).toBe(packet.length)
})

test('exempt networks, TCP and clients with a valid cookie are never limited', () => {
  const w = createFixture({}, 1)
  const { client } = w.responder
  client.setV4(0x0a01_0203)
  expect(flood(w, 100, () => 'www.example.test.').full).toBe(100)
  client.setV4(UNTRUSTED)
  client.isTcp = true
  expect(flood(w, 100, () => 'www.example.test.').full).toBe(100)
  client.isTcp = false
  const options = [0, 10, 0, 24, ...fetchCookie(w)]
  for (let i = 0; i < 100; i++) {
    const { answers } = w.query('www.example.test.', 'A', { edns: 1232, options })
    expect(answers).toHaveLength(1)
  }
})

const CLIENT_COOKIE = [1, 2, 3, 4, 5, 6, 7, 8]

function fetchCookie(w: DnsFixture, how: TestQueryOptions = {}): number[] {
  const options = [0, 10, 0, 8, ...CLIENT_COOKIE]
  const { opt } = w.query('www.example.test.', 'A', { edns: 1232, options, ...how })
  return [...Buffer.from(opt?.options.get(10) ?? '', 'hex')]
}

test('a client without a server cookie gets one, and it is echoed unchanged', () => {
  const w = createFixture()
  const cookie = fetchCookie(w)
  expect(cookie).toHaveLength(24)
  expect(cookie.slice(0, 12)).toEqual([...CLIENT_COOKIE, 1, 0, 0, 0])
  const options = [0, 10, 0, 24, ...cookie]
  const { opt, rcode } = w.query('www.example.test.', 'A', { edns: 1232, options })
  expect(rcode).toBe(0)
  expect(opt?.options.get(10)).toBe(Buffer.from(cookie).toString('hex'))
})

test('without the option there is no cookie', () => {
  const { opt } = createFixture().query('www.example.test.', 'A', { edns: 1232 })
  expect([...(opt?.options.keys() ?? [])]).toEqual([])
})

/** A cookie can be requested without a question section (RFC 7873 §5.4). */
test('a cookie can be requested without a question', () => {
  const w = createFixture()
  const bare = (cookie: readonly number[]): ReadMessage => {
    const size = cookie.length
    const opt = [0, 0, 41, 4, 208, 0, 0, 0, 0, 0, 4 + size, 0, 10, 0, size, ...cookie]
    const packet = Uint8Array.of(18, 52, 1, 0, 0, 0, 0, 0, 0, 0, 0, 1, ...opt)
    return readMessage(w.respond(packet) ?? new Uint8Array())
  }
  const learnt = bare(CLIENT_COOKIE)
  expect(learnt).toMatchObject({ rcode: 0, question: [], answers: [] })
  const cookie = [...Buffer.from(learnt.opt?.options.get(10) ?? '', 'hex')]
  expect(bare(cookie)).toMatchObject({ rcode: 0, question: [] })
  expect(bare(cookie.toReversed())).toMatchObject({ rcode: 23, question: [] })
})

test('no question and no cookie is malformed', () => {
  const w = createFixture()
  const bare = [18, 52, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0]
  expect(readMessage(w.respond(Uint8Array.from(bare)) ?? new Uint8Array()).rcode).toBe(1)
  const opt = [18, 52, 1, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 41, 4, 208, 0, 0, 0, 0, 0, 0]
  expect(readMessage(w.respond(Uint8Array.from(opt)) ?? new Uint8Array()).rcode).toBe(1)
})

test('under attack an untrusted client with an unknown cookie gets BADCOOKIE first', () => {
  const w = createFixture()
  const options = [0, 10, 0, 8, ...CLIENT_COOKIE]
  const how = { edns: 1232, options }
  expect(w.query('www.example.test.', 'A', how).rcode).toBe(0)
  flood(w, 100, () => 'www.example.test.')
  const refused = w.query('www.example.test.', 'A', how)
  expect(refused).toMatchObject({ rcode: 23, answers: [] })
  const good = [0, 10, 0, 24, ...Buffer.from(refused.opt?.options.get(10) ?? '', 'hex')]
  expect(w.query('www.example.test.', 'A', { edns: 1232, options: good }).answers).toHaveLength(1)
  // Clients without cookie support are only rate limited. Exempt clients never get BADCOOKIE.
  w.responder.client.setV4(0x0a01_0203)
  expect(w.query('www.example.test.', 'A', how).rcode).toBe(0)
  w.responder.client.setV4(UNTRUSTED)
  w.responder.client.nowMs += 11_000
  expect(w.query('www.example.test.', 'A', how).rcode).toBe(0)
})

test.each([
  ['always', 23],
  ['never', 0],
] as const)('BADCOOKIE %s', (badCookie, rcode) => {
  const w = createFixture({ badCookie })
  flood(w, 100, () => 'www.example.test.')
  w.responder.client.setV4(UNTRUSTED + 256)
  const options = [0, 10, 0, 8, ...CLIENT_COOKIE]
  expect(w.query('www.example.test.', 'A', { edns: 1232, options }).rcode).toBe(rcode)
  expect(w.query('www.example.test.', 'A', { edns: 1232 }).rcode).toBe(0)
  w.responder.client.isTcp = true
  expect(w.query('www.example.test.', 'A', { edns: 1232, options }).rcode).toBe(0)
})

test.each([
  ['a trusted client with RD set', 0x0a01_0203, 0x0100, 2, undefined],
  ['the same without RD: a resolver or a monitor', 0x0a01_0203, 0, 5, '0014'],
  ['an untrusted client', UNTRUSTED, 0x0100, 5, '0014'],
])('a non-authoritative name queried by %s', (_, address, flags, rcode, ede) => {
  const w = createFixture()
  w.responder.client.setV4(address)
  const answer = w.query('www.example.', 'A', { flags, edns: 1232 })
  expect([answer.rcode, answer.opt?.options.get(15)]).toEqual([rcode, ede])
})

test('a large answer is sent untruncated over UDP to a non-exempt client', () => {
  const w = createFixture()
  w.put(
    ref('orders'),
    Array.from({ length: 20 }, (_, i) => at(`10.0.0.${i}`, { port: i + 1 })),
  )
  const answer = w.query('orders.nacos.', 'SRV', { edns: 1232 })
  expect([answer.isTruncated, answer.answers.length]).toEqual([false, 20])
  expect(w.query('n.example.test.', 'A')).toMatchObject({ rcode: 3, authorities: [{}] })
})

test('an untrusted client gets no additional records except required glue', () => {
  const w = createFixture({}, 1_000)
  w.put(ref('orders'), [at('10.0.0.1', { port: 80 })])
  const additionals = (name: string, type: 'MX' | 'SRV' | 'A'): number =>
    w.query(name, type, { edns: 1232 }).additionals.length
  expect(additionals('mx.example.test.', 'MX')).toBe(0)
  expect(additionals('orders.nacos.', 'SRV')).toBe(0)
  expect(additionals('x.sub.example.test.', 'A')).toBe(1)
  w.responder.client.setV4(0x0a01_0203)
  expect(additionals('mx.example.test.', 'MX')).toBe(1)
  expect(additionals('orders.nacos.', 'SRV')).toBe(1)
})

test.each([
  ['over TLS', true, [0, 12, 0, 3, 0, 0, 0], 468],
  ['over TLS, the question without padding', true, [], undefined],
  ['without TLS', false, [0, 12, 0, 3, 0, 0, 0], undefined],
] as const)('padding %s', (_, isEncrypted, options, length) => {
  const w = createFixture()
  w.responder.client.isTcp = true
  w.responder.client.isEncrypted = isEncrypted
  for (const name of ['www.example.test.', 'n.example.test.', 'x.invalid.']) {
    const answer = w.query(name, 'A', { edns: 1232, options })
    expect(answer.opt?.options.has(12)).toBe(length !== undefined)
    if (length !== undefined) expect(answer.length).toBe(length)
  }
})

test.each([
  ['STATUS', { flags: 0x1000 }, 21],
  ['NOTIFY', { flags: 0x2000 }, 20],
  ['class HS', { class: 4 }, 21],
] as const)('%s is refused with an explanation', (_, how, ede) => {
  const { opt } = createFixture().query('www.example.test.', 'A', { edns: 1232, ...how })
  expect(opt?.options.get(15)).toBe(Buffer.from([0, ede]).toString('hex'))
})
