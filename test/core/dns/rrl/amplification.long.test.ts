import { beforeAll, expect, test } from 'vitest'
import { RrlPolicy } from '../../../../src/core/dns/rrl/rrl-policy.ts'
import { RATE_TABLE_BYTES } from '../../../../src/core/dns/rrl/rate-limiter.ts'
import { makeNameAliases } from '../../../../src/core/dns/answer/name-variants.ts'
import { Responder } from '../../../../src/core/dns/answer/responder.ts'
import { ServerCookies } from '../../../../src/core/dns/cookie/cookies.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { createFuzzFixture } from '../../../fuzz/dns-fuzz.ts'
import { PacketSource } from '../../../fuzz/dns-packets.ts'
import { query, RESPONDER, type DnsFixture } from '../answer/fixture.ts'

/** An untrusted client address in TEST-NET-3. */
const UNTRUSTED = 0xcb00_7105
const PACKETS = 100_000
const EDNS = { edns: 1232 }

/**
 * Signature data for a signed zone that is added to the fuzzer's zones, so that negative answers
 * carry proofs.
 */
const SIGNATURE = `13 3 300 1 1 1 signed.test. ${'A'.repeat(86)}==`
const signed = (owner: string, types: string): string =>
  types
    .split(' ')
    .map((type) => `${owner} RRSIG ${type} ${SIGNATURE}\n`)
    .join('')
const SIGNED_ZONE =
  '$TTL 300\n@ SOA ns1 hostmaster 1 3600 600 86400 30\n@ NS ns1\n@ NS ns2\n@ NS ns3\n' +
  'ns1 A 192.0.2.1\nns1 AAAA 2001:db8::1\nns2 A 192.0.2.2\nns3 A 192.0.2.3\n' +
  `@ DNSKEY 257 3 13 ${'A'.repeat(86)}==\n@ TXT ${'"0123456789abcdef" '.repeat(50)}\n` +
  'cut NS ns.cut\ncut NS other.cut\nns.cut A 192.0.2.4\nother.cut A 192.0.2.5\n' +
  `safe NS ns.example.\nsafe DS 1 13 2 ${'AB'.repeat(32)}\nc CNAME ns1\ndeep DNAME ns1\n` +
  signed('@', 'SOA NS DNSKEY TXT NSEC') +
  signed('ns1', 'A AAAA NSEC') +
  signed('c', 'CNAME NSEC') +
  signed('safe', 'DS NSEC') +
  '@ NSEC c SOA NS DNSKEY TXT RRSIG NSEC\nc NSEC ns1 CNAME RRSIG NSEC\n' +
  'ns1 NSEC safe A AAAA RRSIG NSEC\nsafe NSEC @ NS DS RRSIG NSEC\n'
const SIGNED_NAMES =
  'signed.test ns1.signed.test c.signed.test safe.signed.test x.safe.signed.test x.cut.signed.test ' +
  'x.deep.signed.test nope.signed.test _all.big.nacos _all._tcp.big.nacos _why.order.nacos'

let fixture: DnsFixture
let names: readonly string[]
beforeAll(() => {
  const fuzzed = createFuzzFixture()
  fixture = fuzzed.fixture
  fixture.loadZone('signed.test.', SIGNED_ZONE)
  names = [...fuzzed.names, ...SIGNED_NAMES.split(' ')]
})

/** Returns a responder whose client is not exempt from rate limiting. */
function untrustedResponder(perSecond: number): Responder {
  const rate = { perSecond, slip: 2, seed: [1, 2] as const }
  const gate = new RrlPolicy(
    new ServerCookies([new Uint8Array(16)]),
    { rate, exempt: ['127.0.0.0/8', '10.0.0.0/8'], badCookie: 'auto' },
    new SharedArrayBuffer(RATE_TABLE_BYTES),
  )
  const spellings = makeNameAliases(new Map(), new Map())
  const settings = {
    ...RESPONDER,
    nsid: new Uint8Array(60).fill(0x6e),
    nameAliases: spellings,
    rrl: gate,
  }
  const responder = new Responder(fixture.memory, settings, new SeededRng(3), fixture.output)
  responder.client.setV4(UNTRUSTED)
  return responder
}

interface Sums {
  queryBytes: number
  responseBytes: number
  /** The largest ratio of response size to query size. */
  largest: number
}

/** Sends all packets at 2,000 per second and sums the query and response sizes. */
function sum(responder: Responder, next: () => Uint8Array): Sums {
  const sums: Sums = { queryBytes: 0, responseBytes: 0, largest: 0 }
  for (let i = 0; i < PACKETS; i++) {
    const packet = next()
    const view = new DataView(packet.buffer, packet.byteOffset, packet.byteLength)
    responder.client.nowMs = 1_700_000_000_000 + i / 2
    const length = Math.max(0, responder.respond(view, 0, packet.length, 0))
    sums.queryBytes += packet.length
    sums.responseBytes += length
    sums.largest = Math.max(sums.largest, length / Math.max(1, packet.length))
  }
  return sums
}

test('without rate limiting some fuzzed queries are amplified 20 times', () => {
  const source = new PacketSource(new SeededRng(11), names)
  expect(sum(untrustedResponder(0), () => source.next()).largest).toBeGreaterThan(20)
})

test.each([
  ['fuzzed packets', undefined],
  ['t.z.test. TXT', query('t.z.test.', 'TXT', EDNS)],
  ['big.nacos. A', query('big.nacos.', 'A', EDNS)],
  ['big.nacos. SRV', query('big.nacos.', 'SRV', EDNS)],
  ['_all.big.nacos. A', query('_all.big.nacos.', 'A', EDNS)],
  ['nope.z.test. A', query('nope.z.test.', 'A', EDNS)],
  ['a.sub.z.test. A', query('a.sub.z.test.', 'A', EDNS)],
  ['z.test. ANY', query('z.test.', 'ANY', EDNS)],
])('%s at 2,000 per second: the total amplification is at most 1.8', (_, packet) => {
  const source = new PacketSource(new SeededRng(12), names)
  const sums = sum(untrustedResponder(100), () => packet ?? source.next())
  expect(sums.responseBytes / sums.queryBytes).toBeLessThanOrEqual(1.8)
})
