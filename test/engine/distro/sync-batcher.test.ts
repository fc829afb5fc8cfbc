import { expect, test } from 'vitest'
import { SyncBatcher } from '../../../src/engine/distro/sync-batcher.ts'
import { SimClock } from '../../sim/clock.ts'

test('a burst is sent every 10 ms, and sustained changes every 40 ms until they pause', () => {
  const clock = new SimClock()
  let sent: number[] = []
  using batcher = new SyncBatcher(clock, () => sent.push(clock.now()))
  /** Makes a change every millisecond, and returns the distinct gaps between the batches. */
  const gapsDuring = (ms: number) => {
    sent = []
    for (let i = 0; i < ms; i++) {
      batcher.schedule()
      batcher.sendIfDue()
      clock.pass(1)
    }
    return [...new Set(sent.slice(1).map((at, i) => at - (sent[i] ?? 0)))]
  }

  expect(gapsDuring(200)).toEqual([10])
  expect(Math.max(...gapsDuring(300))).toBe(40)
  expect(gapsDuring(5_000)).toEqual([40])

  clock.pass(1_100)
  const resumedAt = clock.now()
  expect(gapsDuring(200)).toEqual([10])
  expect(sent[0]).toBe(resumedAt)
})
