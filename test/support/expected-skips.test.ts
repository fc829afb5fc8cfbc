import { expect, test } from 'vitest'
import { groupByReason, type SkipRule } from './expected-skips.ts'

function rule(reason: string, name: string, isTrue: boolean): SkipRule {
  return { reason, covers: (skipped) => skipped.name === name, holds: () => isTrue }
}

test('a skip gets the first reason that covers it and is true on this host', () => {
  const [v6, dig, other] = ['v6', 'dig', 'other'].map((name) => ({ path: '/a.test.ts', name }))
  const rules = [
    rule('no root', 'v6', false),
    rule('no IPv6', 'v6', true),
    rule('no', 'dig', false),
  ]
  const tests = [v6, dig, other].filter((skipped) => skipped !== undefined)
  expect([...groupByReason(tests, rules)]).toEqual([
    ['no IPv6', [v6]],
    [undefined, [dig, other]],
  ])
})
