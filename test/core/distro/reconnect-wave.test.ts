import { expect, test } from 'vitest'
import { ReconnectWave } from '../../../src/core/distro/reconnect-wave.ts'

/** Returns the seconds that count toward the timeout of 60 s. All times are in seconds. */
function countedSeconds(lostAt: number, returns: readonly number[], now: number): number {
  const wave = new ReconnectWave()
  for (const at of returns) wave.recordReturn(1_000 * at)
  return wave.countedMs(1_000 * (now - lostAt), 1_000 * now) / 1_000
}

const STEADY = Array.from({ length: 11 }, (_, n) => 30 * n)

test.each([
  ['without a wave, all idle time counts', [], 70, 70],
  ['a wave holds the timeout of an instance', [30, 60], 70, 25],
  ['the timeout runs out 45 s after the last client has returned', [30, 60], 105, 60],
  ['a wave holds an instance for five minutes at most', STEADY, 300, 60],
  ['a wave does not prolong an instance that was already overdue', [61], 70, 70],
  ['a second wave does not prolong an instance that outlasted the first', [10, 65], 70, 70],
])('%s', (_, returns, now, expected) => {
  expect(countedSeconds(0, returns, now)).toBe(expected)
})
