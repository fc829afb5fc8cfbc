import { expect, test } from 'vitest'
import {
  isSessionRevoked,
  sessionId,
  revokeSession,
  type RevokedSessions,
} from '../../../src/core/auth/revoked-sessions.ts'
import { millis } from '../../../src/kernel/brand.ts'

const DAY_MS = 86_400_000
const idAt = (seconds: number, n: number = 0): string => {
  return sessionId(millis(seconds * 1_000), Uint8Array.of(n))
}

test('a signed-out session is kept until its token would expire', () => {
  const old = revokeSession(undefined, idAt(5), millis(10_000), DAY_MS)
  expect(old).toEqual({ through: '', ids: ['0000000500'] })
  expect(isSessionRevoked(undefined, idAt(5))).toBe(false)
  expect(isSessionRevoked(old, idAt(5))).toBe(true)
  expect(isSessionRevoked(old, idAt(5, 1))).toBe(false)
  const now = millis(DAY_MS + 6_000)
  expect(revokeSession(old, idAt(80_000), now, DAY_MS)).toEqual({
    through: '0000000500',
    ids: ['0001388000'],
  })
})

test('a sign-out under a wrong clock does not revive sessions that were signed out', () => {
  const first = revokeSession(undefined, idAt(5), millis(10_000), DAY_MS)
  const second = revokeSession(first, idAt(400 * 86_400), millis(400 * DAY_MS), DAY_MS)
  expect([5, 6].map((at) => isSessionRevoked(second, idAt(at)))).toEqual([true, false])
})

test('above 200 sessions the oldest are evicted, and all earlier ones count as signed out', () => {
  let all: RevokedSessions | undefined
  for (let n = 202; n >= 1; n--) all = revokeSession(all, idAt(n * 10), millis(5_000_000), DAY_MS)
  expect(all?.ids).toHaveLength(200)
  const signedOut = [5, 10, 15, 20, 25, 30, 2_020, 2_021].map((at) =>
    isSessionRevoked(all, idAt(at)),
  )
  expect(signedOut).toEqual([true, true, true, true, false, true, true, false])
})
