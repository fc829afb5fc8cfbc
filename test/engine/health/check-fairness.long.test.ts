import { describe, expect, test, vi } from 'vitest'
import { createMetrics } from '../../../src/adapters/telemetry/metrics.ts'
import { PASSED } from '../../../src/core/health/check.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import type { ServiceRef } from '../../../src/core/registry/state.ts'
import { someSources } from '../../adapters/telemetry/sources.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { HEALTHY_TARGET, LOST, type ProbeBehavior } from '../../sim/prober.ts'
import { build, find, HEALTH, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'

/** The default limits, scaled down 20 times like the numbers of instances. */
const LIMITS = { ...HEALTH.checks, concurrentMax: 100, perSecondMax: 200 }
const ONE = instance(1, { kind: 'persistent' })
const BY_ROLE = { metadata: new Map([['dns.route', 'role=primary']]) }

interface Load {
  readonly services: number
  readonly size: number
  readonly check: { readonly type: string; readonly timeout?: string; readonly interval?: string }
  readonly behavior?: ProbeBehavior
}

const LONG_TIMEOUTS: Load = { services: 8, size: 25, check: { type: 'http', timeout: '30s' } }
const LOADS: Readonly<Record<string, Load>> = {
  'default timeouts': { services: 8, size: 25, check: { type: 'http' } },
  'long timeouts': LONG_TIMEOUTS,
  'long timeouts in many services': { ...LONG_TIMEOUTS, services: 200, size: 1 },
  'role checks': { services: 50, size: 3, check: { type: 'redis' } },
  'role checks with long timeouts': {
    services: 35,
    size: 3,
    check: { type: 'redis', timeout: '10s' },
  },
  'checks beyond the rate limit': {
    services: 8,
    size: 100,
    check: { type: 'tcp', interval: '1s' },
    behavior: HEALTHY_TARGET,
  },
}

function setBehavior({ prober }: EngineFixture, { ip, port }: Instance, to: ProbeBehavior): void {
  prober.targets.set(`${ip}:${port}`, to)
}

/** Sets a service's check. A `redis` check comes with a role route. */
async function addService(built: EngineFixture, of: ServiceRef, check: Load['check']) {
  const { naming } = built.member
  const input = parseCheck(check)
  await naming.services.setCheck(toWrite(of), { cluster: undefined, input, isDryRun: false })
  if (check.type === 'redis') await naming.services.updateService(toWrite(of), BY_ROLE)
}

/** Adds the load to the namespace `a`, and returns its instances. */
async function addLoad(built: EngineFixture, load: Load): Promise<readonly Instance[]> {
  const added: Instance[] = []
  for (let s = 0; s < load.services; s++) {
    const service = ref(`s${s}`, '', 'a')
    await addService(built, service, load.check)
    for (let i = 0; i < load.size; i++) {
      const one = instance(10 + added.length, { kind: 'persistent' })
      added.push(one)
      setBehavior(built, one, load.behavior ?? LOST)
      await built.member.naming.register(toWrite(service), one)
    }
  }
  return added
}

/** Returns the virtual time that `ONE` takes to become unhealthy when it stops responding. */
async function detectionMs(built: EngineFixture, of: ServiceRef, type: string): Promise<number> {
  const { clock, member } = built
  await addService(built, of, { type, interval: '1s', timeout: '500ms' })
  setBehavior(built, ONE, { afterMs: 1, finding: { ...PASSED, role: 'replica' } })
  await member.naming.register(toWrite(of), ONE)
  clock.pass(3_000)
  expect(member.probes.find(of, ONE.key)?.results.length).toBeGreaterThanOrEqual(2)
  setBehavior(built, ONE, LOST)
  const start = clock.now()
  while (find(member, of, ONE)?.healthy === true && clock.now() < start + 60_000) clock.pass(50)
  return clock.now() - start
}

/** Three intervals, the timeout of the last check, and the precision of the timers. */
const USUAL_MS = 3_700

describe.each(['http', 'redis'])('a failed instance with a %s check', (type) => {
  test.each(Object.entries(LOADS))('is not delayed by %s in another namespace', async (_, load) => {
    const built = await build({ checks: LIMITS })
    await addLoad(built, load)
    built.clock.pass(8_000)
    const web = ref('web', '', 'b')
    expect(await detectionMs(built, web, type)).toBeLessThanOrEqual(USUAL_MS)
    expect(built.member.probes.lateness.isLate(web)).toBe(false)
  })

  const lasting = Object.entries(LOADS).filter(([, { check }]) => check.timeout !== '10s')
  test.each(lasting)('is not delayed by lasting %s beside it', async (_, load) => {
    const built = await build({ checks: LIMITS })
    await addLoad(built, load)
    // Hanging checks get their own lane once their instances are unhealthy.
    built.clock.pass(load.check.timeout === undefined ? 30_000 : 330_000)
    expect(await detectionMs(built, ref('web', '', 'a'), type)).toBeLessThanOrEqual(USUAL_MS)
  })
})

test('every hanging instance still gets its turn', async () => {
  const built = await build({ checks: LIMITS })
  const { length } = await addLoad(built, LONG_TIMEOUTS)
  built.clock.pass(400_000)
  built.prober.checked.length = 0
  built.clock.pass(200_000)
  expect(new Set(built.prober.checked.map(({ what }) => what)).size).toBe(length)
})

/** Returns a function that reads everything that the member has reported about late checks. */
function observe({ member, telemetry }: EngineFixture) {
  const { lateness } = member.probes
  const logged = vi.spyOn(telemetry, 'event').mock.calls
  const changes: boolean[] = []
  lateness.onChange((service) => changes.push(lateness.isLate(service)))
  return () => ({
    changes,
    counts: Object.fromEntries(member.probes.read().lateServices),
    log: logged.map(([, name]) => name).filter((name) => name.startsWith('checks_late')),
  })
}

describe('late checks', () => {
  test.each(['recover', 'are deregistered'])('are reported until the instances %s', async (end) => {
    const built = await build({ checks: LIMITS })
    const read = observe(built)
    const hanging = await addLoad(built, { ...LONG_TIMEOUTS, services: 1, size: 200 })
    built.clock.pass(300_000)
    expect(read()).toEqual({ changes: [true], counts: { a: 1 }, log: ['checks_late'] })
    const { body } = await createMetrics(await someSources({ engine: () => built.member })).render()
    expect(body).toContain('cairn_check_late_services{namespace="a"} 1')
    for (const one of hanging) {
      if (end === 'recover') setBehavior(built, one, HEALTHY_TARGET)
      else await built.member.naming.deregister(toWrite(ref('s0', '', 'a')), one.key)
    }
    built.clock.pass(65_000)
    const log = ['checks_late', 'checks_late_ended']
    expect(read()).toEqual({ changes: [true, false], counts: {}, log })
  })

  test('do not include a check that waits only for its own previous run', async () => {
    const built = await build({ checks: LIMITS })
    const read = observe(built)
    await addLoad(built, { services: 1, size: 3, check: { type: 'redis', timeout: '30s' } })
    built.clock.pass(100_000)
    expect(read()).toEqual({ changes: [], counts: {}, log: [] })
  })

  test.each([
    ['busy', [true]],
    ['too_many_on_host', [true]],
    ['network_not_allowed', []],
  ])('after three results in a row with the error %s: %j', async (error, changes) => {
    const built = await build({ checks: LIMITS })
    const read = observe(built)
    const behavior: ProbeBehavior = { afterMs: 1, finding: { outcome: 'untried', error } }
    await addLoad(built, { services: 1, size: 1, check: { type: 'redis' }, behavior })
    built.clock.pass(1_900)
    expect(read().changes).toEqual([])
    built.clock.pass(1_000)
    expect(read().changes).toEqual(changes)
  })
})
