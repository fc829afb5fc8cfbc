import { expect, test, vi } from 'vitest'
import { connectionId } from '../../../src/core/registry/ids.ts'
import { GuardedClock } from '../../../src/engine/time/guarded-clock.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'
import { build, find } from '../build.ts'
import { AUTHOR, publicationOf, refOf, toWrite as toWriteConfig } from '../configs.ts'
import { toWrite } from '../grants.ts'

const HOUR = 3_600_000
const DAY = 24 * HOUR
const ORDERS = ref('orders')

function setUp() {
  const clock = new SimClock()
  const onJump = vi.fn()
  const expiryClock = new GuardedClock(clock, { time: clock.wall(), unconfirmedMs: 0 }, onJump)
  return { clock, expiryClock, onJump }
}

test.each([HOUR, DAY, -400 * DAY])('follows a step of %i ms at once', (step) => {
  const { clock, expiryClock, onJump } = setUp()
  clock.stepWall(step)
  expect(expiryClock.now()).toBe(clock.wall())
  expect(onJump).not.toHaveBeenCalled()
})

test('trusts a large jump after a day of running time, summed over restarts', () => {
  const { clock, expiryClock, onJump } = setUp()
  const start = clock.wall()
  clock.stepWall(400 * DAY)
  expect(expiryClock.now()).toBe(start)
  clock.pass(23 * HOUR)
  expect(expiryClock.now()).toBe(start + 23 * HOUR)
  expect(onJump.mock.calls).toEqual([[400 * DAY]])
  const restarted = new GuardedClock(clock, expiryClock.update(), onJump)
  expect(restarted.now()).toBe(start + 23 * HOUR)
  clock.pass(HOUR)
  expect(restarted.now()).toBe(clock.wall())
})

test('old config versions survive a jump, and expire when the clock is confirmed', async () => {
  const { clock, expiryClock } = setUp()
  const { member } = await build({ clock, expiryClock })
  for (const text of ['1', '2', '3']) {
    await member.configs.publish(toWriteConfig(refOf('a')), publicationOf(text), AUTHOR)
  }
  clock.stepWall(400 * DAY)
  await member.history.trim()
  expect(member.history.count().versions).toBe(3)
  clock.pass(DAY)
  await member.history.trim()
  expect(member.history.count().versions).toBe(0)
})

test('overrides last for their duration whether they are set before or after a jump', async () => {
  const { clock, expiryClock } = setUp()
  const { member } = await build({ clock, expiryClock })
  const early = instance(1)
  const late = instance(2)
  const register = (): void =>
    void member.connections.register(toWrite(ORDERS), connectionId('c'), [early, late])
  const disable = (key: typeof early.key, forMs: number): Promise<unknown> =>
    member.overrides.set(toWrite(ORDERS), [key], {
      makePatch: () => ({ enabled: false }),
      isForAddress: true,
      forMs,
    })
  const enabled = (): unknown[] => [early, late].map((spec) => find(member, ORDERS, spec)?.enabled)
  register()
  await disable(early.key, 600_000)
  clock.stepWall(400 * DAY)
  await disable(late.key, 120_000)
  clock.pass(119_000)
  expect(enabled()).toEqual([false, false])
  clock.pass(1_000)
  expect(enabled()).toEqual([false, true])
  await member.connections.register(toWrite(ORDERS), connectionId('c'), [late])
  expect(enabled()).toEqual([undefined, true])
  register()
  expect(enabled()).toEqual([false, true])
  clock.pass(480_000)
  expect(enabled()).toEqual([true, true])
})
