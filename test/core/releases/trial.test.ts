import { expect, test } from 'vitest'
import { addTrialResult, UNTRIED } from '../../../src/core/releases/trial.ts'

test.each([
  ['+', 'passing'],
  ['++', 'passed'],
  ['+-+', 'passing'],
  ['+-', 'failed'],
  ['++--', 'passed'],
  ['++--+--', 'passed'],
  ['++---', 'failed'],
  ['++---+', 'passing'],
])('with rise 2 and fall 3, the results %s mean %s', (results, expected) => {
  const state = results.split('').reduce((before, sign) => {
    const finding = { outcome: sign === '+' ? 'passed' : 'failed', error: '' } as const
    return addTrialResult(before, finding, { rise: 2, fall: 3 })
  }, UNTRIED)
  expect(state.outcome).toBe(expected)
})
