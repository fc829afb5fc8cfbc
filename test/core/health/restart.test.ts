import { expect, test } from 'vitest'
import { PASSED, type ProbeResult } from '../../../src/core/health/check.ts'
import { confirmationDelay, type ConfirmationFacts } from '../../../src/core/health/confirmation.ts'
import { hangUpAfter, restartOf } from '../../../src/core/health/restart.ts'
import { instance } from '../registry/build.ts'

const REFUSED: ProbeResult = { outcome: 'failed', error: 'refused' }
const RESET: ProbeResult = { outcome: 'failed', error: 'reset' }
const NOT_READY: ProbeResult = { outcome: 'failed', error: 'status_503' }
const NO_ANSWER: ProbeResult = { outcome: 'failed', error: 'no_answer' }

test.each<[title: string, ProbeResult, now: number, isRestart: boolean]>([
  ['a closed port', REFUSED, 9_999, true],
  ['a closed port much later', REFUSED, 10_000, false],
  ['a passed check', PASSED, 20, false],
  ['a timeout', NO_ANSWER, 1_200, false],
])('whether a hang-up and %s are a restart', (_, result, now, isRestart) => {
  const hangUp = hangUpAfter({ at: 0, refusals: 0 }, result, now)
  expect(restartOf(hangUp, now) !== undefined).toBe(isRestart)
})

const HEALTHY = instance(1)
const OUT = { instance: instance(1, { healthy: false, down: 'checks' }) }
const RESTARTING: ConfirmationFacts = {
  check: {
    checker: { type: 'HTTP', path: '/', headers: [], expected: 200 },
    ip: HEALTHY.ip,
    port: HEALTHY.port,
  },
  instance: HEALTHY,
  falls: [],
  restart: { at: 0, refusals: 1 },
  isShortOfCpu: false,
  now: 100,
}

test.each<[title: string, ProbeResult, Partial<ConfirmationFacts>, delayMs: number | undefined]>([
  ['a refusal is confirmed at once', REFUSED, {}, 25],
  ['but only as often as it takes', REFUSED, { restart: { at: 0, refusals: 3 } }, 250],
  ['another failure keeps its usual delay', RESET, {}, 1_200],
  ['a closed port is polled', REFUSED, OUT, 250],
  ['so is a program that is not ready', NOT_READY, OUT, 250],
  ['but not one that is too busy to respond', NO_ANSWER, OUT, undefined],
  ['a lack of CPU time does not end the polling', REFUSED, { ...OUT, isShortOfCpu: true }, 250],
  ['a return is confirmed at once', PASSED, OUT, 25],
  ['even after earlier falls', PASSED, { ...OUT, falls: [1, 2, 3] }, 25],
  ['a healthy instance keeps its schedule', PASSED, {}, undefined],
])('during a restart, %s', (_, result, facts, delayMs) => {
  expect(confirmationDelay(result, { ...RESTARTING, ...facts })).toBe(delayMs)
})
