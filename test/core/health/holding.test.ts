import { expect, test } from 'vitest'
import type { HealthCheck } from '../../../src/core/health/check.ts'
import {
  holdStateAfter,
  isHoldable,
  mayKeepAlive,
  UNPROVEN,
  type HoldEvent,
} from '../../../src/core/health/holding.ts'
import { parseHost, parsePort } from '../../../src/core/registry/ids.ts'

const HTTP = { type: 'HTTP', path: '/', headers: [], expected: 200 } as const
const CHECK: HealthCheck = { checker: HTTP, ip: parseHost('10.0.0.1'), port: parsePort('80') }

function withHeader(name: string, value: string): Partial<HealthCheck> {
  return { checker: { ...HTTP, headers: [[name, value]] } }
}

test.each<[title: string, Partial<HealthCheck>, expected: boolean]>([
  ['an HTTP check', {}, true],
  ['a check of an IPv6 address', { ip: parseHost('fd00::1') }, true],
  ['a check with a header', withHeader('Host', 'shop'), true],
  ['a check that asks for keep-alive', withHeader('Connection', 'Keep-Alive'), true],
  ['a check with Connection: close', withHeader('connection', 'close'), false],
  ['a check with an interval', { intervalMs: 30_000 }, false],
  ['a check of a host name', { ip: parseHost('web.example.com') }, false],
  ['an HTTPS check', { checker: { ...HTTP, type: 'HTTPS' } }, false],
  ['a TCP check', { checker: { type: 'TCP' } }, false],
])('whether the connection of %s is held', (_, fields, expected) => {
  expect(isHoldable({ ...CHECK, ...fields })).toBe(expected)
})

const PASSED: HoldEvent = { kind: 'proof_passed' }
const FAILED: HoldEvent = { kind: 'proof_failed' }
const EARLY: HoldEvent = { kind: 'hang_up', ageMs: 1_499 }
const IDLE: HoldEvent = { kind: 'hang_up', ageMs: 1_500 }
const REFUSED: HoldEvent = { kind: 'refused' }
const MINUTE = 60_000

test.each<[title: string, events: HoldEvent[], isProven: boolean, pauseMinutes: number]>([
  ['a passed proof allows holding', [PASSED], true, 0],
  ['a failed or slow check requires a new proof', [PASSED, { kind: 'doubt' }], false, 0],
  ['so does a closed port', [PASSED, REFUSED], false, 0],
  ['a failed proof is repeated once', [FAILED], false, 0],
  ['the third proof waits ten minutes', [FAILED, FAILED], false, 10],
  ['the fourth waits twice as long', [FAILED, FAILED, FAILED], false, 20],
  ['no proof waits longer than a day', Array.from({ length: 2_000 }, () => FAILED), false, 1_440],
  ['a passed proof makes up for a failed one', [FAILED, PASSED, FAILED], false, 0],
  ['a new program gets a new proof', [FAILED, FAILED, REFUSED, FAILED], false, 0],
  ['idle timeouts keep the proof', [PASSED, IDLE, IDLE, IDLE], true, 0],
  ['three early hang-ups stop holding', [PASSED, EARLY, EARLY, EARLY], false, 10],
  ['crashes stop it too', [EARLY, REFUSED, EARLY, REFUSED, EARLY, REFUSED], false, 10],
  ['a late hang-up ends their streak', [PASSED, EARLY, EARLY, IDLE, EARLY], true, 0],
  ['so does a connection that lasts', [PASSED, EARLY, EARLY, { kind: 'renewed' }, EARLY], true, 0],
])('%s', (_, events, isProven, pauseMinutes) => {
  const state = events.reduce((before, event) => holdStateAfter(before, event, 0), UNPROVEN)
  expect(state.isProven).toBe(isProven)
  expect(mayKeepAlive(state, pauseMinutes * MINUTE)).toBe(true)
  if (pauseMinutes > 0) expect(mayKeepAlive(state, pauseMinutes * MINUTE - 1)).toBe(false)
})
