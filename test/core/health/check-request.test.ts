import { expect, test } from 'vitest'
import {
  planRequest,
  type CheckRequest,
  type RequestFacts,
  type RequestPlan,
} from '../../../src/core/health/check-request.ts'

/** An instance that was checked two seconds ago, and is due again in three. */
const IDLE: RequestFacts = {
  now: 10_000,
  startedAt: 8_000,
  dueAt: 13_000,
  isRunning: false,
  isOpinionQueued: false,
}
const RUNNING = { isRunning: true }
const NONE = { action: 'none' } as const
const START = { action: 'start' } as const

test.each<[title: string, CheckRequest, Partial<RequestFacts>, RequestPlan]>([
  ['a decision on roles starts a check', { reason: 'role_decision', since: 9_000 }, {}, START],
  ['it abandons an older check', { reason: 'role_decision', since: 9_000 }, RUNNING, START],
  ['it waits for a recent check', { reason: 'role_decision', since: 8_000 }, RUNNING, NONE],
  ['a change of role starts a check', { reason: 'role_change', since: 9_000 }, {}, START],
  ['it lets an older check finish', { reason: 'role_change', since: 9_000 }, RUNNING, NONE],
  ['it needs none after a recent check', { reason: 'role_change', since: 8_000 }, {}, NONE],
  ['a release starts a check', { reason: 'release' }, { startedAt: 9_199 }, START],
  ['it keeps 800 ms between checks', { reason: 'release' }, { startedAt: 9_200 }, NONE],
  ['it lets a running check finish', { reason: 'release' }, RUNNING, NONE],
  ['an opinion waits in the queue', { reason: 'opinion' }, {}, { action: 'queue' }],
  ['it serves all members that ask', { reason: 'opinion' }, { isOpinionQueued: true }, NONE],
  [
    'a confirmation moves the next check forward',
    { reason: 'confirmation', dueAt: 10_250 },
    {},
    { action: 'move', dueAt: 10_250 },
  ],
  [
    'it is due now if its time has passed',
    { reason: 'confirmation', dueAt: 9_200 },
    {},
    { action: 'move', dueAt: 10_000 },
  ],
  ['it never postpones a check', { reason: 'confirmation', dueAt: 13_500 }, {}, NONE],
  ['a hang-up makes a check due', { reason: 'hang_up' }, {}, { action: 'move', dueAt: 10_000 }],
  ['it needs none beside a running one', { reason: 'hang_up' }, RUNNING, NONE],
])('%s', (_, request, facts, plan) => {
  expect(planRequest(request, { ...IDLE, ...facts })).toEqual(plan)
})
