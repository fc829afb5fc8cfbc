import { expect, test } from 'vitest'
import { confirmationDelay } from '../../../src/core/health/confirmation.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { HEALTHY_TARGET, LOST, REFUSED, type ProbeBehavior } from '../../sim/prober.ts'
import { build, find, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'

const WEB = ref('web')
const ONE = instance(1, { kind: 'persistent' })
const AT = `${ONE.ip}:${ONE.port}`

async function start(check: object): Promise<EngineFixture> {
  const built = await build()
  const { naming } = built.member
  const input = parseCheck(check)
  await naming.services.setCheck(toWrite(WEB), { cluster: undefined, input, isDryRun: false })
  await naming.register(toWrite(WEB), ONE)
  play(built, HEALTHY_TARGET, 30_000)
  return built
}

/** Gives the instance a behaviour for some time. Returns how often its health has changed. */
function play({ clock, prober, member }: EngineFixture, found: ProbeBehavior, ms: number): number {
  prober.targets.set(AT, found)
  let changes = 0
  for (let left = ms; left > 0; left -= 50) {
    const before = find(member, WEB, ONE)?.healthy
    clock.pass(50)
    if (find(member, WEB, ONE)?.healthy !== before) changes++
  }
  return changes
}

/** Returns the time from the first to the third check after a change of behaviour. */
function spanOf(built: EngineFixture, found: ProbeBehavior): number {
  built.prober.checked.length = 0
  expect(play(built, found, 30_000)).toBe(1)
  const [first, , third] = built.prober.checked
  return (third?.at ?? NaN) - (first?.at ?? NaN)
}

test.each([
  ['refusal', REFUSED, 500],
  ['timeout', LOST, 2_400],
])('a %s is confirmed at once, and so is the recovery', async (_, found, ms) => {
  const built = await start({ type: 'http' })
  expect(spanOf(built, found) - ms).toSatisfy((late: number) => late >= 0 && late <= 200)
  // A confirmed state costs no further checks.
  expect(built.prober.checked.length).toBeLessThan(12)
  expect(spanOf(built, HEALTHY_TARGET)).toBeLessThanOrEqual(1_100)
})

test.each([{ type: 'http', interval: '3s' }, { type: 'mysql' }, { type: 'redis' }])(
  'the check %j keeps its schedule',
  async (check) => {
    const built = await start(check)
    expect(spanOf(built, REFUSED)).toBeGreaterThanOrEqual(4_000)
    expect(spanOf(built, HEALTHY_TARGET)).toBeGreaterThanOrEqual(4_000)
  },
)

test('an instance that keeps crashing leaves quickly, and returns at the steady pace', async () => {
  const built = await start({ type: 'tcp' })
  let changes = 0
  for (let i = 0; i < 600; i++)
    changes += play(built, REFUSED, 3_000) + play(built, HEALTHY_TARGET, 3_000)
  // An hour has 600 crashes, which would be about 800 changes without that rule.
  expect(changes).toBeLessThan(200)
  play(built, HEALTHY_TARGET, 660_000)
  expect(spanOf(built, REFUSED)).toBeLessThan(700)
  expect(spanOf(built, HEALTHY_TARGET)).toBeLessThanOrEqual(1_100)
})

test('a server that is short of CPU time confirms a refusal, but no timeout', () => {
  const check = { checker: { type: 'TCP' }, ip: ONE.ip, port: ONE.port } as const
  const facts = { check, instance: ONE, falls: [], restart: undefined, isShortOfCpu: true, now: 0 }
  const delays = [REFUSED, LOST].map(({ finding }) => confirmationDelay(finding, facts))
  expect(delays).toEqual([250, undefined])
})

test('a timeout that ends before TCP repeats a packet is not confirmed', async () => {
  expect(spanOf(await start({ type: 'http', timeout: '500ms' }), LOST)).toBeGreaterThan(4_000)
})

test('an interval of a second keeps its schedule while the instance hangs', async () => {
  expect(spanOf(await start({ type: 'http', interval: '1s' }), LOST)).toBeLessThan(2_500)
})
