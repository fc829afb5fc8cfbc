import { describe, expect, test } from 'vitest'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import { FULL_HEARING, GAPS_MAX, heardMs, withGap } from '../../../src/core/health/hearing.ts'
import { CLOSED_TIMES, DISCONNECTED_TIMES as GRPC } from '../../../src/core/health/lease.ts'
import {
  judgeLease,
  plainSituation,
  type Evidence,
  type Situation,
} from '../../../src/core/health/lease-verdict.ts'
import { ReconnectWave } from '../../../src/core/health/reconnect-wave.ts'
import type { LeaseTimes } from '../../../src/core/registry/instance.ts'
import { times } from './build.ts'

const HTTP = times(5_000, 15_000, 30_000)
const A = parseMemberName('a')
const B = parseMemberName('b')
const BOUND: Evidence = { kind: 'heartbeat', at: 0, reader: A }
const ROAMING: Evidence = { ...BOUND, isRoaming: true }
const ENDED: Evidence = { kind: 'connection', at: 0 }

function standalone(now: number): Situation {
  const { cluster: _, ...situation } = plainSituation(now)
  return situation
}

/** The sign of life was at 0 s, and it is now 100 s. Member `a` has read it. */
function cluster({ a = {}, b = {}, hungAt = -Infinity, splitAt = -Infinity, ...rest } = {}) {
  const heartbeats = new Map([
    [A, { ...FULL_HEARING, ...a }],
    [B, { ...FULL_HEARING, ...b }],
  ])
  return { ...plainSituation(100_000), heartbeats, cluster: { hungAt, splitAt }, ...rest }
}

test.each([
  [15_000, HTTP, 'alive'],
  [15_001, HTTP, 'silent'],
  [30_000, HTTP, 'silent'],
  [30_001, HTTP, 'expired'],
  [1e12, HTTP, 'expired'],
  [10_000, times(5_000, 15_000, 10_000), 'alive'],
  [10_001, times(5_000, 15_000, 10_000), 'expired'],
])('after %d ms of silence with the timeouts %j, an instance is %s', (now, timeouts, state) => {
  expect(judgeLease(BOUND, timeouts, standalone(now)).state).toBe(state)
})

const STALLED = { gaps: [{ from: 10_000, to: 18_000 }] }
const OVERLOADED = { since: 100_000 }
const DEAD = { reportedAt: 90_000 }

test.each<[string, number, string, Evidence, LeaseTimes, object, boolean?]>([
  ['no excuse', 30, 'no_heartbeat', BOUND, HTTP, {}],
  ['another owner', 45, 'waits_for_owner', BOUND, HTTP, {}, true],
  ['a short timeout', 33, 'report_delay', BOUND, times(5_000, 10_000, 30_000), {}],
  ['a start', 40, 'count_restarted', BOUND, HTTP, { countsFrom: 10_000 }],
  ['a split', 50, 'count_restarted', BOUND, HTTP, { splitAt: 20_000 }],
  ['a lasting split', 130, 'servers_cut', BOUND, HTTP, { splitAt: 100_000 }],
  ['a split and another owner', 50, 'count_restarted', BOUND, HTTP, { splitAt: 20_000 }, true],
  ['a short split and another owner', 45, 'waits_for_owner', BOUND, HTTP, { splitAt: 9_000 }, true],
  ["the reader's short lag", 32, 'no_heartbeat', BOUND, HTTP, { a: { lagMs: 2_000 } }],
  ["the reader's stall", 38, 'overloaded', BOUND, HTTP, { a: STALLED }],
  ["the reader's overload", 130, 'overloaded', BOUND, HTTP, { a: OVERLOADED }],
  ["another member's overload", 30, 'no_heartbeat', BOUND, HTTP, { b: OVERLOADED }],
  [
    'a dead reader, whose lag ends',
    35,
    'overloaded',
    BOUND,
    HTTP,
    { a: { ...DEAD, lagMs: 2_000 } },
  ],
  ['a dead reader and an overload', 130, 'overloaded', BOUND, HTTP, { a: DEAD, b: OVERLOADED }],
  ['a roaming client and a stall', 38, 'overloaded', ROAMING, HTTP, { b: STALLED }],
  ['a roaming client and an overload', 85, 'overloaded', ROAMING, HTTP, { b: OVERLOADED }],
  ['a roaming client and a past hang', 50, 'overloaded', ROAMING, HTTP, { hungAt: 20_000 }],
  ['a roaming client and a hang', 85, 'overloaded', ROAMING, HTTP, { hungAt: 100_000 }],
  ['a bound client and a hang', 30, 'no_heartbeat', BOUND, HTTP, { hungAt: 100_000 }],
  ['a closed connection', 30, 'connection_ended', ENDED, CLOSED_TIMES, {}],
  ['a connection and a start', 70, 'count_restarted', ENDED, GRPC, { countsFrom: 10_000 }],
  ['a connection and a split', 60, 'connection_ended', ENDED, GRPC, { splitAt: 20_000 }],
])('with %s, an instance expires at %i s', (...row) => {
  const [, at, rule, evidence, timeouts, facts, waits] = row
  const verdict = judgeLease(evidence, timeouts, cluster(facts), waits)
  expect(verdict).toMatchObject({ rule, expiresAt: at * 1_000 })
})

test('a slow server excuses only the gRPC clients that must return to it', () => {
  const situation = cluster({ reconnects: { ...FULL_HEARING, ...OVERLOADED } } as object)
  expect(judgeLease(ENDED, GRPC, situation).state).toBe('expired')
  const verdict = judgeLease({ ...ENDED, returnsHere: true }, GRPC, situation)
  expect(verdict).toMatchObject({ state: 'alive', rule: 'overloaded' })
})

const STEADY = Array.from({ length: 11 }, (_, n) => 30 * n)

test.each([
  ['without a wave, all idle time counts', [], 70, 70, 'client_moving'],
  ['a wave holds the timeout of an instance', [30, 60], 70, 25, 'reconnect_wave'],
  ['the timeout runs out 45 s after the last return', [30, 60], 105, 60, 'reconnect_wave'],
  ['a wave holds an instance for five minutes at most', STEADY, 300, 60, 'reconnect_wave'],
  ['a wave does not prolong an instance that was already overdue', [61], 70, 70, 'client_moving'],
  [
    'a second wave does not prolong one that outlasted the first',
    [10, 65],
    70,
    70,
    'client_moving',
  ],
])('%s', (_, returns, now, seconds, rule) => {
  const wave = new ReconnectWave()
  for (const at of returns) wave.recordReturn(1_000 * at)
  const verdict = judgeLease({ ...ENDED, move: { wave } }, GRPC, plainSituation(1_000 * now))
  expect(verdict).toMatchObject({ silentMs: 1_000 * seconds, rule })
})

describe('a hearing', () => {
  test('counts overlapping gaps once', () => {
    const stalled = withGap(FULL_HEARING, { from: 1_500, to: 4_000 })
    expect(heardMs(withGap(stalled, { from: 1_000, to: 5_000 }), 0, 10_000)).toBe(6_000)
  })

  test('keeps the total of more gaps than it can hold', () => {
    let hearing = FULL_HEARING
    for (let i = 0; i < 100; i++) hearing = withGap(hearing, { from: 10 * i + 5, to: 10 * i + 8 })
    expect(hearing.gaps).toHaveLength(GAPS_MAX)
    expect([heardMs(hearing, 0, 1_000), heardMs(hearing, 900, 1_000)]).toEqual([700, 70])
  })
})
