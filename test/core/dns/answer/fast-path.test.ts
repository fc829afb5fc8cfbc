import { describe, expect, test } from 'vitest'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { makeNameAliases } from '../../../../src/core/dns/answer/name-variants.ts'
import { parseName } from '../../../../src/core/dns/name.ts'
import { PacketSource } from '../../../fuzz/dns-packets.ts'
import { createFuzzFixture } from '../../../fuzz/dns-fuzz.ts'
import { ref } from '../../registry/build.ts'
import { PathComparator } from './path-comparator.ts'
import { at, DnsFixture, query, RESPONDER, type TestQueryOptions } from './fixture.ts'
import { sampleOf } from '../../../support/long.ts'

const SETTINGS = { ...RESPONDER, nameAliases: makeNameAliases(new Map(), new Map()) }

const ZONE = `$TTL 300
@ SOA ns1 hostmaster 1 3600 600 86400 30
@ NS ns1
@ MX 1 www
ns1 A 192.0.2.1
www A 192.0.2.2
www A 192.0.2.3
www TXT "some text" "and more"
alias CNAME www
*.wild A 192.0.2.4
sub NS a.sub
a.sub A 192.0.2.5
dname DNAME www
a.ent A 192.0.2.6
`

/** A dummy signature. These tests do not validate signatures. */
const SIGNATURE = '8 2 300 20300101000000 20200101000000 1 s.test. AAAA'
const SIGNED = `$TTL 300
@ SOA ns1 hostmaster 1 3600 600 86400 30
@ NS ns1
@ DNSKEY 256 3 8 AwEAAQ==
@ NSEC ns1 A NS SOA RRSIG NSEC DNSKEY
ns1 A 192.0.2.1
ns1 NSEC www A RRSIG NSEC
www A 192.0.2.2
www RRSIG A ${SIGNATURE}
www NSEC @ A RRSIG NSEC
`

/** A signed zone without an NSEC chain, so nonexistence cannot be proven. */
const UNPROVEN = `$TTL 300
@ SOA ns1 hostmaster 1 3600 600 86400 30
@ NS ns1
@ RRSIG SOA ${SIGNATURE}
ns1 A 192.0.2.1
`

function createFixture(): DnsFixture {
  const fixture = new DnsFixture({ table: { reverseZones: [parseName('10.in-addr.arpa.')] } })
  fixture.loadZone('z.test.', ZONE)
  fixture.loadZone('s.test.', SIGNED)
  fixture.loadZone('u.test.', UNPROVEN)
  fixture.put(ref('order'), [at('10.0.0.1'), at('10.1.0.2'), at('10.2.0.3'), at('10.3.0.4')])
  fixture.put(ref('uneven'), [at('10.0.0.1'), at('10.1.0.2', { weight: 5 })])
  fixture.put(ref('six'), [at('2001:db8::1'), at('2001:db8::2')])
  fixture.put(ref('mixed'), [at('10.0.0.1'), at('2001:db8::1'), at('db.example')])
  fixture.put(ref('sick'), [at('10.0.0.1', { healthy: false })])
  fixture.put(ref('apart'), [at('10.0.0.1'), at('10.9.0.1', { far: true })])
  fixture.put(ref('empty'), [])
  fixture.put(
    ref('big'),
    Array.from({ length: 90 }, (_, i) => at(`10.${i % 7}.1.${i}`, { port: 1 + (i % 3) })),
  )
  return fixture
}

const FAST: [string, Parameters<typeof query>[1], TestQueryOptions?][] = [
  ['order.nacos', 'A'],
  ['OrdeR.DEFAULT_group.Public.NACOS', 'A'],
  ['order.default.nacos', 'A'],
  ['order.nacos', 'A', { edns: 1232 }],
  ['order.nacos', 'A', { edns: 512, ednsFlags: 0x8000 }],
  ['order.nacos', 'A', { flags: 0 }],
  ['order.nacos', 'SRV'],
  ['order.nacos', 'SRV', { edns: 4096 }],
  ['uneven.nacos', 'A'],
  ['uneven.nacos', 'SRV'],
  ['six.nacos', 'AAAA'],
  ['six.nacos', 'SRV'],
  ['mixed.nacos', 'A'],
  ['mixed.nacos', 'AAAA'],
  ['mixed.nacos', 'SRV'],
  ['sick.nacos', 'A', { edns: 1232 }],
  ['sick.nacos', 'SRV'],
  ['big.nacos', 'A'],
  ['big.nacos', 'SRV'],
  ['big.nacos', 'SRV', { edns: 1232 }],
  ['apart.nacos', 'A'],
  ['apart.nacos', 'SRV'],
  ['order.nacos', 'AAAA'],
  ['order.nacos', 'TXT'],
  ['order.nacos', 'HTTPS', { edns: 1232 }],
  ['order.nacos', 64],
  ['order.nacos', 'NAPTR'],
  ['order.nacos', 65_535],
  ['empty.nacos', 'A'],
  ['empty.nacos', 'SRV'],
  ['nope.nacos', 'A'],
  ['nope.nacos', 'AAAA', { edns: 1232, ednsFlags: 0x8000 }],
  ['no.such.order.nacos', 'A'],
  ['public.nacos', 'A'],
  ['10-0-0-1.nacos', 'A'],
  ['10-0-0-1.nacos', 'AAAA'],
  ['ns1.nacos', 'A'],
  ['1.0.0.10.in-addr.arpa', 'PTR'],
  ['www.z.test', 'A', { edns: 1232, ednsFlags: 0x8000 }],
  ['www.z.test', 'AAAA'],
  ['www.z.test', 'TXT'],
  ['alias.z.test', 'CNAME'],
  ['nope.z.test', 'A'],
  ['ent.z.test', 'A'],
  ['nope.z.test', 'A', { edns: 1232, ednsFlags: 0x8000 }],
  ['www.s.test', 'A', { edns: 1232 }],
  ['nope.s.test', 'A', { edns: 1232 }],
]

const FULL: [string, Parameters<typeof query>[1], TestQueryOptions?][] = [
  ['order.nacos', 'ANY'],
  ['order.nacos', 'A', { class: 3 }],
  ['order.nacos', 'A', { flags: 0x8100 }],
  ['order.nacos', 'A', { flags: 0x2100 }],
  ['order.nacos', 'A', { edns: 1232, version: 1 }],
  ['order.nacos', 'A', { edns: 1232, options: [0, 3, 0, 0] }],
  ['order.nacos', 'A', { counts: [1, 0, 0, 1] }],
  ['order.nacos', 'A', { counts: [2, 0, 0, 0] }],
  ['order.nacos', 'A', { tail: [0] }],
  ['_all.order.nacos', 'A'],
  ['_x.nope.nacos', 'A'],
  ['a--2eb.nacos', 'A'],
  ['other.test', 'A'],
  ['nacos', 'SOA'],
  ['nacos', 'NS'],
  ['nacos', 'DS'],
  ['alias.z.test', 'A'],
  ['x.wild.z.test', 'A'],
  ['sub.z.test', 'A'],
  ['a.sub.z.test', 'A'],
  ['x.dname.z.test', 'A'],
  ['z.test', 'MX'],
  ['www.z.test', 'RRSIG'],
  ['www.s.test', 'A', { edns: 1232, ednsFlags: 0x8000 }],
  ['www.s.test', 'AAAA', { edns: 1232, ednsFlags: 0x8000 }],
  ['nope.s.test', 'A', { edns: 1232, ednsFlags: 0x8000 }],
  ['nope.u.test', 'A', { edns: 1232, ednsFlags: 0x8000 }],
]

describe('the fast path', () => {
  const { memory } = createFixture()

  test.each(FAST)('answers %s %s like the full path', (name, type, how) => {
    const twin = new PathComparator(memory, SETTINGS)
    for (const client of [0x0a00_0009, 0x7f00_0001, 0xc633_6401]) {
      twin.client.setV4(client)
      for (let i = 0; i < 20; i++) expect(twin.compare(query(name, type, how))).toBeGreaterThan(0)
    }
    twin.client.setV6(Uint8Array.of(0x20, 1, 0xd, 0xb8, ...Array<number>(12).fill(9)))
    expect(twin.compare(query(name, type, how))).toBeGreaterThan(0)
  })

  test.each(FULL)('leaves %s %s to the full path', (name, type, how) => {
    expect(new PathComparator(memory, SETTINGS).compare(query(name, type, how))).toBe(0)
  })

  test.each(['no', 'loading'] as const)('defers to the full path at completeness %s', (state) => {
    const fixture = createFixture()
    fixture.table.setComplete(state)
    const twin = new PathComparator(fixture.memory, SETTINGS)
    for (const name of ['order.nacos', 'nope.nacos']) expect(twin.compare(query(name, 'A'))).toBe(0)
    fixture.table.setComplete('always')
    for (const name of ['order.nacos', 'nope.nacos']) {
      expect(twin.compare(query(name, 'A'))).toBeGreaterThan(0)
    }
  })

  test('sets RA for clients that may recurse', () => {
    const twin = new PathComparator(memory, SETTINGS, true)
    expect(twin.compare(query('order.nacos', 'A'))).toBeGreaterThan(0)
  })
})

/** Generates typical client queries. */
function* typicalQueries(rng: SeededRng, names: readonly string[]): Iterable<Uint8Array> {
  const pick = <T>(all: readonly T[]): T | undefined => all[rng.u32() % all.length]
  for (;;) {
    const name = pick(names) ?? ''
    const isMixed = rng.u32() % 4 === 0
    const spelled = isMixed ? name.replaceAll(/[aeiou]/g, (c) => c.toUpperCase()) : name
    const edns = pick([undefined, 512, 900, 1232, 4096])
    const ednsFlags = pick([0, 0, 0x8000]) ?? 0
    const flags = pick([0x0100, 0, 0x0120, 0x7ff]) ?? 0
    const how = { id: rng.u32() & 0xffff, flags, ednsFlags }
    yield query(spelled, pick(TYPES) ?? 'A', edns === undefined ? how : { ...how, edns })
  }
}

const TYPES = [
  'A',
  'AAAA',
  'SRV',
  'TXT',
  'HTTPS',
  'SOA',
  'NS',
  'CNAME',
  'PTR',
  'DS',
  'ANY',
] as const

/** Creates a fixture with random services and settings. */
function randomFixture(seed: number): { fixture: DnsFixture; names: string[]; settings: Settings } {
  const rng = new SeededRng(seed)
  const below = (n: number): number => rng.u32() % n
  const pick = <T>(all: readonly [T, ...T[]]): T => all[below(all.length)] ?? all[0]
  const fixture = new DnsFixture({
    seed,
    table: {
      answers: pick([0, 0, 1, 4, -1]),
      ttl: [0, 1, 70_000, 300][seed & 3] ?? 0,
      failOpen: seed % 2 > 0,
    },
  })
  const host = (): string =>
    pick([
      `10.${below(3)}.${below(4)}.${below(250)}`,
      `2001:db8::${below(99)}`,
      `h${below(9)}.test`,
    ])
  const names: string[] = []
  for (let n = 0; n < 40; n++) {
    const name = `${'n'.repeat(1 + below(40))}${n}`
    const group = pick(['', 'Shop', 'b.c'])
    const list = Array.from({ length: pick([0, 1, 2, 4, 9, 33, 70]) }, () =>
      at(seed % 3 === 0 ? `10.0.${below(9)}.${below(250)}` : host(), {
        port: 1 + below(5),
        weight: pick([1, 1, 1, 0.1, 3]),
        healthy: below(5) > 0,
        enabled: below(9) > 0,
        cluster: pick(['DEFAULT', 'bj', 'sh']),
      }),
    )
    const metadata = new Map([
      ['dns.answers', pick(['auto', 'all', '3', 'x'])],
      ['dns.locality', pick(['off', 'off', 'prefer', 'only'])],
      ['dns.ttl', pick(['', '7', '3600'])],
    ])
    fixture.put(ref(name, group), list, { metadata, protectThreshold: pick([0, 0.5, 1]) })
    names.push(`${name}.nacos`, `${name}.${group || 'DEFAULT_GROUP'}.public.nacos`)
  }
  const localities = [{ octets: Uint8Array.of(10, 0, 0, 0), bits: 9, cluster: 'bj' }]
  const settings = {
    ...SETTINGS,
    udpSize: pick([512, 1232, 4096]),
    askers: { localNets: [0x0a00, 0x0a01], nameServers: ['10.0.1.0/24'] },
    ...(seed % 2 > 0 ? { localities } : {}),
  }
  return { fixture, names: [...names, 'nope.nacos', 'x.y.nacos', 'public.nacos'], settings }
}

type Settings = typeof SETTINGS

/**
 * Sends 10,000 typical and 10,000 fuzzed queries. Returns how many typical ones the fast path
 * answered.
 */
function sendMany(twin: PathComparator, seed: number, names: readonly string[]): number {
  const rng = new SeededRng(seed)
  const fuzzer = new PacketSource(rng, names)
  let answers = 0
  let sent = 0
  for (const packet of typicalQueries(rng, names)) {
    if (++sent > 10_000) break
    if (sent % 3 === 0) twin.client.setV4(0x0a00_0000 + sent)
    else if (sent % 3 === 1) twin.client.setV4(0x7f00_0001)
    else twin.client.setV6(Uint8Array.of(32, 1, 13, 184, ...Array<number>(12).fill(sent & 255)))
    if (twin.compare(packet) > 0) answers++
    twin.compare(fuzzer.next())
  }
  return answers
}

describe('for arbitrary input', () => {
  test.each(sampleOf([1, 2], 1))('both paths agree, or the fast path declines: seed %i', (seed) => {
    const services = 'order uneven six mixed sick empty big nope'.split(' ')
    const small = { fixture: createFixture(), names: services.map((name) => `${name}.nacos`) }
    const { fixture, names } = seed === 1 ? createFuzzFixture() : small
    expect(sendMany(new PathComparator(fixture.memory, SETTINGS), seed, names)).toBeGreaterThan(
      2_000,
    )
  })

  test.each(sampleOf([1, 2], 1))('over TCP: seed %i', (seed) => {
    const { fixture, names, settings } = randomFixture(seed)
    const twin = new PathComparator(fixture.memory, settings, undefined, true)
    expect(sendMany(twin, seed, names)).toBeGreaterThan(2_000)
  })

  // The sizes cover three cases: compression pointers reach all targets, reach only some, or no
  // glue fits.
  test.each([400, 470, 600, 1_200, 2_300])('a set of %i over TCP', (size) => {
    const fixture = new DnsFixture({ bytes: 1 << 24 })
    fixture.put(
      ref('big'),
      Array.from({ length: size }, (_, i) => at(`10.1.${i >> 8}.${i & 255}`)),
    )
    const twin = new PathComparator(fixture.memory, SETTINGS, undefined, true)
    expect(twin.compare(query('big.nacos', 'SRV'))).toBeGreaterThan(size * 28)
    expect(twin.compare(query('big.nacos', 'SRV', { edns: 1_232 }))).toBeGreaterThan(size * 28)
  })

  test.each(sampleOf([1, 2, 3, 4, 5, 6], 1))(
    'with random services and settings: seed %i',
    (seed) => {
      const { fixture, names, settings } = randomFixture(seed)
      expect(sendMany(new PathComparator(fixture.memory, settings), seed, names)).toBeGreaterThan(
        2_000,
      )
    },
  )
})
