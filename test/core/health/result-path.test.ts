import { expect, test } from 'vitest'
import { restartedState } from '../../../src/core/health/check-verdict.ts'
import { PASSED, type HealthCheck } from '../../../src/core/health/check.ts'
import { FORBIDDEN, type Finding } from '../../../src/core/health/opinions.ts'
import {
  admitResult,
  isUnwitnessed,
  routeResult,
  type Admission,
  type AdmissionFacts,
  type ResultRoute,
  type RouteFacts,
} from '../../../src/core/health/result-path.ts'
import { instance } from '../registry/build.ts'

const { ip, port } = instance(1)
const CHECK: HealthCheck = { checker: { type: 'TCP' }, ip, port }
const REFUSED: Finding = { outcome: 'failed', error: 'refused' }
const BAD_STATUS: Finding = { outcome: 'failed', error: 'status_503' }
const TIMEOUT: Finding = { outcome: 'silent', error: 'timeout' }
const BUSY: Finding = { outcome: 'untried', error: 'busy' }

test.each<[title: string, Finding, Partial<RouteFacts>, ResultRoute]>([
  ['a passed check needs no opinions', PASSED, {}, 'count'],
  ['neither does a response of the application', BAD_STATUS, {}, 'count'],
  ['neither does a forbidden check', { outcome: 'untried', error: FORBIDDEN }, {}, 'count'],
  ['a refusal may come from a firewall', REFUSED, {}, 'ask_peers'],
  ['a timeout may come from a broken path', TIMEOUT, {}, 'ask_peers'],
  ['a peer may run a check that this member could not', BUSY, {}, 'ask_peers'],
  ['a standalone server asks nobody', TIMEOUT, { isInCluster: false }, 'count'],
  ['every member checks a database', TIMEOUT, { check: { ...CHECK, reportsRole: true } }, 'roles'],
  ['an opinion does not count here', REFUSED, { isOpinion: true }, 'drop'],
  ['neither does a check that has changed', REFUSED, { isCancelled: true }, 'drop'],
])('%s', (_, result, facts, route) => {
  const member = { check: CHECK, isCancelled: false, isOpinion: false, isInCluster: true }
  expect(routeResult(result, { ...member, ...facts })).toBe(route)
})

test.each([
  ['no peer has been heard since the check started', 0, 2_000, true],
  ['a peer has given an opinion', 1, 2_000, false],
  ['a majority has been heard meanwhile', 0, 1_999, false],
])('whether a failure is unwitnessed if %s', (_, peerOpinions, majoritySilentMs, expected) => {
  expect(isUnwitnessed({ peerOpinions, majoritySilentMs, elapsedMs: 2_000 })).toBe(expected)
})

const FAILED_TWICE = { state: restartedState(true, 2) }

test.each<[title: string, Finding, Partial<AdmissionFacts>, Admission]>([
  ['a first timeout is judged', TIMEOUT, {}, 'judge'],
  ['the last timeout waits for a test of the network', TIMEOUT, FAILED_TWICE, 'test_network'],
  [
    'that of an unhealthy instance does not',
    TIMEOUT,
    { ...FAILED_TWICE, isHealthy: false },
    'judge',
  ],
  ['a refusal shows that the network works', REFUSED, FAILED_TWICE, 'judge'],
  ['a cut excuses a timeout', TIMEOUT, { ...FAILED_TWICE, wasCutOff: true }, 'excused'],
  ['a cut excuses no refusal', REFUSED, { wasCutOff: true }, 'judge'],
  ['a check that could not run is no silence', BUSY, { wasCutOff: true }, 'untried'],
  ['a later result comes first', PASSED, { isOutdated: true }, 'outdated'],
])('%s', (_, result, facts, admission) => {
  const state = restartedState(true)
  const healthy = { check: CHECK, state, isHealthy: true, isOutdated: false, wasCutOff: false }
  expect(admitResult(result, { ...healthy, ...facts })).toBe(admission)
})
