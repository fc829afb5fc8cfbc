import { Resolver } from 'node:dns/promises'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { DecodedPacket } from 'dns-packet'
import { DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { ExternalResolver } from './external-resolver.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { COREDNS, HAS_COREDNS, hasServer } from '../../support/recipe.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { HAS_UNBOUND, Unbound } from '../../support/unbound.ts'

/** Runs the documented recipes verbatim against the programs that they configure. */

const WEIGHTS = [1, 2, 5]
const LOOKUPS = 1_000
/** Tolerance for an instance's share of all lookups, five standard deviations. */
const SHARE_ERROR_MAX = 0.08

const BOXES = [
  ['unbound, stub', HAS_UNBOUND, (port: number) => ExternalResolver.unbound('unbound-stub', port)],
  [
    'unbound, forward',
    HAS_UNBOUND,
    (port: number) => ExternalResolver.unbound('unbound-forward', port),
  ],
  ['dnsmasq', hasServer('dnsmasq', '-v'), (port: number) => ExternalResolver.dnsmasq(port)],
  ['BIND', hasServer('named', '-v'), (port: number) => ExternalResolver.bind(port)],
  [
    'Knot Resolver',
    hasServer('kresd', '-V'),
    (port: number) => ExternalResolver.knotResolver(port),
  ],
  [
    'PowerDNS',
    hasServer('pdns_recursor', '--version'),
    (port: number) => ExternalResolver.powerDns(port),
  ],
  ['CoreDNS', HAS_COREDNS, (port: number) => ExternalResolver.coredns('coredns', COREDNS, port)],
  [
    'CoreDNS, short',
    HAS_COREDNS,
    (port: number) => ExternalResolver.coredns('corefile', COREDNS, port),
  ],
] as const
for (const [name, isThere] of BOXES) {
  if (!isThere) console.warn(`${name} is not installed: its recipe is not tested`)
}

let server: TestServer
/** A server that is still warming up. */
let early: TestServer
let upstream: Unbound | undefined
beforeAll(async () => {
  if (HAS_UNBOUND) upstream = await Unbound.start(['www.lab.example. 60 IN A 192.0.2.80'])
  const forward = upstream === undefined ? [] : [`--dns.forward=127.0.0.1:${upstream.port}`]
  server = await TestServer.start({
    flags: ['--dns.negative-ttl=1s', '--dns.reverse-zones=10.in-addr.arpa.', ...forward],
  })
  const api = new NacosApi(server.url)
  const hosts = Array.from({ length: 200 }, (_, i) => `10.20.2.${i + 1}`)
  await Promise.all(hosts.map((ip) => api.register('large', ip, 80, EPHEMERAL)))
  await api.register('named', 'www.lab.example', 80, EPHEMERAL)
})
beforeAll(async () => {
  early = await TestServer.start({ flags: ['--dns.warm-up=10m'] })
})
afterAll(async () => {
  await early[Symbol.asyncDispose]()
  await server[Symbol.asyncDispose]()
  await upstream?.[Symbol.asyncDispose]()
})

/** Returns the data of the answer records. */
function dataOf({ answers = [] }: DecodedPacket): readonly unknown[] {
  return answers.map((record) => ('data' in record ? record.data : undefined))
}

function authorityOf({ authorities = [] }: DecodedPacket): readonly string[] {
  return authorities.map(({ type }) => type)
}

async function followsChanges(dns: DnsClient, service: string): Promise<void> {
  const api = new NacosApi(server.url)
  const early = await dns.query(`${service}.nacos`, 'A')
  expect([rcodeOf(early), authorityOf(early)]).toEqual(['NXDOMAIN', ['SOA']])
  // The negative answer may be cached only for Cairn's negative TTL.
  expect(early.authorities?.map((record) => ('ttl' in record ? record.ttl : undefined))).toEqual([
    1,
  ])
  const metadata = `&metadata=${encodeURIComponent('{"protocol":"http"}')}`
  await api.register(service, '10.20.0.1', 8080, metadata)
  // The negative cache entry expires.
  await eventually(async () => {
    expect(dataOf(await dns.query(`${service}.nacos`, 'A'))).toEqual(['10.20.0.1'])
  })
  const target = { port: 8080, target: '10-20-0-1.nacos' }
  const srv = await dns.query(`_http._tcp.${service}.default.public.nacos`, 'SRV')
  expect(dataOf(srv)).toEqual([expect.objectContaining(target)])
  expect(dataOf(await dns.query('10-20-0-1.nacos', 'A'))).toEqual(['10.20.0.1'])
  const none = await dns.query(`${service}.nacos`, 'MX')
  expect([rcodeOf(none), authorityOf(none)]).toEqual(['NOERROR', ['SOA']])

  await api.register(service, '10.20.0.2', 8080)
  await api.call(
    'DELETE',
    `/nacos/v1/ns/instance?serviceName=${service}&ip=10.20.0.1&port=8080&ephemeral=false`,
  )
  await eventually(async () => {
    expect(dataOf(await dns.query(`${service}.nacos`, 'A'))).toEqual(['10.20.0.2'])
  })
}

/**
 * Checks the weights with rapid sequential lookups, which a caching resolver would answer alike.
 */
async function keepsWeights(dns: DnsClient, service: string): Promise<void> {
  const api = new NacosApi(server.url)
  using direct = new DnsClient(server.dns)
  const name = `${service}-weighted`
  for (const weight of WEIGHTS) {
    await api.register(name, `10.20.1.${weight}`, 80, `&weight=${weight}&ephemeral=false`)
  }
  // Wait before the first query, because a missing name would be cached as negative.
  await eventually(async () => {
    expect(await direct.addresses(`_all.${name}.nacos`)).toHaveLength(WEIGHTS.length)
  })
  const counts = new Map<string, number>()
  for (let i = 0; i < LOOKUPS; i++) {
    const [address = '', ...others] = await dns.addresses(`${name}.nacos`)
    expect(others).toEqual([])
    counts.set(address, (counts.get(address) ?? 0) + 1)
  }
  const shares = WEIGHTS.map((weight) => (counts.get(`10.20.1.${weight}`) ?? 0) / LOOKUPS)
  for (const [i, weight] of WEIGHTS.entries()) {
    const error = Math.abs((shares[i] ?? 0) - weight / 8)
    expect(error, `shares ${shares.join(', ')}`).toBeLessThan(SHARE_ERROR_MAX)
  }
}

/** These look up the target of a CNAME from the root servers, which the tests do not have. */
const RECURSORS: ReadonlySet<string> = new Set(['unbound, stub', 'BIND', 'PowerDNS'])

/** On a busy host a resolver may briefly mark Cairn as down and cache that. */
const AGAIN = { retry: 2 }
let tries = 0

function newService(box: string): string {
  return `${box.replaceAll(/\W+/g, '-').toLowerCase()}-${++tries}`
}

describe.concurrent('the resolver recipe works with', AGAIN, () => {
  for (const [name, isThere, start] of BOXES)
    test.skipIf(!isThere)(`${name}: changes, NXDOMAIN and weights propagate`, async () => {
      await using box = await start(server.dns)
      using dns = new DnsClient(box.port)
      const service = newService(name)
      await followsChanges(dns, service)
      if (name === 'dnsmasq') {
        await eventually(async () => {
          const named = await dns.query('2.0.20.10.in-addr.arpa', 'PTR')
          expect(dataOf(named)).toEqual(['10-20-0-2.nacos'])
        })
      }
      await keepsWeights(dns, service)
      if (name === 'unbound, forward') {
        expect(dataOf(await dns.query('www.lab.example', 'A'))).toEqual(['192.0.2.80'])
      }
    })

  for (const [name, isThere, start] of BOXES)
    test.skipIf(!isThere)(`${name}: 200 instances and a host name resolve`, async () => {
      await using box = await start(server.dns)
      const resolver = new Resolver()
      resolver.setServers([`127.0.0.1:${box.port}`])
      await eventually(async () => {
        expect(await resolver.resolve4('_all.large.nacos')).toHaveLength(200)
        if (upstream === undefined || RECURSORS.has(name)) return
        expect(await resolver.resolve4('named.nacos')).toEqual(['192.0.2.80'])
      })
    })

  for (const [name, isThere, start] of BOXES)
    test.skipIf(!isThere)(`${name}: a name unknown during warm-up resolves soon`, async () => {
      await using box = await start(early.dns)
      using dns = new DnsClient(box.port)
      const service = newService(name)
      expect(rcodeOf(await dns.query(`${service}.nacos`, 'A'))).toBe('SERVFAIL')
      await new NacosApi(early.url).register(service, '10.20.0.1', 80)
      // Resolvers cache SERVFAIL for a few seconds (Unbound for 5).
      await eventually(async () => {
        expect(await dns.addresses(`${service}.nacos`)).toEqual(['10.20.0.1'])
      })
    })
})

test.skipIf(!HAS_COREDNS)('CoreDNS asks the next member after SERVFAIL', async () => {
  await new NacosApi(server.url).register('known', '10.20.3.1', 80, '&ephemeral=false')
  using direct = new DnsClient(server.dns)
  await eventually(async () => expect(await direct.addresses('known.nacos')).toHaveLength(1))
  await using box = await ExternalResolver.coredns('coredns', COREDNS, server.dns, early.dns)
  using dns = new DnsClient(box.port)
  // CoreDNS draws the first member at random.
  for (let i = 0; i < 30; i++) expect(await dns.addresses('known.nacos')).toEqual(['10.20.3.1'])
})
