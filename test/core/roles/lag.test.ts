import { expect, test } from 'vitest'
import type { LogPosition } from '../../../src/core/health/check.ts'
import {
  advancePrimary,
  judgeReplica,
  type PrimaryProgress,
  type ReplicaState,
} from '../../../src/core/roles/lag.ts'

const MAX_LAG_MS = 5_000

/** Returns the progress of a primary that was checked once a second, starting at 0. */
function progressOf(...positions: readonly (number | LogPosition)[]): PrimaryProgress | undefined {
  return positions.reduce<PrimaryProgress | undefined>((before, value, second) => {
    const position = typeof value === 'number' ? { log: value } : value
    return advancePrimary(before, { position, startedAt: second * 1_000, now: second * 1_000 })
  }, undefined)
}

function at(second: number) {
  return { startedAt: second * 1_000, now: second * 1_000 }
}

type Verdict = ReplicaState['verdict']

test.each<[string, Verdict, PrimaryProgress | undefined, number, number, Verdict]>([
  ['equals an idle primary', 'current', progressOf(7, 7), 7, 9_999, 'current'],
  ['is ahead of the last sample', 'replica_lagging', progressOf(7), 9, 9, 'current'],
  ['is behind for max_lag', 'current', progressOf(7, 7, 8), 7, 7, 'current'],
  ['is behind for longer', 'current', progressOf(7, 7, 8), 7, 8, 'replica_lagging'],
  ['follows a busy primary', 'current', progressOf(1, 2, 3, 4, 5, 6, 7, 8), 6, 8, 'current'],
  ['is within max_lag again', 'replica_lagging', progressOf(1, 2, 3), 2, 3, 'current'],
  ['lagged before the first sample', 'replica_lagging', progressOf(7), 1, 1, 'replica_lagging'],
  ['has reconnected far behind', 'replica_disconnected', progressOf(7), 1, 1, 'replica_lagging'],
  ['is new, and behind the first sample', undefined, progressOf(7), 1, 1, 'replica_lagging'],
  ['is new, and has reached the first sample', undefined, progressOf(7, 8), 7, 1, 'current'],
  ['was current before Cairn restarted', 'current', progressOf(7), 1, 1, 'current'],
  ['is new, without a primary', undefined, undefined, 1, 1, undefined],
  ['follows a primary that lost data', 'current', progressOf(7, 8, 1), 1, 99, 'current'],
  ['lacks a stream', 'current', progressOf({ log: 1, other: 1 }), 9, 9, 'replica_lagging'],
  ['was current, without a primary', 'current', undefined, 0, 99, 'current'],
  ['lagged, without a primary', 'replica_lagging', undefined, 99, 99, 'replica_lagging'],
])('a replica that %s', (...row) => {
  const [, verdict, primary, log, second, expected] = row
  const reading = { position: { log }, isConnected: true, ...at(second) }
  expect(judgeReplica({ verdict }, reading, primary, MAX_LAG_MS).verdict).toBe(expected)
})

test('a replica that was absent must reach the first sample of a new primary', () => {
  const reading = { position: { log: 1 }, isConnected: true, ...at(1) }
  const alone = judgeReplica(
    { verdict: 'current', wasAbsent: true },
    reading,
    undefined,
    MAX_LAG_MS,
  )
  expect(alone.verdict).toBe('current')
  expect(judgeReplica(alone, reading, progressOf(7), MAX_LAG_MS).verdict).toBe('replica_lagging')
})

test('a replica whose account may read nothing is current', () => {
  const after = judgeReplica({ verdict: 'replica_lagging' }, at(99), progressOf(1, 2), MAX_LAG_MS)
  expect(after.verdict).toBe('current')
})

function lost(before: ReplicaState, second: number, primary?: PrimaryProgress): ReplicaState {
  return judgeReplica(before, { isConnected: false, ...at(second) }, primary, MAX_LAG_MS)
}

test('a lost connection counts only once a later check has found the primary', () => {
  const first = lost({ verdict: 'current' }, 1, progressOf(7, 7))
  expect(lost(first, 2, progressOf(7, 7)).verdict).toBe('current')
  expect(lost(first, 99).verdict).toBe('current')
  expect(lost(first, 2, progressOf(7, 7, 7)).verdict).toBe('replica_disconnected')
  expect(lost({ verdict: undefined }, 1).verdict).toBe('replica_disconnected')
})

test('few samples measure every lag of a busy primary closely, and never too high', () => {
  const seconds = 10_000
  const primary = progressOf(...Array.from({ length: seconds + 1 }, (_, second) => second))
  expect(primary?.samples.length).toBeLessThanOrEqual(128)
  for (const lag of [3, 30, 300, 3_500]) {
    const reading = { position: { log: seconds - lag - 1 }, ...at(seconds) }
    const verdicts = [0.85, 1].map((share) => {
      return judgeReplica({ verdict: 'current' }, reading, primary, lag * share * 1_000).verdict
    })
    expect(verdicts).toEqual(['replica_lagging', 'current'])
  }
})
