import { expect, test } from 'vitest'
import { webhookStateOf } from '../../src/console/pages/integrations/webhook-state.ts'

const EARLY = '2027-01-01T10:00:00.000Z'
const LATE = '2027-01-01T11:00:00.000Z'
const failure = (at: string) => ({ fault: { at, reason: 'status 500' } })
const passedTest = (at: string) => ({ lastTest: { at, fault: null } })
const failedTest = (at: string) => ({ lastTest: { at, fault: 'status 500' } })

test.for([
  ['no request', {}, 'idle'],
  ['only a failed test', failedTest(EARLY), 'failing'],
  ['a delivery, then a failed test', { lastSent: EARLY, ...failedTest(LATE) }, 'failing'],
  ['a failed test, then a delivery', { ...failedTest(EARLY), lastSent: LATE }, 'delivering'],
  ['a failure, then a passed test', { ...failure(EARLY), ...passedTest(LATE) }, 'testPassed'],
  ['a passed test, then a failure', { ...passedTest(EARLY), ...failure(LATE) }, 'failing'],
] as const)('the state of a webhook after %s', ([, requests, state]) => {
  expect(webhookStateOf({ fault: null, lastSent: null, ...requests })).toBe(state)
})
