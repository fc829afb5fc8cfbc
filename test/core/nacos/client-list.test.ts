import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { encodeClientHosts } from '../../../src/core/nacos/client-list.ts'
import { listQueryOf, type InstanceListQuery } from '../../../src/core/nacos/parse-service.ts'
import { connectionId } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { at, DnsFixture } from '../dns/answer/fixture.ts'
import { refOf, setRoles, withMetadata } from '../dns/answer/routing-fixture.ts'

const WEB = refOf('web')
const ROUTED = { 'dns.nacos_routing': 'true' }
const DOWN = { healthy: false }
const DRAIN = { by: 'operator', phase: 'drained', outAt: millis(0), clearAt: millis(0) } as const

type Host = Pick<Instance, 'ip' | 'port' | 'weight' | 'healthy'>
type Query = Partial<InstanceListQuery> & { readonly api?: 'v1' | 'v2' | 'grpc' }

function serve(instances: readonly Instance[], metadata = {}, protectThreshold = 0): DnsFixture {
  const dns = new DnsFixture()
  dns.put(WEB, instances, { ...withMetadata(metadata), protectThreshold })
  return dns
}

function listHosts(dns: DnsFixture, { api = 'grpc', ...fields }: Query): readonly Host[] {
  const service = findService(dns.snapshot, WEB)
  if (service === undefined) throw new Error('the service does not exist')
  const query = { ...listQueryOf(WEB, fields.clustersText ?? '', false), ...fields }
  return encodeClientHosts(service, query, api).hosts.map((text) => JSON.parse(text) as Host)
}

/** Returns each host's last digit and weight, with `!` if it is unhealthy: `1*5 !2*1`. */
function list(dns: DnsFixture, query: Query = {}): string {
  return listHosts(dns, query)
    .map(({ ip, weight, healthy }) => `${healthy ? '' : '!'}${ip.at(-1)}*${weight}`)
    .join(' ')
}

describe('a routed list', () => {
  const anyInstance = fc.record({
    weight: fc.constantFrom(1, 1, 3, 0.25, 100, 0),
    cluster: fc.constantFrom('east', 'west'),
    version: fc.constantFrom('v1', 'v2', 'v3'),
    healthy: fc.constantFrom(true, true, false),
    state: fc.constantFrom('plain', 'plain', 'plain', 'standby', 'drained', 'disabled', 'far'),
  })
  const anyService = fc.record({
    instances: fc.array(anyInstance, { minLength: 1, maxLength: 9 }),
    rules: fc.record(
      {
        'dns.route': fc.constantFrom('cluster=east;*', 'version=v1', 'role=replica;role=primary'),
        'dns.split': fc.constantFrom(
          'version=v2:10',
          'version=v2:0',
          'version=v1:0.5;version=v2:99.5',
        ),
        'dns.fail_open': fc.constantFrom('true', 'false'),
      },
      { requiredKeys: [] },
    ),
    protectThreshold: fc.constantFrom(0, 0.5, 1),
    hasRoles: fc.boolean(),
    api: fc.constantFrom('v1', 'v2', 'grpc'),
  })

  test.each([true, false])(
    'has the instances and shares of DNS (fail-open: %s)',
    async (failOpen) => {
      const dns = new DnsFixture({ table: { failOpen } })
      const property = fc.property(
        anyService,
        ({ instances, rules, protectThreshold, hasRoles, api }) => {
          const registered = Array.from(instances, ({ state, version, ...fields }, i): Instance => {
            const metadata = { version, 'dns.standby': String(state === 'standby') }
            return {
              ...at(`10.0.0.${i}`, {
                ...fields,
                port: 80 + i,
                metadata,
                enabled: state !== 'disabled',
              }),
              drain: state === 'drained' ? DRAIN : undefined,
              far: state === 'far' || undefined,
            }
          })
          dns.put(WEB, registered, { ...withMetadata({ ...ROUTED, ...rules }), protectThreshold })
          setRoles(dns, WEB, hasRoles ? ['primary', 'replica', 'replica', 'contested'] : undefined)
          const records = dns.query('web.nacos', 'SRV', { edns: 1232 }).answers.map(({ data }) => {
            const [, weight = 0, port = 0] = data.split(' ').map(Number)
            return { weight, port }
          })
          const hosts = listHosts(dns, { api, failOpen })
          const usable = hosts.filter(({ healthy }) => healthy)
          const listed = sharesByPort(usable)
          const answered = sharesByPort(records)
          expect(new Set(listed.keys())).toEqual(new Set(answered.keys()))
          for (const [port, share] of answered) expect(listed.get(port)).toBeCloseTo(share, 2)
          expect(hosts).toHaveLength(
            records.length || registered.filter((each) => each.enabled).length || registered.length,
          )
        },
      )
      await fc.assert(property, { numRuns: 300 })
    },
  )

  const fleet = [
    at('10.0.0.1', { weight: 0.5 }),
    at('10.0.0.2', { weight: 2, cluster: 'west', metadata: { version: 'v2' } }),
  ]

  test.each([
    [{}, '1*0.5 2*2'],
    [{ 'dns.split': 'version=v2:10' }, '1*9973 2*1108'],
    [{ 'dns.split': 'version=v2:0.01' }, '1*9973 2*1'],
    [{ 'dns.split': 'version=v2:0' }, '1*9973'],
  ])('with %j is %s, except for a bridge', (rules, expected) => {
    const dns = serve(fleet, { ...ROUTED, ...rules })
    expect(list(dns)).toBe(expected)
    expect(list(dns, { isForBridge: true })).toBe('1*0.5 2*2')
    expect(list(serve(fleet, rules))).toBe(expected)
  })

  test.each([
    ['version=v2:10', '2*9973'],
    ['version=v2:0', '!2*2'],
  ])(
    'is routed within the cluster that a client asks for, and never empty (%s)',
    (split, expected) => {
      const dns = serve(fleet, { ...ROUTED, 'dns.split': split }, 1)
      expect(list(dns, { clustersText: 'west' })).toBe(expected)
    },
  )

  test('has no healthy instance without a primary, whatever the protect threshold', () => {
    const dns = serve(fleet, { ...ROUTED, 'dns.route': 'role=primary' }, 1)
    expect(list(dns)).toBe('!1*0.5 !2*2')
    setRoles(dns, WEB, ['superseded', 'replica'])
    expect(list(dns)).toBe('!1*0.5 !2*2')
    setRoles(dns, WEB, ['superseded', 'primary'])
    expect(list(dns)).toBe('2*2')
  })

  test('does not fail open for a healthy-only query', () => {
    const dns = serve([at('10.0.0.1', DOWN)], ROUTED)
    expect([list(dns), list(dns, { healthyOnly: true })]).toEqual(['1*1', ''])
  })
})

function sharesByPort(items: readonly { port: number; weight: number }[]): Map<number, number> {
  const total = items.reduce((sum, { weight }) => sum + weight, 0)
  return new Map(items.map(({ port, weight }) => [port, weight / total]))
}

describe('an instance whose connection was closed for silence', () => {
  const connection = connectionId('c1')
  const silent = { ...at('10.0.0.2', DOWN), connection, unheardConnection: connection }

  test("leaves only gRPC clients' lists", () => {
    const dns = serve([at('10.0.0.1'), silent, { ...at('10.0.0.3', DOWN), connection }])
    expect(list(dns)).toBe('1*1 !3*1')
    for (const query of [{ api: 'v1' }, { api: 'v2' }, { isForBridge: true }] as const) {
      expect(list(dns, query)).toBe('1*1 !2*1 !3*1')
    }
  })

  test.each([{ cluster: 'west' }, { weight: 0 }])('stays beside an instance with %j', (other) => {
    expect(list(serve([at('10.0.0.1', other), silent]))).toContain('!2*1')
  })

  test('stays while the protect threshold applies', () => {
    expect(list(serve([at('10.0.0.1'), silent], {}, 0.5))).toBe('1*1 2*1')
  })
})
