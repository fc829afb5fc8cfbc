/** What clients get, and what the status says, while upstream servers misbehave. */
import { describe, expect, test, vi } from 'vitest'
import { Resolution } from '../../../../src/core/dns/forward/resolution.ts'
import { formatName, parseName } from '../../../../src/core/dns/name.ts'
import {
  FIRST,
  NXDOMAIN,
  problemsOf,
  REFUSED,
  SECOND,
  settle,
  SimulatedSite,
  VPN,
  type Lookup,
  type SimulatedUpstream,
} from './simulated-site.ts'

const TWO = { forward: [`${FIRST}:53`, `${SECOND}:53`], forwardOrder: 'fastest' } as const
const ORDERED = { ...TWO, forwardOrder: 'listed' } as const
const SERVFAIL = 'rcode 2'
const REFUSING = 'queries are refused or fail'
const pass = (seconds: number) => vi.advanceTimersByTimeAsync(seconds * 1_000)

type Fault = Partial<SimulatedUpstream>

const OUTAGES: [string, Fault, string][] = [
  ['is silent', { loss: 1 }, 'no response'],
  ['has no route', { hasRoute: false }, 'unreachable'],
  ['refuses', { respond: () => REFUSED }, REFUSING],
  ['refuses with a bare header', { respond: () => ({ ...REFUSED, question: [] }) }, REFUSING],
  ['returns SERVFAIL', { respond: () => ({ flags: 0x8182 }) }, REFUSING],
  ['refers to the root', { respond: () => ({ authorities: ['. 9 NS a.root.'] }) }, REFUSING],
]
const REPAIRED: Fault = { loss: 0, hasRoute: true, respond: () => undefined }

/** Expects an address for every lookup, and bounds on the median and longest simulated wait. */
async function expectAnswers(work: Promise<Lookup[]>, median: number, worst = median) {
  const lookups = await settle(work)
  expect(lookups.filter(({ result }) => result.startsWith('rcode'))).toEqual([])
  const waits = lookups.map(({ ms }) => ms).toSorted((a, b) => a - b)
  expect(waits[waits.length >> 1]).toBeLessThanOrEqual(median)
  expect(waits.at(-1)).toBeLessThanOrEqual(worst)
}

describe.each(OUTAGES)('an upstream that %s', (_, fault, cause) => {
  test('is replaced by the other, reported, and used again when it is back', async () => {
    const site = await SimulatedSite.start(TWO)
    Object.assign(site.first, fault)
    await expectAnswers(site.stream(10, 8), 60, 200)
    expect(problemsOf(site)).toEqual([`upstream_down ${FIRST}:53: ${cause}`])
    Object.assign(site.first, REPAIRED)
    await pass(6)
    expect(problemsOf(site)).toEqual([])
    await expectAnswers(site.stream(10, 2), 10, 40)
  })

  test('is noticed without queries, and stale answers then come at once', async () => {
    const site = await SimulatedSite.start()
    Object.assign(site.first, fault)
    await pass(66)
    expect(problemsOf(site)).toEqual([`forwarding_down ${FIRST}:53: ${cause}`])
    await expectAnswers(site.stream(1, 1, 'h1.example.com'), 1)
    expect(await site.resolve()).toBe(SERVFAIL)
    Object.assign(site.first, REPAIRED)
    await expectAnswers(site.stream(1, 1), 10)
    expect(problemsOf(site)).toEqual([])
  })

  test('leaves no denial of its fallback in the cache', async () => {
    const site = await SimulatedSite.start(ORDERED)
    site.second.respond = (name) => (name.endsWith('.lan.') ? NXDOMAIN : undefined)
    expect(await site.resolve('old.lan')).toBe(FIRST)
    Object.assign(site.first, fault)
    await expectAnswers(site.stream(2, 30), 90, 1_240)
    await pass(35)
    expect([await site.resolve('old.lan'), await site.resolve('new.lan')]).toEqual([
      FIRST,
      'rcode 3',
    ])
    Object.assign(site.first, REPAIRED)
    expect(await site.resolve('new.lan')).toBe(FIRST)
  })
})

test.each<[string, Fault, number, number]>([
  ['loses 5%', { loss: 0.05 }, 10, 460],
  ['loses 20%', { loss: 0.2 }, 10, 2_260],
  ['takes 300 ms', { delayMs: 300 }, 300, 300],
  [
    'strips EDNS',
    { respond: (name) => ({ answers: [`${name} 9 A ${FIRST}`], hasOpt: false }) },
    10,
    10,
  ],
  [
    'appends bytes',
    { respond: (name) => ({ answers: [`${name} 9 A ${FIRST}`], tail: [0, 0] }) },
    10,
    10,
  ],
  [
    'lowercases',
    {
      respond: (name) => ({
        answers: [`${name} 9 A ${FIRST}`],
        question: [...parseName(name), 0, 1, 0, 1],
      }),
    },
    10,
    20,
  ],
  [
    'truncates',
    { respond: (_, { transport }) => (transport === 'udp' ? { flags: 0x8380 } : undefined) },
    20,
    20,
  ],
])('the only upstream %s, and every name resolves', async (_, fault, median, worst) => {
  const site = await SimulatedSite.start()
  Object.assign(site.first, fault)
  await expectAnswers(site.stream(10, 8), median, worst)
  expect(problemsOf(site)).toEqual([])
})

test('a slow or flapping favourite costs one timeout', async () => {
  const site = await SimulatedSite.start(TWO)
  for (const fault of [{ loss: 1 }, { loss: 0 }, { loss: 1 }, { loss: 0, delayMs: 1_000 }]) {
    Object.assign(site.first, fault)
    await expectAnswers(site.stream(10, 4), 40, 400)
  }
})

test('retries outlast a gap of two seconds', async () => {
  const site = await SimulatedSite.start()
  site.first.loss = 1
  setTimeout(() => (site.first.loss = 0), 2_000)
  await expectAnswers(site.stream(1, 1), 2_270)
})

test('a server that starts during an outage resolves as soon as the outage ends', async () => {
  const site = new SimulatedSite()
  site.first.loss = 1
  expect(await site.resolve()).toBe(SERVFAIL)
  site.first.loss = 0
  await expectAnswers(site.stream(10, 1), 10)
})

test('a burst of 500 names is answered, and equal questions share a lookup', async () => {
  const site = await SimulatedSite.start()
  const names = Array.from({ length: 700 }, (_, i) => `n${Math.min(i, 499)}.example.com`)
  site.sent.length = 0
  await expectAnswers(Promise.all(names.map((name) => site.ask(name))), 10)
  expect(site.sent).toHaveLength(500)
})

test('a popular name is refreshed before it expires', async () => {
  const site = await SimulatedSite.start({ cacheTtlMax: 3 })
  await site.resolve('www.example.com')
  await expectAnswers(site.stream(20, 10, 'www.example.com'), 0)
})

describe('at a limit', () => {
  const LIMITS = { ...TWO, forwardInFlightMax: 60, forwardPerClientMax: 40 }

  test.each([
    ['a dead domain', 'h#.dead.net', 1],
    ['a dead route', 'h#.corp', 1],
    ['many dead domains', 'x.dead.d#', 1],
    ['a dead domain that several clients ask for', 'h#.dead.net', 5],
  ])('%s delays no other name', async (_, dead, clients) => {
    const site = await SimulatedSite.start(LIMITS)
    site.vpn.loss = 1
    for (let i = 1; i <= clients; i++) void site.stream(100 / clients, 8, dead, `127.0.0.${i}`)
    await pass(3)
    for (const client of ['127.0.0.1', '127.0.0.9'])
      await expectAnswers(site.stream(10, 2, undefined, client), 10, 40)
    expect(site.sockets.size).toBeLessThan(60 * 4)
    expect(problemsOf(site).filter((problem) => !problem.includes(VPN))).toEqual([])
  })

  test.each([
    ['h#.example.com', true],
    ['www.d#', true],
    ['h#.dead.net', false],
    ['x.dead.d#', false],
  ])('bursts of %s beyond it are reported: %s', async (name, isReported) => {
    const site = await SimulatedSite.start(LIMITS)
    for (let burst = 0; burst < 4; burst++) {
      for (let i = 0; i < 50; i++) void site.ask(name)
      await pass(3)
    }
    expect(site.forwarding.failure !== undefined).toBe(isReported)
  })

  test.each([
    ['the same client', 1],
    ['other clients', 5],
  ])('healthy names need only their first attempt beside dead ones of %s', async (_, clients) => {
    const site = await SimulatedSite.start(LIMITS)
    for (let i = 1; i <= clients; i++)
      void site.stream(100 / clients, 6, 'h#.dead.net', `127.0.0.${i}`)
    await pass(3)
    using start = vi.spyOn(Resolution.prototype, 'start')
    await expectAnswers(site.stream(10, 2), 10, 40)
    const names = start.mock.contexts.map((each) => formatName((each as Resolution).question.name))
    expect(names.filter((name) => name.endsWith('.example.com.'))).toEqual([])
    expect(names).not.toEqual([])
  })

  test('a slow name outlives younger lookups in a dead domain', async () => {
    const site = await SimulatedSite.start(LIMITS)
    void site.stream(100, 5, 'h#.dead.net')
    await expectAnswers(site.stream(1, 2, 'h#.slow.com'), 3_000)
  })

  test('healthy lookups do not displace each other, but yield to another domain', async () => {
    const site = await SimulatedSite.start(LIMITS)
    const burst = Promise.all(Array.from({ length: 50 }, () => site.ask()))
    expect(await site.resolve('other.org')).not.toBe(SERVFAIL)
    const failed = (await settle(burst)).flatMap(({ result }, i) => (result === SERVFAIL ? i : []))
    expect(failed).toEqual([0, 40, 41, 42, 43, 44, 45, 46, 47, 48, 49])
  })

  test('10,000 queries for one dead name leave room for another name', async () => {
    const site = await SimulatedSite.start()
    for (let i = 0; i < 10_000; i++) void site.ask('one.dead.net')
    await expectAnswers(site.stream(1, 1), 10)
  })
})

describe('the status', () => {
  test('ignores dead names, which are logged once a minute', async () => {
    const site = await SimulatedSite.start()
    for (let i = 0; i < 15; i++) {
      expect(await site.resolve('h#.dead.net')).toBe(SERVFAIL)
      expect(problemsOf(site)).toEqual([])
    }
    expect(site.events).toMatchObject([{ failures: 1 }, { failures: 14 }])
  })

  test.each([
    ['fails the probe', { flags: 0x8182 }],
    ['denies the probe from its cached proofs', NXDOMAIN],
  ])('notices a cache without an uplink that %s, and its return', async (_, probed) => {
    const site = await SimulatedSite.start({ cacheTtlMax: 3 })
    const names = ['a.com', 'a.org', 'a.net']
    for (const name of [...names, 'cached.com']) await site.resolve(name)
    site.first.respond = (name) => {
      if (name === 'cached.com.') return undefined
      return name.endsWith('.loop.example.') ? probed : { flags: 0x8182 }
    }
    await pass(4)
    for (const name of names) await site.resolve(name)
    await pass(70)
    expect(problemsOf(site)).toEqual([`forwarding_down ${FIRST}:53: ${REFUSING}`])
    expect(await site.resolve('cached.com')).toBe(FIRST)
    for (const name of names) await site.resolve(name)
    Object.assign(site.first, REPAIRED)
    await pass(6)
    expect(problemsOf(site)).toEqual([])
  })

  test.each([{ flags: 0x8182 }, NXDOMAIN])(
    'accepts a site without outside access whose server gives the probe %j',
    async (probed) => {
      const site = new SimulatedSite()
      site.first.respond = (name) => {
        if (name === 'a.lan.') return undefined
        return name.endsWith('.loop.example.') ? probed : { flags: 0x8182 }
      }
      for (const name of ['a.lan', 'a.com', 'a.org', 'a.net']) await site.resolve(name)
      await pass(70)
      expect(problemsOf(site)).toEqual([])
    },
  )

  test('does not blame an unused fallback for three domains that have died', async () => {
    const site = await SimulatedSite.start({ ...ORDERED, cacheTtlMax: 3 })
    const names = ['a.com.', 'a.org.', 'a.net.']
    for (const name of names) await site.resolve(name)
    site.first.respond = site.second.respond = (name) =>
      names.includes(name) ? { flags: 0x8182 } : undefined
    await pass(4)
    for (const name of [...names, 'alive.com']) await site.resolve(name)
    expect(problemsOf(site)).toEqual([])
  })

  test('rests on probes whose names never repeat', async () => {
    const site = new SimulatedSite()
    await pass(130)
    const probes = site.sent.filter((name) => name.endsWith('.loop.example.'))
    expect([probes.length, new Set(probes).size]).toEqual([3, 3])
  })

  test('judges a server for each route separately', async () => {
    const site = await SimulatedSite.start({ forwardZones: new Map([['corp.', [`${FIRST}:53`]]]) })
    site.first.respond = (name) => (name.endsWith('.corp.') ? REFUSED : undefined)
    await settle(site.stream(1, 3, 'h#.corp'))
    expect(await site.resolve()).toBe(FIRST)
    expect(problemsOf(site)).toEqual([`forwarding_down ${FIRST}:53: ${REFUSING} for corp`])
  })

  test.each([REFUSED, 'silence' as const])(
    'accepts a server that gives outside names %j, if any worker knows an internal name',
    async (outside) => {
      const workers = [new SimulatedSite(), new SimulatedSite()] as const
      for (const { first } of workers)
        first.respond = (name) => (name === 'a.lan.' ? undefined : outside)
      expect(await workers[0].resolve('a.lan')).toBe(FIRST)
      for (const worker of workers) expect(await worker.resolve()).toBe(SERVFAIL)
      await pass(70)
      expect(problemsOf(...workers)).toEqual([])
      for (const { first } of workers) first.loss = 1
      await pass(70)
      expect(problemsOf(...workers)).toHaveLength(1)
    },
  )
})

test('in listed order, neither speed, loss nor a slow name lets the fallback deny', async () => {
  const site = await SimulatedSite.start(ORDERED)
  Object.assign(site.second, { delayMs: 1, respond: () => NXDOMAIN })
  site.first.loss = 0.2
  await expectAnswers(site.stream(50, 4), 10, 4_500)
  Object.assign(site.first, { loss: 0, delayMs: 3_000 })
  await expectAnswers(site.stream(1, 8), 3_000)
})

describe('in listed order', () => {
  test("the fallback's denial does not wait for a server that is down", async () => {
    const site = await SimulatedSite.start(ORDERED)
    site.second.respond = (name) => (name.endsWith('.lan.') ? NXDOMAIN : undefined)
    site.first.loss = 1
    await pass(66)
    const [lookup] = await settle(site.stream(1, 1, 'new.lan'))
    expect(lookup?.result).toBe('rcode 3')
    expect(lookup?.ms).toBeLessThanOrEqual(100)
  })

  test.each([REFUSED, 'silence' as const])(
    'a distant server that gives outside names %j keeps the internal ones',
    async (outside) => {
      const site = new SimulatedSite(ORDERED)
      site.first.delayMs = 200
      site.first.respond = (name) => (name.endsWith('.lan.') ? undefined : outside)
      site.second.respond = () => NXDOMAIN
      await settle(site.stream(1, 15))
      expect(await site.resolve('a.lan')).toBe(FIRST)
      expect((await settle(site.ask())).ms).toBeLessThanOrEqual(1_240)
    },
  )

  test('the fallback does not deny a name whose answer is on its way over TCP', async () => {
    const site = await SimulatedSite.start(ORDERED)
    site.first.delayMs = 400
    site.first.respond = (_, { transport }) => (transport === 'udp' ? { flags: 0x8380 } : undefined)
    site.second.respond = () => NXDOMAIN
    expect(await site.resolve()).toBe(FIRST)
  })

  test('a fallback that refuses is reported before it is needed', async () => {
    const site = await SimulatedSite.start(ORDERED)
    site.second.respond = () => REFUSED
    await pass(60)
    expect(problemsOf(site)).toEqual([`upstream_down ${SECOND}:53: ${REFUSING}`])
  })
})

describe('while the first of the listed servers is down', () => {
  const NODATA = { ...NXDOMAIN, flags: 0x8180 }
  const ALIAS = { answers: ['a.com. 60 CNAME old.com.', 'old.com. 60 A 192.0.2.9'] }

  test('a new name resolves, also after a query for a type that it lacks', async () => {
    const site = await SimulatedSite.start({ ...ORDERED, cacheTtlMax: 3 })
    site.first.respond = () => NXDOMAIN
    expect(await site.resolve('new.com')).toBe('rcode 3')
    site.first.hasRoute = false
    await pass(4)
    expect(await site.resolve('new.com', 'AAAA')).toBe('rcode 0')
    expect(await site.resolve('new.com')).toBe(SECOND)
  })

  test.each([
    ['new.com.', 'new.com.'],
    ['old.com.', '192.0.2.9'],
  ])('an alias to %s, whose address the fallback denies, gives %s', async (target, expected) => {
    const site = await SimulatedSite.start({ ...ORDERED, cacheTtlMax: 3 })
    site.first.respond = () => ALIAS
    site.second.respond = () => ({ ...NODATA, answers: [`a.com. 60 CNAME ${target}`] })
    await site.resolve('a.com')
    site.first.hasRoute = false
    await pass(4)
    expect(await site.resolve('a.com')).toBe(expected)
  })

  test('a name whose address is kept gets no NXDOMAIN for its other cached types', async () => {
    const site = await SimulatedSite.start({ ...ORDERED, cacheTtlMax: 3 })
    site.second.respond = () => NXDOMAIN
    const look = async () => [
      await site.resolve('a.lan', 'AAAA'),
      await site.resolve('a.lan'),
      await site.resolve('b.lan', 'AAAA'),
    ]
    await look()
    site.first.hasRoute = false
    await pass(4)
    expect(await look()).toEqual(['rcode 0', FIRST, 'rcode 3'])
  })

  test('a name whose address is kept gets no NXDOMAIN for a type that is not cached', async () => {
    const site = await SimulatedSite.start({ ...ORDERED, cacheTtlMax: 3 })
    site.second.respond = () => NXDOMAIN
    await site.resolve('a.lan')
    site.first.hasRoute = false
    await pass(4)
    expect(await site.resolve('a.lan', 'AAAA')).toBe('rcode 0')
    expect(await site.resolve('a.lan')).toBe(FIRST)
  })
})

test('a router that sends unknown names back resolves its hosts, and a loop ends', async () => {
  const workers = [new SimulatedSite(), new SimulatedSite()] as const
  for (const [index, site] of workers.entries()) {
    site.vpn.respond = (name) => {
      if (name === 'printer.corp.') return undefined
      if (name !== 'typo.corp.') return { answers: [`${name} 0 TXT ${site.loopProof}`] }
      setTimeout(() => void workers[1 - index]?.ask(name), 10)
      return 'silence'
    }
  }
  await pass(1)
  expect(await workers[0].resolve('printer.corp')).toBe(VPN)
  expect(await settle(workers[0].ask('typo.corp'))).toEqual({ result: SERVFAIL, ms: 1_000 })
  await pass(20)
  expect(workers.flatMap(({ sent }) => sent).filter((name) => name === 'typo.corp.')).toHaveLength(
    2,
  )
  expect(problemsOf(...workers)).toEqual([`forwarding_down ${VPN}:53: forwarding loop for corp`])
})

test.each([10, 1_500])(
  'a looping server does not displace one that ignores only the probe and takes %i ms',
  async (delayMs) => {
    const forwardZones = new Map([['corp.', [`${SECOND}:53`, `${VPN}:53`]]])
    const site = new SimulatedSite({ forwardZones })
    site.second.delayMs = delayMs
    site.second.respond = (name) => (name === 'db.corp.' ? undefined : 'silence')
    site.vpn.respond = (name) =>
      name === 'db.corp.' ? 'silence' : { answers: [`${name} 0 TXT ${site.loopProof}`] }
    await pass(60)
    expect(await site.resolve('db.corp')).toBe(SECOND)
  },
)

test.each([{}, TWO])(
  'a burst that overruns the last working server resolves: %j',
  async (routes) => {
    const site = await SimulatedSite.start(routes)
    site.second.loss = 1
    await pass(66)
    let running = 0
    site.first.respond = () => {
      if (running === 15) return REFUSED
      running++
      setTimeout(() => running--, 200)
      return undefined
    }
    await expectAnswers(Promise.all(Array.from({ length: 40 }, () => site.ask())), 600, 1_100)
  },
)

test('refusals are retried three times, and not at all once the server is down', async () => {
  const site = await SimulatedSite.start()
  site.first.respond = () => REFUSED
  expect(await site.resolve('a.com')).toBe(SERVFAIL)
  await pass(3)
  expect(await settle(site.ask())).toEqual({ result: SERVFAIL, ms: 10 })
  site.first.respond = (name) => (name === 'b.com.' ? REFUSED : undefined)
  await pass(6)
  expect(await site.resolve('b.com')).toBe(SERVFAIL)
  expect(site.sent.filter((name) => name === 'b.com.')).toHaveLength(4)
})

test('a silent parent delays a DS query by two seconds, and not at all once it is down', async () => {
  const site = await SimulatedSite.start()
  site.first.loss = 1
  for (const ms of [2_000, 0]) {
    expect(await settle(site.ask('nacos', undefined, 'DS'))).toEqual({ result: 'rcode 0', ms })
    await pass(10)
  }
})

test('flushes of one name do not delay another', async () => {
  const site = await SimulatedSite.start()
  for (const ms of [1_000, 2_000]) setTimeout(() => site.forwarding.flush('shop.org.'), ms)
  await expectAnswers(site.stream(1, 1, 'a.slow.com'), 3_000)
})

describe('a reload', () => {
  test('moves waiting queries to the new server, and keeps the cache of other routes', async () => {
    const site = await SimulatedSite.start()
    await site.resolve('a.corp')
    site.first.loss = 1
    const waiting = site.ask()
    site.reload({ forward: [`${SECOND}:53`] })
    expect(await settle(waiting)).toEqual({ result: SECOND, ms: 40 })
    expect(await site.ask('a.corp')).toEqual({ result: VPN, ms: 0 })
    expect(await site.resolve('h1.example.com')).toBe(SECOND)
    await pass(70)
    expect(problemsOf(site)).toEqual([])
  })

  test('keeps stale answers if the new server is dead, but not those of a removed rule', async () => {
    const site = await SimulatedSite.start()
    await site.resolve('a.corp')
    site.second.loss = 1
    site.reload({ forward: [`${SECOND}:53`], forwardZones: new Map() })
    expect(await site.resolve('h1.example.com')).toBe(FIRST)
    expect(await site.resolve('a.corp')).toBe(SERVFAIL)
  })
})

test('a flush drops a domain, the aliases into it, failures and responses under way', async () => {
  const site = await SimulatedSite.start()
  const alias = { answers: ['alias.com. 60 CNAME a.Shop.org.', `a.shop.org. 60 A ${FIRST}`] }
  site.first.respond = (name) =>
    ({ 'alias.com.': alias, 'no.shop.org.': NXDOMAIN, 'bad.shop.org.': REFUSED })[name]
  const names = ['shop.org', 'a.b.shop.org', 'no.shop.org', 'alias.com', 'bad.shop.org']
  for (const name of ['myshop.org', ...names]) await site.resolve(name)
  void site.ask('late.shop.org')
  site.first.respond = (name) => ({ answers: [`${name} 60 A 192.0.2.99`] })
  expect(site.forwarding.flush('shop.org.')).toBe(4)
  for (const name of [...names, 'late.shop.org'])
    expect(await site.resolve(name)).toBe('192.0.2.99')
  expect(await site.resolve('myshop.org')).toBe(FIRST)
})

test.each([
  ['h#.example.com', true],
  ['h#.dead.net', false],
])('queries for %s over the limit are reported: %s', async (name, isReported) => {
  const site = await SimulatedSite.start({ forwardPerClientMax: 1 })
  await settle(site.stream(300, 7, name))
  expect(site.forwarding.failure !== undefined).toBe(isReported)
})
