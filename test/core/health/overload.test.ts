import { expect, test } from 'vitest'
import { PASSED } from '../../../src/core/health/check.ts'
import type { Finding } from '../../../src/core/health/opinions.ts'
import {
  isExcusedByLoad,
  loadSignsAfter,
  NO_LOAD_SIGNS,
  type LoadSigns,
} from '../../../src/core/health/overload.ts'

const NOW = 100_000
const NO_ANSWER: Finding = { outcome: 'failed', error: 'no_answer' }
const REJECTED: Finding = { outcome: 'failed', error: 'status_503' }
const REFUSED: Finding = { outcome: 'failed', error: 'refused' }
const LOST: Finding = { outcome: 'silent', error: 'timeout' }

const CALM = NO_LOAD_SIGNS
const OVERDUE: LoadSigns = { ...CALM, isOverdue: true }
const BUSY: LoadSigns = { isOverdue: false, caughtUpAt: NOW - 59_000 }
const ONCE_BUSY: LoadSigns = { isOverdue: false, caughtUpAt: NOW - 60_000 }
const CAUGHT_UP: LoadSigns = { isOverdue: false, caughtUpAt: NOW }

test.each<[title: string, before: LoadSigns, Finding, after: LoadSigns]>([
  ['a timeout makes an instance overdue', CALM, NO_ANSWER, OVERDUE],
  ['a success after it makes the instance busy', OVERDUE, PASSED, CAUGHT_UP],
  ['an error response does not', OVERDUE, REJECTED, OVERDUE],
  ['further successes do not prolong that', BUSY, PASSED, BUSY],
  ['nor do timeouts', BUSY, NO_ANSWER, { ...BUSY, isOverdue: true }],
  ['a crash ends it', BUSY, REFUSED, CALM],
  ['a lost host ends it', BUSY, LOST, CALM],
  [
    'a check that cannot run shows nothing',
    OVERDUE,
    { outcome: 'untried', error: 'busy' },
    OVERDUE,
  ],
])('%s', (_, before, result, after) => {
  expect(loadSignsAfter(before, result, NOW)).toEqual(after)
})

test.each<[title: string, Finding, own: LoadSigns, others: LoadSigns[], isExcused: boolean]>([
  ['a busy instance beside a busy one is excused', NO_ANSWER, BUSY, [BUSY], true],
  ['so it is beside an overdue one', NO_ANSWER, BUSY, [OVERDUE], true],
  ['half of the others suffice', NO_ANSWER, BUSY, [BUSY, CALM], true],
  ['it is not if most others keep up', NO_ANSWER, BUSY, [BUSY, CALM, ONCE_BUSY], false],
  ['an only instance is not', NO_ANSWER, BUSY, [], false],
  ['an instance that has never caught up is not', NO_ANSWER, OVERDUE, [BUSY], false],
  ['nor is one that last caught up a minute ago', NO_ANSWER, ONCE_BUSY, [BUSY], false],
  ['an error response is never excused', REJECTED, BUSY, [BUSY], false],
  ['nor is a lost host', LOST, BUSY, [BUSY], false],
])('%s', (_, result, own, others, isExcused) => {
  const listOthers = () => others.map((loadSigns) => ({ isHealthy: true, loadSigns }))
  expect(isExcusedByLoad(result, { own, listOthers, now: NOW })).toBe(isExcused)
})

test('crashed instances have no room for the traffic of a busy one', () => {
  const others = [{ isHealthy: false, loadSigns: CALM }]
  expect(isExcusedByLoad(NO_ANSWER, { own: BUSY, listOthers: () => others, now: NOW })).toBe(true)
})
