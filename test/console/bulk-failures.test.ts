import { expect, test } from 'vitest'
import { describeFailures } from '../../src/console/components/bulk-failures.ts'

const NAMES = ['a', 'b', 'c', 'd', 'e', 'f', 'g']

test('a shortened list of failures counts the names and the reasons that it omits', () => {
  expect(describeFailures(new Map(NAMES.map((name) => [name, 'Locked.'])))).toEqual([
    'a, b, c, d, e and 2 more: Locked.',
  ])
  expect(describeFailures(new Map(NAMES.map((name) => [name, `No ${name}.`]))).slice(4)).toEqual([
    'e: No e.',
    '2 more failed for other reasons.',
  ])
})
