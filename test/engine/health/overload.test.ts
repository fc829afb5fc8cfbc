import { expect, test } from 'vitest'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { HEALTHY_TARGET, type ProbeBehavior } from '../../sim/prober.ts'
import { build, find, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'

const WEB = ref('web')
const INSTANCES = [1, 2, 3].map((n) => instance(n, { kind: 'persistent' }))
const ADDRESSES = INSTANCES.map(({ ip, port }) => `${ip}:${port}`)
const SLOW: ProbeBehavior = { afterMs: 'never', finding: { outcome: 'failed', error: 'no_answer' } }
const WELL = HEALTHY_TARGET

async function start(): Promise<EngineFixture> {
  const built = await build()
  const { naming } = built.member
  const input = parseCheck({ type: 'http' })
  await naming.services.setCheck(toWrite(WEB), { cluster: undefined, input, isDryRun: false })
  for (const each of INSTANCES) await naming.register(toWrite(WEB), each)
  play(built, [WELL, WELL, WELL], 20_000)
  return built
}

/** Gives each instance a behaviour for some time, and returns their health. */
function play(built: EngineFixture, found: readonly ProbeBehavior[], ms: number): unknown[] {
  for (const [i, each] of found.entries()) built.prober.targets.set(ADDRESSES[i] ?? '', each)
  built.clock.pass(ms)
  return INSTANCES.map((each) => find(built.member, WEB, each)?.healthy)
}

test('busy instances stay for a minute, during which the status names them', async () => {
  const built = await start()
  const listBusy = async () => (await built.member.serviceFacts.read()).busy
  expect(play(built, [SLOW, SLOW, WELL], 12_000)).toEqual([false, false, true])
  expect(play(built, [WELL, WELL, WELL], 10_000)).toEqual([true, true, true])
  expect(await listBusy()).toEqual([])

  expect(play(built, [SLOW, SLOW, WELL], 40_000)).toEqual([true, true, true])
  const [listed] = await listBusy()
  expect(listed?.addresses.toSorted()).toEqual(ADDRESSES.slice(0, 2))

  expect(play(built, [SLOW, SLOW, WELL], 32_000)).toEqual([false, false, true])
  expect(await listBusy()).toEqual([])
})

test('an instance that keeps pausing beside idle ones leaves and returns quickly each time', async () => {
  const built = await start()
  for (let pause = 0; pause < 20; pause++) {
    expect(play(built, [SLOW, WELL, WELL], 11_500)).toEqual([false, true, true])
    expect(play(built, [WELL, WELL, WELL], 8_500)).toEqual([true, true, true])
  }
})
