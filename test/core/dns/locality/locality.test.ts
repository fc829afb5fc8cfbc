import { describe, expect, test } from 'vitest'
import type { LocalityMode } from '../../../../src/core/registry/policy-keys.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture, u16 } from '../answer/fixture.ts'

const LOCALITIES = [
  { octets: Uint8Array.of(10, 1, 0, 0), bits: 16, cluster: 'bj' },
  { octets: Uint8Array.of(10, 1, 9, 0), bits: 24, cluster: 'sh' },
  { octets: Uint8Array.of(10, 3, 0, 0), bits: 16, cluster: 'nowhere' },
  {
    octets: Uint8Array.from({ length: 16 }, (_, i) => [0x20, 1, 0xd, 0xb8][i] ?? 0),
    bits: 32,
    cluster: 'BJ',
  },
]
const BJ = 0x0a01_0203
const SH = 0x0a01_0903
const NOWHERE = 0x0a03_0003
const OUTSIDER = 0xcb00_7105
const FORWARDER = 0xc000_0235

const BEYOND = Buffer.from('answered from another cluster').toString('hex')
const NO_LOCAL = Buffer.from(
  'no instance in the local cluster, and others are not allowed',
).toString('hex')

function createFixture(mode: LocalityMode, metadata = ''): DnsFixture {
  const dns = new DnsFixture({
    table: { locality: mode },
    responder: { localities: LOCALITIES, ecsTrusted: ['192.0.2.0/24'] },
  })
  const settings = metadata === '' ? {} : { metadata: new Map([['dns.locality', metadata]]) }
  dns.put(
    ref('orders'),
    [
      at('172.16.0.1', { cluster: 'bj' }),
      at('172.17.0.1', { cluster: 'sh' }),
      at('172.18.0.1', { cluster: 'sh', healthy: false }),
    ],
    settings,
  )
  return dns
}

function lookup(
  dns: DnsFixture,
  client: number,
  name = 'orders.nacos',
  type: 'A' | 'SRV' = 'A',
): string {
  dns.responder.client.setV4(client)
  const { answers, rcode } = dns.query(name, type)
  return rcode === 0
    ? answers
        .map(({ data }) => data)
        .toSorted()
        .join(' ') || '-'
    : `rcode ${rcode}`
}

const ALL = '172.16.0.1 172.17.0.1'

describe('equal weights behind a resolver', () => {
  test.each([
    ['the subnet of the instances', FORWARDER, 0, 5, 1],
    ['another subnet', FORWARDER, 0, 6, 3],
    ['an untrusted subnet', OUTSIDER, 0, 5, 3],
    ['an answer that may be cached', FORWARDER, 5, 5, 3],
  ])('the number of addresses suits %s', (_, resolver, ttl, network, count) => {
    const dns = new DnsFixture({ table: { ttl }, responder: { ecsTrusted: ['192.0.2.0/24'] } })
    dns.put(ref('orders'), [at('10.5.0.1'), at('10.5.0.2'), at('10.5.0.3')])
    dns.responder.client.setV4(resolver)
    const options = [...u16(8), ...u16(7), ...u16(1), 24, 0, 10, network, 0]
    expect(dns.query('orders.nacos', 'A', { edns: 1232, options }).answers).toHaveLength(count)
  })
})

describe('locality by client address', () => {
  test.each<[LocalityMode, number, string, 'A' | 'AAAA' | 'SRV', number]>([
    ['only', NOWHERE, 'orders', 'A', 0],
    ['only', NOWHERE, 'orders', 'SRV', 0],
    ['only', BJ, '_81._tcp.orders', 'SRV', 0],
    ['only', OUTSIDER, 'orders', 'AAAA', 5],
    ['prefer', BJ, 'orders', 'AAAA', 5],
  ])('mode %s, client %i: NODATA for %s %s has the TTL %i', (mode, client, name, type, ttl) => {
    const dns = createFixture(mode)
    dns.responder.client.setV4(client)
    expect(dns.query(`${name}.nacos`, type)).toMatchObject({ answers: [], authorities: [{ ttl }] })
  })

  test.each<[LocalityMode, number, string]>([
    ['prefer', BJ, '172.16.0.1'],
    ['prefer', SH, '172.17.0.1'],
    ['prefer', NOWHERE, ALL],
    ['prefer', OUTSIDER, ALL],
    ['only', BJ, '172.16.0.1'],
    ['only', NOWHERE, '-'],
    ['only', OUTSIDER, ALL],
    ['off', BJ, ALL],
    ['spill', BJ, '172.16.0.1'],
  ])('mode %s, client %i: %s', (mode, client, expected) => {
    expect(lookup(createFixture(mode), client)).toBe(expected)
  })

  test('service metadata overrides the server setting in both directions', () => {
    expect(lookup(createFixture('prefer', 'off'), BJ)).toBe(ALL)
    expect(lookup(createFixture('off', 'only'), NOWHERE)).toBe('-')
    expect(lookup(createFixture('prefer', 'nonsense'), BJ)).toBe('172.16.0.1')
  })

  test('the cluster and `_all` selectors override locality', () => {
    const dns = createFixture('only')
    expect(lookup(dns, BJ, '_c-sh.orders.nacos')).toBe('172.17.0.1')
    expect(lookup(dns, BJ, '_all.orders.nacos')).toBe(ALL)
    expect(lookup(dns, BJ, '_one.orders.nacos')).toBe('172.16.0.1')
  })

  test('maps IPv6 clients to clusters, ignoring the case of the cluster name', () => {
    const dns = createFixture('prefer')
    dns.responder.client.setV6(
      Uint8Array.from({ length: 16 }, (_, i) => [0x20, 1, 0xd, 0xb8][i] ?? 7),
    )
    expect(dns.lookup('orders.nacos')).toBe('172.16.0.1')
  })
})

/** Creates a fixture in which half of the client's cluster is unhealthy. */
function degraded(mode: LocalityMode, threshold: number): DnsFixture {
  const dns = createFixture(mode)
  const local = [true, true, false, false].map((healthy, i) =>
    at(`172.16.0.${i + 1}`, { cluster: 'bj', healthy }),
  )
  dns.put(ref('orders'), [...local, at('172.17.0.1', { cluster: 'sh' })], {
    protectThreshold: threshold,
  })
  return dns
}

describe('a degraded local cluster', () => {
  test('is preferred above its protect threshold only', () => {
    expect(lookup(degraded('prefer', 0.4), BJ)).toBe('172.16.0.1 172.16.0.2')
    expect(lookup(degraded('prefer', 0.5), BJ)).toBe('172.16.0.1 172.16.0.2 172.17.0.1')
    // In mode `only`, the protect threshold applies to the local cluster alone.
    expect(lookup(degraded('only', 0.5), BJ)).toBe('172.16.0.1 172.16.0.2 172.16.0.3 172.16.0.4')
  })

  test('spills 30% of the answers when half of its weight is unhealthy', () => {
    const dns = degraded('spill', 0)
    let local = 0
    for (let i = 0; i < 4_000; i++) if (lookup(dns, BJ) === '172.16.0.1 172.16.0.2') local++
    expect(local / 4_000).toBeGreaterThan(0.67)
    expect(local / 4_000).toBeLessThan(0.73)
  })

  test('falls back to all clusters if it has no address of the queried family', () => {
    const dns = createFixture('prefer')
    dns.put(ref('orders'), [
      at('172.16.0.1', { cluster: 'bj' }),
      at('2001:db8::1', { cluster: 'sh' }),
    ])
    dns.responder.client.setV4(BJ)
    expect(dns.query('orders.nacos', 'AAAA').answers).toHaveLength(1)
  })
})

describe('SRV', () => {
  test('returns all instances, local ones first: priority 0 before 10', () => {
    const dns = createFixture('prefer')
    for (let i = 0; i < 20; i++) {
      dns.responder.client.setV4(SH)
      const { answers } = dns.query('orders.nacos', 'SRV')
      expect(answers.map(({ data }) => data)).toEqual([
        '0 1 8080 172-17-0-1.nacos.',
        '10 1 8080 172-16-0-1.nacos.',
      ])
    }
    expect(lookup(dns, SH, '_one.orders.nacos', 'SRV')).toBe('0 1 8080 172-17-0-1.nacos.')
    expect(lookup(dns, SH, '_8080._tcp.orders.nacos', 'SRV')).toContain(
      '10 1 8080 172-16-0-1.nacos.',
    )
  })

  test('uses one priority if locality does not apply, and only local ones in mode only', () => {
    expect(lookup(createFixture('prefer'), OUTSIDER, 'orders.nacos', 'SRV')).not.toContain(
      '10 1 8080',
    )
    expect(lookup(createFixture('prefer'), NOWHERE, 'orders.nacos', 'SRV')).not.toContain(
      '10 1 8080',
    )
    expect(lookup(createFixture('only'), SH, 'orders.nacos', 'SRV')).toBe(
      '0 1 8080 172-17-0-1.nacos.',
    )
  })

  test('keeps the local instances first when truncated', () => {
    const dns = createFixture('prefer')
    const far = Array.from({ length: 60 }, (_, i) => at(`172.16.1.${i}`, { cluster: 'bj' }))
    dns.put(ref('orders'), [...far, at('172.17.0.1', { cluster: 'sh' })])
    dns.responder.client.setV4(SH)
    const { answers, isTruncated } = dns.query('orders.nacos', 'SRV', { edns: 1232 })
    expect(isTruncated).toBe(true)
    expect(answers[0]?.data).toBe('0 1 8080 172-17-0-1.nacos.')
  })
})

/** Returns the Extended DNS Error of a response: code and text, in hex. */
function ede(dns: DnsFixture, client: number): string | undefined {
  dns.responder.client.setV4(client)
  return dns.query('orders.nacos', 'A', { edns: 1232 }).opt?.options.get(15)
}

describe('locality diagnostics', () => {
  test('a non-local answer carries an Extended DNS Error', () => {
    expect(ede(createFixture('prefer'), NOWHERE)).toBe(`0000${BEYOND}`)
    expect(ede(createFixture('only'), NOWHERE)).toBe(`0000${NO_LOCAL}`)
    expect(ede(createFixture('prefer'), BJ)).toBeUndefined()
    expect(ede(createFixture('prefer'), OUTSIDER)).toBeUndefined()
  })
})

describe('EDNS Client Subnet', () => {
  const ECS = 8
  const subnet = (family: number, source: number, scope: number, ...address: readonly number[]) => [
    ...u16(ECS),
    ...u16(4 + address.length),
    ...u16(family),
    source,
    scope,
    ...address,
  ]
  const resolve = (
    dns: DnsFixture,
    client: number,
    options: readonly number[],
    name = 'orders.nacos',
  ) => {
    dns.responder.client.setV4(client)
    const { answers, opt, rcode } = dns.query(name, 'A', { edns: 1232, options })
    const data = answers
      .map((record) => record.data)
      .toSorted()
      .join(' ')
    return [rcode, data, opt?.options.get(ECS)]
  }

  test.each<[string, readonly number[], string, string]>([
    ['inside a known network', subnet(1, 24, 0, 10, 1, 9), '172.17.0.1', '000118180a0109'],
    [
      'next to a longer prefix, which the scope excludes',
      subnet(1, 24, 0, 10, 1, 8),
      '172.16.0.1',
      '000118180a0108',
    ],
    ['far from a longer prefix', subnet(1, 24, 0, 10, 1, 128), '172.16.0.1', '000118110a0180'],
    ['a prefix shorter than the configured ones', subnet(1, 8, 0, 10), ALL, '000108100a'],
    ['unknown network', subnet(1, 32, 0, 203, 0, 113, 9), ALL, '00012001cb007109'],
    ['IPv6', subnet(2, 48, 0, 0x20, 1, 0xd, 0xb8, 0, 1), '172.16.0.1', '0002302020010db80001'],
    ['opt-out', subnet(1, 0, 0), ALL, '00010000'],
    ['opt-out without a family', subnet(0, 0, 0), ALL, '00000000'],
  ])('from a trusted forwarder: %s', (_, options, data, echo) => {
    expect(resolve(createFixture('prefer'), FORWARDER, options)).toEqual([0, data, echo])
  })

  test('from an untrusted source it is ignored and not echoed, even if malformed', () => {
    const dns = createFixture('prefer')
    expect(resolve(dns, OUTSIDER, subnet(1, 24, 0, 10, 1, 9))).toEqual([0, ALL, undefined])
    expect(resolve(dns, BJ, subnet(1, 24, 0, 10, 1, 9))).toEqual([0, '172.16.0.1', undefined])
    expect(resolve(dns, OUTSIDER, subnet(1, 99, 0, 10))).toEqual([0, ALL, undefined])
  })

  test.each<[string, readonly number[]]>([
    ['too few octets', subnet(1, 24, 0, 10, 1)],
    ['too many octets', subnet(1, 16, 0, 10, 1, 9)],
    ['bits beyond the prefix', subnet(1, 20, 0, 10, 1, 9)],
    ['a scope in a query', subnet(1, 24, 24, 10, 1, 9)],
    ['a prefix beyond the address', subnet(1, 33, 0, 10, 1, 9, 9, 9)],
    ['an unknown family', subnet(3, 8, 0, 10)],
    ['no family at all', [...u16(ECS), 0, 0]],
  ])('malformed from a trusted forwarder, %s, it is FORMERR with an OPT', (_, options) => {
    const dns = createFixture('prefer')
    expect(resolve(dns, FORWARDER, options)).toEqual([1, '', undefined])
  })

  test('an answer that does not depend on it has scope 0', () => {
    const echo = '000118000a0109'
    const options = subnet(1, 24, 0, 10, 1, 9)
    expect(resolve(createFixture('off'), FORWARDER, options)).toEqual([0, ALL, echo])
    expect(resolve(createFixture('prefer'), FORWARDER, options, '_all.orders.nacos')[2]).toBe(echo)
    expect(resolve(createFixture('prefer'), FORWARDER, options, 'nobody.nacos')).toEqual([
      3,
      '',
      echo,
    ])
  })

  test('no state leaks from the previous query', () => {
    const dns = createFixture('prefer')
    resolve(dns, FORWARDER, subnet(1, 24, 0, 10, 1, 9))
    expect(resolve(dns, FORWARDER, [])).toEqual([0, ALL, undefined])
    expect(resolve(dns, BJ, [])).toEqual([0, '172.16.0.1', undefined])
  })
})
