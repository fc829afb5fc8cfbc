import { expect, test } from 'vitest'
import { EDE, OPTION } from '../../../../src/core/dns/protocol.ts'
import {
  isStale,
  markCurrent,
  markStale,
  markStaleIfOverdue,
} from '../../../../src/core/dns/table/memory.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture, query } from './fixture.ts'
import { PathComparator } from './path-comparator.ts'

const EDNS = { edns: 1232 }

function createFixture(): DnsFixture {
  const dns = new DnsFixture()
  dns.put(ref('orders'), [at('10.0.0.1')])
  dns.put(ref('ill'), [at('10.0.0.2', { healthy: false })])
  return dns
}

function edeOf(dns: DnsFixture, name: string): number {
  const hex = dns.query(name, 'SRV', EDNS).opt?.options.get(OPTION.EDE)
  return hex === undefined ? EDE.NONE : Number.parseInt(hex, 16)
}

test.each([
  ['orders.nacos', EDE.NONE, EDE.STALE_ANSWER],
  ['missing.nacos', EDE.NONE, EDE.STALE_ANSWER],
  ['ill.nacos', EDE.SYNTHESIZED, EDE.STALE_ANSWER],
  ['example.org', EDE.NOT_AUTHORITATIVE, EDE.NOT_AUTHORITATIVE],
])('%s has the Extended DNS Error %i, and %i on a stale server', (name, current, stale) => {
  const dns = createFixture()
  expect(edeOf(dns, name)).toBe(current)
  markStale(dns.memory)
  expect(edeOf(dns, name)).toBe(stale)
  markCurrent(dns.memory, 1)
  expect(edeOf(dns, name)).toBe(current)
})

test.each(['orders.nacos', 'missing.nacos', 'ill.nacos'])('the fast path marks %s too', (name) => {
  const dns = createFixture()
  markStale(dns.memory)
  const paths = new PathComparator(dns.memory, dns.settings)
  expect(paths.compare(query(name, 'SRV', EDNS))).toBeGreaterThan(0)
})

test.each([5_000, 2 ** 31 + 5])('data that is current until %i becomes stale then', (until) => {
  const { memory } = createFixture()
  markCurrent(memory, until)
  markStaleIfOverdue(memory, until - 10)
  expect(isStale(memory.view)).toBe(false)
  markStaleIfOverdue(memory, until)
  expect(isStale(memory.view)).toBe(true)
})
