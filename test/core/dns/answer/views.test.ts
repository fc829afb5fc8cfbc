import { expect, test } from 'vitest'
import { parseName } from '../../../../src/core/dns/name.ts'
import type { TYPE } from '../../../../src/core/dns/protocol.ts'
import { parseIPv4 } from '../../../../src/kernel/ip.ts'
import { ref } from '../../registry/build.ts'
import { PathComparator } from './path-comparator.ts'
import { at, DnsFixture, query, u16 } from './fixture.ts'

const VIEWS = [
  { networks: [{ octets: Uint8Array.of(10, 1, 0, 0), bits: 16 }], namespaces: ['prod', 'ns'] },
  { networks: [{ octets: Uint8Array.of(10, 2, 0, 0), bits: 16 }], namespaces: ['staging'] },
]

const INSIDE = '10.1.2.3'
const ELSEWHERE = '10.2.2.3'
const OUTSIDE = '203.0.113.5'

function createFixture(audiences = VIEWS, isFilled = true): DnsFixture {
  const fixture = new DnsFixture({
    table: { reverseZones: [parseName('10.in-addr.arpa.')], views: audiences },
    responder: { visibility: { views: audiences }, ecsTrusted: ['192.0.2.1'] },
    namespaceAliases: new Map([['p', 'prod']]),
  })
  fixture.put(ref('orders'), [at('10.0.0.1')])
  // A group with the same name as the namespace.
  fixture.put(ref('web', 'prod'), [at('10.0.0.2')])
  fixture.put(ref('both'), [at('10.0.0.9')])
  if (!isFilled) return fixture
  fixture.put(ref('orders', 'DEFAULT_GROUP', 'prod'), [at('10.0.1.1', { cluster: 'bj' })])
  fixture.put(ref('a.b', 'web', 'prod'), [at('10.0.1.2'), at('10.0.0.9')])
  fixture.put(ref('sick', 'DEFAULT_GROUP', 'prod'), [at('10.0.1.3', { healthy: false })])
  fixture.put(ref('x', 'DEFAULT_GROUP', 'Prod'), [at('10.0.1.4')])
  fixture.put(ref('y', 'DEFAULT_GROUP', 'ns'), [at('10.0.1.5')])
  fixture.put(ref('orders', 'DEFAULT_GROUP', 'staging'), [at('10.0.2.1')])
  return fixture
}

function as(fixture: DnsFixture, client: string): DnsFixture {
  fixture.responder.client.setV4(parseIPv4(client) ?? -1)
  return fixture
}

const HIDDEN: readonly [string, keyof typeof TYPE, string][] = [
  ['orders.default_group.prod.nacos', 'A', '10.0.1.1'],
  ['ORDERS.default.prod.nacos', 'A', '10.0.1.1'],
  ['orders.default.p.nacos', 'A', '10.0.1.1'],
  ['_c-bj.orders.default.prod.nacos', 'A', '10.0.1.1'],
  ['_all.orders.default.prod.nacos', 'A', '10.0.1.1'],
  ['_http._tcp.orders.default.prod.nacos', 'SRV', '1 8080 10-0-1-1.nacos.'],
  ['sick.default.prod.nacos', 'A', '10.0.1.3'],
  ['a.b.web.prod.nacos', 'A', '10.0.0.9'],
  ['x.default.prod.nacos', 'A', '10.0.1.4'],
  ['y.default_group.ns.nacos', 'A', '10.0.1.5'],
  ['10-0-1-1.nacos', 'A', '10.0.1.1'],
  ['1.1.0.10.in-addr.arpa', 'PTR', '10-0-1-1.nacos.'],
  ['_why.orders.default.prod.nacos', 'TXT', '10.0.1.1'],
  ['orders.default.prod.nacos', 'AAAA', '-'],
  ['default_group.prod.nacos', 'A', '-'],
  ['b.web.prod.nacos', 'A', '-'],
  ['1.0.10.in-addr.arpa', 'PTR', '-'],
]

test.each(HIDDEN)('%s %s resolves only in the networks of its namespace', (name, type, data) => {
  const fixture = createFixture()
  expect(as(fixture, INSIDE).lookup(name, type)).toContain(data)
  // Other clients get the same response as from a server without that namespace.
  const never = createFixture(VIEWS, false)
  for (const client of [ELSEWHERE, OUTSIDE]) {
    for (const how of [{}, { edns: 1232 }, { edns: 1232, ednsFlags: 0x8000 }]) {
      const packet = query(name, type, how)
      const response = as(fixture, client).respond(packet)
      fixture.table.finishRound(0)
      never.table.finishRound(0)
      expect(as(fixture, client).respond(packet)).toEqual(as(never, client).respond(packet))
      expect((response?.[3] ?? 0) & 15).toBe(3)
    }
  }
})

test('the TXT record of an address does not reveal hidden services', () => {
  const fixture = createFixture()
  expect(as(fixture, OUTSIDE).lookup('10-0-0-9.nacos', 'TXT')).not.toContain('prod')
  expect(as(fixture, OUTSIDE).lookup('both.nacos')).toBe('10.0.0.9')
  expect(as(fixture, INSIDE).lookup('both.nacos')).toBe('10.0.0.9')
})

test('while the registry is incomplete, hidden names get SERVFAIL like unknown ones', () => {
  const fixture = createFixture()
  fixture.table.setComplete('no')
  expect(as(fixture, OUTSIDE).lookup('orders.default.prod.nacos')).toBe('SERVFAIL')
  expect(as(fixture, INSIDE).lookup('orders.default.prod.nacos')).toBe('10.0.1.1')
  expect(as(fixture, INSIDE).lookup('more.default.prod.nacos')).toBe('SERVFAIL')
})

test('the public namespace can be hidden, while ancestors of visible names remain', () => {
  const [networks = []] = VIEWS.map((view) => view.networks)
  const fixture = new DnsFixture({
    table: { views: [{ namespaces: ['public'] }] },
    responder: { visibility: { views: [{ networks }] } },
  })
  fixture.put(ref('orders'), [at('10.0.0.1')])
  // This name is both service `web` in group `prod` and an ancestor of `pay`.
  fixture.put(ref('web', 'prod'), [at('10.0.0.2')])
  fixture.put(ref('pay', 'web', 'prod'), [at('10.0.0.3')])
  const lookup = (name: string): string[] =>
    [INSIDE, OUTSIDE].map((client) => as(fixture, client).lookup(name))
  expect(lookup('orders.nacos')).toEqual(['10.0.0.1', 'NXDOMAIN'])
  expect(lookup('orders.default.nacos')).toEqual(['10.0.0.1', 'NXDOMAIN'])
  expect(lookup('web.prod.nacos')).toEqual(['10.0.0.2', '-'])
  expect(lookup('pay.web.prod.nacos')).toEqual(['10.0.0.3', '10.0.0.3'])
})

test('removed services leave no names behind', () => {
  const fixture = createFixture(VIEWS, false)
  const before = fixture.table.nameCount
  const filled = createFixture()
  for (const service of filled.services()) filled.remove(service)
  for (const service of fixture.services()) fixture.remove(service)
  expect(filled.table.nameCount).toBe(fixture.table.nameCount)
  expect(before).toBeGreaterThan(fixture.table.nameCount)
})

test('the fast path matches the full path for clients of all networks', () => {
  const fixture = createFixture()
  const twin = new PathComparator(fixture.memory, fixture.settings)
  const names = [...HIDDEN.map(([name]) => name), 'orders.nacos', 'web.prod.nacos', 'no.nacos']
  let short = 0
  for (const client of [INSIDE, ELSEWHERE, OUTSIDE]) {
    twin.client.setV4(parseIPv4(client) ?? -1)
    for (const name of [...names, 'prod.nacos', 'no.prod.nacos', 'staging.nacos', 'nacos']) {
      for (const type of ['A', 'AAAA', 'SRV', 'TXT', 'PTR', 'MX'] as const) {
        if (twin.compare(query(name, type, { edns: 1232 })) > 0) short++
      }
    }
  }
  expect(short).toBeGreaterThan(100)
})

/** Returns an EDNS Client Subnet option, as forwarders send it (RFC 7871 §6). */
function subnet(octets: readonly number[], bits: number): { options: readonly number[] } {
  return { options: [...u16(8), ...u16(4 + octets.length), ...u16(1), bits, 0, ...octets] }
}

test('behind a trusted forwarder the client subnet applies if it is entirely inside', () => {
  const fixture = createFixture()
  const send = (forwarder: string, octets: readonly number[]) =>
    as(fixture, forwarder).query('orders.default.prod.nacos', 'A', {
      edns: 1232,
      ...subnet(octets, octets.length * 8),
    })
  const scopeOf = (octets: readonly number[]): readonly number[] => {
    const { rcode } = send('192.0.2.1', octets)
    // The option is last in the response, and its scope precedes the address.
    const scope = fixture.output[fixture.responder.message.at - octets.length - 1] ?? 0
    return [rcode, scope]
  }
  expect(scopeOf([10, 1, 7])).toEqual([0, 16])
  expect(scopeOf([10, 3, 7])).toEqual([3, 16])
  expect(scopeOf([10])).toEqual([3, 16])
  // The option is ignored for untrusted senders.
  expect(send(OUTSIDE, [10, 1, 7]).rcode).toBe(3)
  expect(send(INSIDE, [10, 3, 7]).rcode).toBe(0)
})
