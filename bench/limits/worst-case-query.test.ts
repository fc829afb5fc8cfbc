import { beforeAll, expect, test } from 'vitest'
import type { TYPE } from '../../src/core/dns/protocol.ts'
import type { Instance } from '../../src/core/registry/instance.ts'
import { ref } from '../../test/core/registry/build.ts'
import {
  at,
  DnsFixture,
  query,
  type TestInstanceOptions,
} from '../../test/core/dns/answer/fixture.ts'

/**
 * Checks that the cost of an answer depends on its size, not on the size of the service. Queries
 * all names and types of large services and reports the most expensive.
 */

/** Instances per service. Scanning all of them takes a millisecond. */
const SIZE = 4_000
const ROUNDS = 10
/** Time limit per answer. An idle host needs about 20 µs. */
const ANSWER_MAX_US = 200
/** Extra time allowed per byte of a long TCP answer. About 1 to 3 ns is typical. */
const OCTET_MAX_US = 0.01
const TYPES = ['A', 'AAAA', 'SRV', 'TXT', 'ANY', 'HTTPS', 'SOA'] as const

const v4 = (i: number): string => `10.${i >> 14}.${(i >> 6) & 0xff}.${(i & 63) + 1}`
const v6 = (i: number): string => `2001:db8::${i.toString(16)}:${(i & 7).toString(16)}`
const many = (ip: (i: number) => string, parts: (i: number) => TestInstanceOptions): Instance[] =>
  Array.from({ length: SIZE }, (_, i) => at(ip(i), parts(i)))

/** Large services, each large in another way. */
const SERVICES: Readonly<Record<string, () => readonly Instance[]>> = {
  plain: () => many(v4, () => ({ metadata: { protocol: 'http' } })),
  ports: () => many(v4, (i) => ({ port: i + 1, metadata: { protocol: `p${i}` } })),
  ip6: () => many(v6, (i) => ({ port: i & 1 ? 80 : 81 })),
  // Skewed weights force many redraws before other instances are picked.
  skewed: () => many(v4, (i) => ({ weight: i === 77 ? 10_000 : 0.01 })),
  ill: () => many(v4, (i) => ({ healthy: i % 3 === 0 })),
  clusters: () => many(v4, (i) => ({ cluster: `cluster-${i >> 1}` })),
  near: () => many(v4, (i) => ({ cluster: i % 100 === 0 ? 'bj' : 'sh', port: i & 1 ? 80 : 81 })),
  host: () =>
    many(
      () => '10.9.9.9',
      (i) => ({ port: i + 1 }),
    ),
}

const SELECTORS = [
  '',
  '_all.',
  '_one.',
  '_c-bj.',
  '_c-sh.',
  '_c-cluster-1999.',
  '_c-none.',
  '_c-n--5fo--5fne.',
  '_81._tcp.',
  '_3999._tcp.',
  '_http._tcp.',
  '_p3999._tcp.',
  '_none._tcp.',
  '_tcp.',
  '_81._tcp._all._c-sh.',
  '_why.',
  '_why._81._tcp.',
  '_why._c-bj.',
  '_why._none._tcp._c-none.',
]

const LONG = 'a--2e'.repeat(12)

/** Other names than services with selectors. */
const NAMES = [
  'nacos',
  'none.nacos',
  '10-9-9-9.nacos',
  '10-0-0-1.nacos',
  '10-0-0-99.nacos',
  '_81._tcp.10-9-9-9.nacos',
  `${LONG}.${LONG}.${LONG}.nacos`,
  `${'a.'.repeat(110)}nacos`,
  `${'--41.'.repeat(38)}nacos`,
]

/** Returns equivalent spellings of a service name. */
const spellings = (name: string): readonly string[] => [
  `${name}.nacos`,
  `${name}.default.public.nacos`,
  `${name.toUpperCase()}.DEFAULT_GROUP.nacos`,
  `--${name.charCodeAt(0).toString(16)}${name.slice(1)}.nacos`,
]

function questions(): readonly string[] {
  const plain = Object.keys(SERVICES).flatMap((name) =>
    SELECTORS.map((selector) => `${selector}${name}.nacos`),
  )
  const spelled = spellings('near').flatMap((name) => ['', '_81._tcp.'].map((one) => one + name))
  return [...plain, ...spelled, ...NAMES]
}

interface Cost {
  readonly question: string
  /** Octets of the answer. */
  readonly octets: number
  /** Time of one answer, undisturbed. */
  readonly us: number
}

let fixture: DnsFixture
beforeAll(() => {
  const localities = [{ octets: Uint8Array.of(10, 1, 0, 0), bits: 16, cluster: 'bj' }]
  fixture = new DnsFixture({
    bytes: 1 << 27,
    table: { locality: 'prefer' },
    responder: { localities, askers: { localNets: [0x0a01, 0x0a02], nameServers: [] } },
  })
  for (const [name, make] of Object.entries(SERVICES)) fixture.putState(ref(name), make(), 0)
})

function measure(name: string, type: keyof typeof TYPE): Cost {
  const packet = query(name, type, { edns: 1232 })
  const input = new DataView(packet.buffer)
  let us = Number.POSITIVE_INFINITY
  let octets = 0
  for (let i = 0; i < ROUNDS; i++) {
    const started = performance.now()
    octets = fixture.responder.respond(input, 0, packet.length, 0)
    us = Math.min(us, (performance.now() - started) * 1_000)
  }
  return { question: `${name} ${type}`, octets, us }
}

function measureAll(): readonly Cost[] {
  return questions().flatMap((name) => TYPES.map((type) => measure(name, type)))
}

test.each([
  ['in a local cluster', 0x0a01_0001, false],
  ['elsewhere', 0x0ac8_0001, false],
  ['over TCP', 0x0a01_0001, true],
] as const)('no query of a client %s is expensive', (_, address, isTcp) => {
  const { client } = fixture.responder
  client.setV4(address)
  client.isTcp = isTcp
  // Warm up the JIT.
  measureAll()
  const all = measureAll().toSorted((a, b) => b.us - a.us)
  const shown = all.slice(0, 3).map((one) => `${one.us.toFixed(0)} µs ${one.question.slice(0, 60)}`)
  console.info(`most expensive of ${all.length}: ${shown.join('; ')}`)
  const limitOf = ({ octets }: Cost): number => ANSWER_MAX_US + (isTcp ? octets * OCTET_MAX_US : 0)
  expect(all.filter((one) => one.us > limitOf(one))).toEqual([])
})
