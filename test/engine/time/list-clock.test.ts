import { expect, test } from 'vitest'
import { ListClock } from '../../../src/engine/time/list-clock.ts'
import { SimClock } from '../../sim/clock.ts'

const HOUR_MS = 3_600_000

test('after the clock is set back, timestamps keep rising until they meet it again', () => {
  const clock = new SimClock()
  const events: unknown[] = []
  const event = (...details: readonly unknown[]) => void events.push(details)
  const lists = new ListClock({ clock, telemetry: { event, count: () => {} } })
  const before = lists.now()
  clock.stepWall(-HOUR_MS)
  expect(lists.now()).toBe(before)
  clock.pass(20)
  expect(lists.now()).toBeGreaterThan(before)
  clock.pass(1.12 * HOUR_MS)
  expect(lists.now()).toBe(clock.wall())
  expect(events).toEqual([['warn', 'clock_set_back', { seconds: 3_600 }]])
})
