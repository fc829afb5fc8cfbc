import { describe, expect, test } from 'vitest'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import type { ServiceRef } from '../../../src/core/registry/state.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { KEEP_ALIVE, type Prober } from '../../../src/engine/ports.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { build, find, HEALTH, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'
import { SimHttpServer, type ServerTraits } from './sim-http-server.ts'

const WEB = ref('web')
const ONE = instance(1, { kind: 'persistent' })
const HTTP = { type: 'http' }
const ADMIN = internalGrant({ action: 'admin' })
const MINUTE = 60_000
/** At the mean interval of 4.5 s. */
const CHECKS_PER_MINUTE = 13.3

interface Site extends EngineFixture {
  /** The server of every instance. */
  readonly server: SimHttpServer
}

async function setCheck({ member }: EngineFixture, check: object, service = WEB): Promise<void> {
  const request = { cluster: undefined, input: parseCheck(check), isDryRun: false }
  await member.naming.services.setCheck(toWrite(service), request)
}

async function addService(site: Site, service: ServiceRef, check: object = HTTP): Promise<void> {
  await setCheck(site, check, service)
  await site.member.naming.register(toWrite(service), ONE)
}

/** Starts a server with one checked instance, and waits for its first checks. */
async function start(traits: Partial<ServerTraits> = {}, heldMax = 2_000): Promise<Site> {
  const built = await build({ checks: { ...HEALTH.checks, heldMax } })
  const server = new SimHttpServer(built.clock, traits)
  const prober: Prober = built.prober
  prober.probe = (_check, onResult, persistence) =>
    server.request({ asksToKeep: persistence === KEEP_ALIVE, onResult })
  const site = { ...built, server }
  await addService(site, WEB)
  built.clock.pass(30_000)
  return site
}

/** Returns the time until the instance has a health, or Infinity if it lacks it after a minute. */
function timeUntil({ clock, member }: Site, isHealthy: boolean, service = WEB): number {
  for (let ms = 0; ms < MINUTE; ms += 10) {
    if (find(member, service, ONE)?.healthy === isHealthy) return ms
    clock.pass(10)
  }
  return Infinity
}

function countFalls({ telemetry }: Site): number {
  return telemetry.counters.get('registry_changes instance_checks_failed') ?? 0
}

function countRequests({ clock, server }: Site, ms: number): number {
  const before = server.requests
  clock.pass(ms)
  return server.requests - before
}

describe('a server that can spare a connection', () => {
  test('has one, and gets no further requests after the proof', async () => {
    const site = await start({ workers: 4 })
    expect(countRequests(site, 10 * MINUTE)).toBeLessThan(11 * CHECKS_PER_MINUTE)
    expect(site.server.openConnections).toBe(1)
    expect(site.member.probes.read().held).toBe(1)
  })

  test('leaves at once, and returns at once from any number of restarts', async () => {
    const site = await start()
    for (let restart = 0; restart < 6; restart++) {
      site.server.kill()
      expect(timeUntil(site, false)).toBeLessThan(150)
      site.clock.pass(restart * 1_500)
      site.server.start()
      expect(timeUntil(site, true)).toBeLessThan(400)
      site.clock.pass(20_000)
    }
  })

  test('stays during a gap of 50 ms', async () => {
    const site = await start()
    for (let gap = 0; gap < 20; gap++) {
      site.server.kill()
      site.clock.pass(50)
      site.server.start()
      site.clock.pass(20_003)
    }
    expect(countFalls(site)).toBe(0)
  })

  test('is polled for only ten seconds, and flaps if it stays away for longer', async () => {
    const site = await start()
    const returns = [1, 2, 3].map(() => {
      site.server.kill()
      site.clock.pass(11_000)
      expect(countRequests(site, MINUTE)).toBeLessThan(1.5 * CHECKS_PER_MINUTE)
      site.server.start()
      while (site.member.probes.find(WEB, ONE.key)?.results[0]?.outcome !== 'passed')
        site.clock.pass(10)
      const returnMs = timeUntil(site, true)
      site.clock.pass(20_000)
      return returnMs
    })
    expect(returns.map((ms) => ms > 3_000)).toEqual([false, false, true])
  })

  test('has not flapped because of earlier restarts', async () => {
    const site = await start()
    for (const gapMs of [1_000, 1_000, 1_000, 15_000]) {
      site.clock.pass(20_000)
      site.server.kill()
      site.clock.pass(gapMs)
      site.server.start()
    }
    while (site.member.probes.find(WEB, ONE.key)?.results[0]?.outcome !== 'passed')
      site.clock.pass(10)
    expect(timeUntil(site, true)).toBeLessThan(1_200)
  })

  test('has only one for several services, which all learn of its end', async () => {
    const site = await start()
    const others = [ref('shop'), ref('cart')]
    for (const service of others) await addService(site, service)
    site.clock.pass(30_000)
    expect(site.server.openConnections).toBe(1)
    site.server.kill()
    site.clock.pass(150)
    expect([WEB, ...others].map((service) => timeUntil(site, false, service))).toEqual([0, 0, 0])
  })

  test('keeps one for another service when the first service is gone', async () => {
    const site = await start()
    await addService(site, ref('shop'))
    await site.member.naming.deregister(toWrite(WEB), ONE.key)
    site.clock.pass(10_000)
    site.server.kill()
    expect(timeUntil(site, false, ref('shop'))).toBeLessThan(150)
  })
})

describe('a server that cannot', () => {
  test.each([1, 2, 3])(
    'is blocked for 250 ms, five times in 80 minutes (%i workers)',
    async (workers) => {
      const site = await start({ workers })
      site.clock.pass(80 * MINUTE)
      expect(site.server.blockedMs).toBeCloseTo(5 * 250, -2)
      expect(site.server.openConnections).toBe(0)
      expect(countFalls(site)).toBe(0)
    },
  )

  test('is released by the next check if it has lost its other workers', async () => {
    const site = await start()
    site.server.traits.workers = 1
    site.clock.pass(7_500)
    expect(site.server.openConnections).toBe(0)
    const results = site.member.probes.find(WEB, ONE.key)?.results
    expect(results?.filter(({ outcome }) => outcome !== 'passed')).toEqual([])
  })

  test('needs a new proof after it has replaced one that could', async () => {
    const site = await start()
    site.server.kill()
    site.clock.pass(1_000)
    site.server.traits.workers = 1
    site.server.start()
    site.clock.pass(MINUTE)
    expect(site.server.blockedMs).toBeLessThan(600)
  })
})

test.each<[title: string, Partial<ServerTraits>, factor: number]>([
  ['declines keep-alive', { keepsAlive: false }, 1.1],
  ['closes without saying so', { idleMs: 0 }, 1.1],
  ['has an idle timeout of 1 s', { idleMs: 1_000 }, 1.15],
  ['has an idle timeout of 2 s', { idleMs: 2_000 }, 2.3],
  ['has an idle timeout of 5 s', { idleMs: 5_000 }, 1.2],
])('a server that %s stays healthy, and gets few further checks', async (_, traits, factor) => {
  const site = await start(traits)
  expect(countRequests(site, 30 * MINUTE)).toBeLessThan(30 * CHECKS_PER_MINUTE * factor)
  expect(countFalls(site)).toBe(0)
})

test('an idle timeout does not hasten the verdict on errors', async () => {
  const site = await start({ idleMs: 2_000 })
  site.server.traits.response = { outcome: 'failed', error: 'status_503' }
  expect(timeUntil(site, false)).toBeGreaterThanOrEqual(2_400)
  expect(countRequests(site, 5_000)).toBeLessThan(4)
})

test.each<[title: string, withinMs: number, act: (site: Site) => unknown]>([
  [
    'the instance is removed',
    1_000,
    ({ member }) => member.naming.deregister(toWrite(WEB), ONE.key),
  ],
  ['the check is turned off', 1_000, (site) => setCheck(site, { type: 'none' })],
  ['the check gets an interval', 1_000, (site) => setCheck(site, { ...HTTP, interval: '30s' })],
  [
    'the check gets Connection: close',
    1_000,
    (site) => setCheck(site, { ...HTTP, headers: { Connection: 'close' } }),
  ],
  [
    'a check fails',
    7_200,
    ({ server }) => (server.traits.response = { outcome: 'failed', error: 'status_503' }),
  ],
  ['Cairn stops', 0, ({ member }) => member.probes[Symbol.dispose]()],
  [
    'all checks are turned off',
    1_000,
    ({ member }) => member.switches.set(ADMIN, { entry: 'check', value: 'false' }),
  ],
])('the connection ends when %s', async (_, withinMs, act) => {
  const site = await start()
  expect(site.server.openConnections).toBe(1)
  await act(site)
  site.clock.pass(withinMs)
  expect(site.server.openConnections).toBe(0)
  site.clock.pass(MINUTE)
  expect([site.server.openConnections, site.member.probes.read().held]).toEqual([0, 0])
})

test('connections, including those of proofs, stay within their limit', async () => {
  const site = await start({}, 20)
  for (let i = 2; i <= 100; i++)
    await site.member.naming.register(toWrite(WEB), instance(i, { kind: 'persistent' }))
  site.clock.pass(MINUTE)
  // The last three places are too few for a proof.
  expect(site.server.openConnections).toBe(17)
  expect(countRequests(site, MINUTE)).toBeGreaterThan(90 * CHECKS_PER_MINUTE)
  expect(countFalls(site)).toBe(0)
})
