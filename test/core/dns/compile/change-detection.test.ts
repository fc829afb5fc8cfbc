import { expect, test } from 'vitest'
import { parseName } from '../../../../src/core/dns/name.ts'
import { connectionId, parseBridgeName, parseWeight } from '../../../../src/core/registry/ids.ts'
import type { Drain, Instance } from '../../../../src/core/registry/instance.ts'
import { DEFAULT_LEASE_TIMES } from '../../../../src/core/registry/lease-times.ts'
import { millis } from '../../../../src/kernel/brand.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture } from '../answer/fixture.ts'

const ORDERS = ref('orders')
const ONE = at('10.1.0.1')
const OTHER = at('10.1.0.2')
const DRAINED: Drain = { by: 'operator', phase: 'drained', outAt: millis(1), clearAt: millis(2) }

function put(fixture: DnsFixture, ...instances: readonly Instance[]): DnsFixture {
  const reason = 'updated'
  const changes = instances.map(
    (after) => ({ kind: 'instance_put', ref: ORDERS, after, reason }) as const,
  )
  fixture.change(ORDERS, changes)
  return fixture
}

function answersOf(fixture: DnsFixture): readonly string[] {
  const names = ['orders', '_all.orders', '_grpc._tcp.orders', '10-1-0-1']
  return names.flatMap((name) => {
    return (['SRV', 'TXT'] as const).map((type) => {
      return fixture.lookup(`${name}.nacos`, type).split(/[ ,]/).toSorted().join(' ')
    })
  })
}

/**
 * Returns whether a change allocates table memory. Also asserts that the answers match those of a
 * fresh table.
 */
function isCompiled(change: Partial<Instance>): boolean {
  const fixture = put(new DnsFixture(), ONE, OTHER)
  const reached = fixture.table.peakBytes
  put(fixture, { ...ONE, ...change })
  expect(answersOf(fixture)).toEqual(answersOf(put(new DnsFixture(), { ...ONE, ...change }, OTHER)))
  return fixture.table.peakBytes > reached
}

test.each<Partial<Instance>>([
  { metadata: new Map([['version', '2']]) },
  { connection: connectionId('1_10.1.0.1_5000') },
  { times: { ...DEFAULT_LEASE_TIMES, removeMs: millis(60_000) } },
])('a change that is invisible in DNS is not compiled: %o', (change) => {
  expect(isCompiled(change)).toBe(false)
})

test.each<Partial<Instance>>([
  { metadata: new Map([['protocol', 'grpc']]) },
  { metadata: new Map([['dns.srv', 'grpc']]) },
  { weight: parseWeight(2) },
  { enabled: false },
  { healthy: false },
  { down: 'checks' },
  { drain: DRAINED },
  { since: millis(77) },
  { far: true },
  { copiedFrom: parseBridgeName('old') },
])('a change that affects DNS answers or explanations is compiled: %o', (change) => {
  expect(isCompiled(change)).toBe(true)
})

test('an address name is removed with an instance whose last change was not compiled', () => {
  const fixture = put(new DnsFixture(), ONE, OTHER)
  put(fixture, { ...ONE, metadata: new Map([['version', '2']]) })
  fixture.change(ORDERS, [
    { kind: 'instance_removed', ref: ORDERS, key: ONE.key, reason: 'deregistered' },
  ])
  expect(fixture.lookup('10-1-0-1.nacos')).toBe('NXDOMAIN')
  expect(fixture.lookup('10-1-0-2.nacos')).toBe('10.1.0.2')
})

function many(count: number): readonly Instance[] {
  return Array.from({ length: count }, (_, n) => at(`10.2.0.${1 + (n % 2)}`, { port: 1 + n }))
}

test('a change that fit into only one of two zones can be reverted', () => {
  const zones = [parseName('nacos.'), parseName('other.')]
  let halves = 0
  for (let count = 3_000; count <= 8_000; count += 1_000) {
    const fixture = put(new DnsFixture({ bytes: 1 << 20, table: { zones } }), ONE)
    const more = many(count)
    try {
      put(fixture, ...more)
      continue
    } catch {
      if (fixture.lookup('orders.nacos') !== fixture.lookup('orders.other')) halves++
    }
    const reason = 'deregistered'
    fixture.change(
      ORDERS,
      more.map(({ key }) => ({ kind: 'instance_removed', ref: ORDERS, key, reason })),
    )
    expect([fixture.lookup('orders.nacos'), fixture.lookup('orders.other')]).toEqual([
      ONE.ip,
      ONE.ip,
    ])
  }
  expect(halves).toBeGreaterThan(0)
})
