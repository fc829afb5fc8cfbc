import { expect, test } from 'vitest'
import { PASSED } from '../../../src/core/health/check.ts'
import { decideHealth } from '../../../src/core/roles/decide-health.ts'
import { updateCheckedRole } from '../../../src/core/roles/checked-role.ts'
import { instance } from '../registry/build.ts'

test('a database that a peer has seen recover is healthy at once, and its failures count anew', () => {
  const input = {
    instance: instance(1, { kind: 'persistent', healthy: false, down: 'checks' }),
    streak: { passed: 0, failed: 5 },
    thresholds: { rise: 3, fall: 3 },
    own: undefined,
    verdict: updateCheckedRole(undefined, PASSED, {
      startedAt: 0,
      now: 0,
      timeoutMs: 0,
      intervalMs: 1_000,
    }),
    isKept: false,
  }
  expect(decideHealth({ ...input, isHealthyOnPeer: false })).toEqual({ streak: input.streak })
  expect(decideHealth({ ...input, isHealthyOnPeer: true })).toEqual({
    streak: { passed: 0, failed: 0 },
    change: PASSED,
  })
})

test.each([true, false])('a rejected login counts unless the primary is kept: %s', (isKept) => {
  const own = { outcome: 'failed', error: 'login' } as const
  const { change } = decideHealth({
    instance: instance(1, { kind: 'persistent' }),
    streak: { passed: 0, failed: 5 },
    thresholds: { rise: 3, fall: 3 },
    own,
    verdict: undefined,
    isKept,
    isHealthyOnPeer: false,
  })
  expect(change).toBe(isKept ? undefined : own)
})
