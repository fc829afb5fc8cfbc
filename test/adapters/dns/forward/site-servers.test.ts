/** Which upstream servers get which names, and whether a client gets all that they know. */
import { describe, expect, test, vi } from 'vitest'
import type { AnswerParts } from '../../../core/dns/forward/upstream-message.ts'
import { FIRST, NXDOMAIN, settle, SimulatedSite } from './simulated-site.ts'

/** The simulation gives any address but `FIRST` to its second server. */
const ROUTER = '192.168.1.1'
const DENIED = 'rcode 3'
const NODATA: AnswerParts = { authorities: ['. 900 SOA a. b. 900'] }

function forwardTo(...addresses: string[]) {
  const site = new SimulatedSite({ forward: addresses.map((address) => `${address}:53`) })
  /** The address and name of each query, without the probes' names. */
  const asked: string[] = []
  const known = new Set<string>()
  const denying = new Set<string>()
  site.first.respond = site.second.respond = (name, { upstream: { address } }) => {
    if (known.has(name)) asked.push(address)
    return denying.has(address) ? NXDOMAIN : undefined
  }
  const resolve = (name: string, type?: 'A' | 'PTR' | 'SOA') => {
    known.add(name)
    return site.resolve(name, type)
  }
  return { site, asked, denying, resolve }
}

describe.each([
  [FIRST, ROUTER],
  [ROUTER, FIRST],
  ['1.1.1.1', ROUTER],
])('with %s and %s', (...servers) => {
  test.each([
    ['dc1.corp.local.', 'A'],
    ['local.', 'SOA'],
    ['nas.home.arpa.', 'A'],
    ['app.test.', 'A'],
    ['printer.', 'A'],
    ['7.0.0.10.in-addr.arpa.', 'PTR'],
  ] as const)('only the private server gets %s, even if it denies the name', async (name, type) => {
    const { asked, denying, resolve } = forwardTo(...servers)
    denying.add(ROUTER)
    expect(await resolve(name, type)).toBe(DENIED)
    expect(asked).toEqual([ROUTER])
  })
})

test('a name below local resolves through a private server, and is denied without one', async () => {
  expect(await forwardTo(ROUTER).resolve('dc1.corp.local.')).toBe(ROUTER)
  const { asked, resolve } = forwardTo(FIRST)
  expect(await resolve('dc1.corp.local.')).toBe(DENIED)
  expect(asked).toEqual([])
})

describe("after a private server's NXDOMAIN", () => {
  test.each([
    ['is asked if it is listed first', [FIRST, ROUTER], FIRST, [ROUTER, FIRST]],
    ['is not asked if it is listed last', [ROUTER, FIRST], DENIED, [ROUTER]],
    ['is not asked if it is well known', ['1.1.1.1', ROUTER], DENIED, [ROUTER]],
    ['is the only one that is asked', [FIRST, '8.8.8.8', ROUTER], FIRST, [ROUTER, FIRST]],
  ])('a public server %s', async (_, servers, result, expected) => {
    const { asked, denying, resolve } = forwardTo(...servers)
    denying.add(ROUTER)
    expect(await resolve('wiki.corp.example.')).toBe(result)
    expect(asked).toEqual(expected)
  })

  test('a denial by both is cached', async () => {
    const { asked, denying, resolve } = forwardTo(FIRST, ROUTER)
    denying.add(ROUTER).add(FIRST)
    for (let i = 0; i < 2; i++) expect(await resolve('nope.example.')).toBe(DENIED)
    expect(asked).toEqual([ROUTER, FIRST])
  })

  test("the public server's NODATA wins, so that musl keeps the other type's address", async () => {
    const { site, resolve } = forwardTo(FIRST, ROUTER)
    site.second.respond = () => NXDOMAIN
    site.first.respond = () => NODATA
    expect(await resolve('wiki.corp.example.')).toBe('rcode 0')
  })

  test('the denial stands while the public server is silent, but is not cached', async () => {
    const { site, denying, resolve } = forwardTo(FIRST, ROUTER)
    denying.add(ROUTER)
    site.first.loss = 1
    expect(await resolve('wiki.corp.example.')).toBe(DENIED)
    site.first.loss = 0
    expect(await resolve('wiki.corp.example.')).toBe(FIRST)
  })

  test('an expired answer of the public server outlasts its silence', async () => {
    const { site, denying, resolve } = forwardTo(FIRST, ROUTER)
    denying.add(ROUTER)
    expect(await resolve('wiki.corp.example.')).toBe(FIRST)
    site.first.loss = 1
    await vi.advanceTimersByTimeAsync(600_000)
    expect(await resolve('wiki.corp.example.')).toBe(FIRST)
  })
})

const AUTHORITATIVE = 0x8580
const RECURSIVE = 0x8180

/** Returns the transports over which a query for `count` addresses is forwarded. */
async function listTransports(flags: number, ttl: number, count: number, edns: number, times = 1) {
  const site = new SimulatedSite({ forward: [`${FIRST}:53`] })
  const answers = Array.from({ length: count }, (_, i) => `web.consul. ${ttl} A 10.0.0.${i + 1}`)
  const transports: string[] = []
  site.first.respond = (name, { transport }) => {
    if (name !== 'web.consul.') return undefined
    transports.push(transport)
    // The server has no TCP, so the client must get the first response.
    return transport === 'tcp' ? 'silence' : { flags, answers }
  }
  for (let i = 0; i < times; i++) {
    const { result } = await settle(site.ask('web.consul.', undefined, 'A', { edns }))
    expect(result).toMatch(/^10\.0\.0\./)
  }
  return transports.join(' ')
}

test.each([
  ['for a client with a larger buffer', AUTHORITATIVE, 0, 12, 8192, 'udp tcp'],
  ['not for a client with the same buffer', AUTHORITATIVE, 0, 45, 1232, 'udp'],
  ['if it is cached and half full', AUTHORITATIVE, 5, 30, 1232, 'udp tcp'],
  ['not if it is cached and small', AUTHORITATIVE, 5, 12, 8192, 'udp'],
  ['not if it comes from a resolver', RECURSIVE, 0, 45, 8192, 'udp'],
])('a response without TC is fetched again %s', async (...row) => {
  const [, flags, ttl, count, edns, expected] = row
  expect(await listTransports(flags, ttl, count, edns)).toBe(expected)
})

test('lookups stop waiting for a server that is silent over TCP', async () => {
  const transports = await listTransports(AUTHORITATIVE, 0, 2, 8192, 5)
  expect(transports).toBe('udp tcp udp tcp udp tcp udp udp')
})
