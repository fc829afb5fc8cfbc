import { expect, test } from 'vitest'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import type { CheckEvent } from '../../../src/engine/health/check-results.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { HEALTHY_TARGET, LOST, REFUSED } from '../../sim/prober.ts'
import { build, find, HEALTH, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'

const DB = ref('db')
const ONE = instance(1, { kind: 'persistent' })
const AT = `${ONE.ip}:${ONE.port}`
const BY_ROLE = { metadata: new Map([['dns.route', 'role=primary']]) }

async function setCheck({ member }: EngineFixture, check: object, service = DB): Promise<void> {
  const request = { cluster: undefined, input: parseCheck(check), isDryRun: false }
  await member.naming.services.setCheck(toWrite(service), request)
}

async function withCheck(check: object, given?: EngineFixture): Promise<EngineFixture> {
  const built = given ?? (await build())
  await setCheck(built, check)
  await built.member.naming.register(toWrite(DB), ONE)
  return built
}

/** Returns how many checks of the instance start during the next `ms`. */
function countDuring({ clock, prober }: EngineFixture, ms: number): number {
  prober.checked.length = 0
  clock.pass(ms)
  return prober.checked.filter(({ what }) => what === AT).length
}

test('a long interval applies after three initial checks, and a change applies at once', async () => {
  const built = await withCheck({ type: 'tcp', interval: '1m' })
  expect(countDuring(built, 22_000)).toBe(3)
  expect(countDuring(built, 600_000)).toBe(10)
  await setCheck(built, { type: 'tcp', interval: '1h' })
  expect(countDuring(built, 1_050)).toBe(1)
})

test('rise, fall and timeout decide when health changes', async () => {
  const built = await withCheck({ type: 'tcp', interval: '5s', timeout: '2s', rise: 4, fall: 2 })
  const checksUntil = (isHealthy: boolean): number => {
    let count = 0
    while (find(built.member, DB, ONE)?.healthy !== isHealthy && count < 10) {
      count += countDuring(built, 50)
    }
    return count
  }
  built.prober.targets.set(AT, { ...HEALTHY_TARGET, afterMs: 2_200 })
  expect(checksUntil(false)).toBe(2)
  built.prober.targets.set(AT, { ...HEALTHY_TARGET, afterMs: 1_800 })
  expect(checksUntil(true)).toBe(4)
})

test('a role route makes checks run every second and recover after one result', async () => {
  const built = await withCheck({ type: 'postgres' })
  const events: CheckEvent[] = []
  built.member.probes.onResult((event) => events.push(event))
  built.prober.targets.set(AT, REFUSED)
  await built.member.naming.services.updateService(toWrite(DB), BY_ROLE)
  expect(countDuring(built, 59_500)).toBe(60)
  expect(events.map(({ startedAt }) => startedAt)).toEqual(built.prober.checked.map(({ at }) => at))
  built.prober.targets.set(AT, HEALTHY_TARGET)
  expect(find(built.member, DB, ONE)?.healthy).toBe(false)
  built.clock.pass(1_000)
  expect(find(built.member, DB, ONE)?.healthy).toBe(true)
})

test.each([{ perSecondMax: 10 }, { concurrentMax: 4 }])(
  'role checks keep their interval while other checks exhaust %j',
  async (limit) => {
    const built = await build({ checks: { ...HEALTH.checks, ...limit } })
    const web = ref('web')
    await setCheck(built, { type: 'tcp', interval: '1s', timeout: '30s' }, web)
    for (let i = 2; i < 100; i++) {
      const other = instance(i, { kind: 'persistent' })
      built.prober.targets.set(`${other.ip}:${other.port}`, LOST)
      await built.member.naming.register(toWrite(web), other)
    }
    await withCheck({ type: 'postgres' }, built)
    await built.member.naming.services.updateService(toWrite(DB), BY_ROLE)
    expect(countDuring(built, 59_500)).toBe(60)
    expect(built.prober.checked.length).toBeGreaterThan(60)
  },
)
