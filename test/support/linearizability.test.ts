import { expect, test } from 'vitest'
import {
  checkLinearizability,
  formatViolation,
  readOperation,
  type Condition,
  type Operation,
} from './linearizability.ts'

type Span = readonly [start: number, end: number]
type Result = Operation['result']

const ABSENT = { value: undefined }

function write(
  span: Span,
  condition: Condition,
  value: string | undefined,
  result: Result,
): Operation {
  return { key: 'k', condition, value, result, start: span[0], end: span[1] }
}
const put = (span: Span, value: string, result: Result = 'applied'): Operation =>
  write(span, 'always', value, result)
const remove = (span: Span): Operation => write(span, 'always', undefined, 'applied')
const read = (time: number, value: string | undefined): Operation => readOperation('k', value, time)

test.each<[string, readonly Operation[]]>([
  ['an empty history', []],
  ['sequential writes', [put([1, 2], 'a'), remove([3, 4]), write([5, 6], ABSENT, 'b', 'applied')]],
  ['concurrent writes in start order', [put([1, 4], 'a'), put([2, 3], 'b'), read(5, 'b')]],
  ['concurrent writes in reverse order', [put([1, 4], 'a'), put([2, 3], 'b'), read(5, 'a')]],
  ['"not found" during a put', [put([1, 4], 'a'), write([2, 3], 'exists', undefined, 'rejected')]],
  ['an unknown write that never applies', [put([1, 2], 'a', 'unknown'), read(3, undefined)]],
  [
    'an unknown write that applies late',
    [put([1, 2], 'a', 'unknown'), put([3, 4], 'b'), read(5, 'a')],
  ],
  [
    'an abandoned write that applies before the next write',
    [{ ...put([1, 2], 'a', 'unknown'), isAbandoned: true }, read(3, undefined), read(4, 'a')],
  ],
  ['equal values of different keys', [put([1, 2], 'a'), readOperation('other', undefined, 3)]],
])('accepts %s', (_title, history) => {
  expect(checkLinearizability(history)).toEqual([])
})

test.each<[string, readonly Operation[]]>([
  ['a lost delete', [put([1, 2], 'a'), remove([3, 4]), read(5, 'a')]],
  ['a stale "not found"', [put([1, 2], 'a'), write([3, 4], 'exists', undefined, 'rejected')]],
  [
    'a stale "already exists"',
    [put([1, 2], 'a'), remove([3, 4]), write([5, 6], ABSENT, 'b', 'rejected')],
  ],
  [
    'a stale failed compare-and-set',
    [put([1, 2], 'a'), write([3, 4], { value: 'a' }, 'b', 'rejected')],
  ],
  [
    'two winners of a compare-and-set',
    [write([1, 4], ABSENT, 'a', 'applied'), write([2, 3], ABSENT, 'b', 'applied')],
  ],
  ['a rejected write that has an effect', [write([1, 2], 'exists', 'a', 'rejected'), read(3, 'a')]],
  ['an unknown write that applies before its start', [read(1, 'a'), put([2, 3], 'a', 'unknown')]],
  [
    'an unknown write that applies twice',
    [put([1, 2], 'a', 'unknown'), read(3, 'a'), put([4, 5], 'b'), read(6, 'a')],
  ],
  [
    'an unknown write that ignores its condition',
    [write([1, 2], 'exists', 'a', 'unknown'), read(3, 'a')],
  ],
])('rejects %s', (_title, history) => {
  expect(checkLinearizability(history)).toMatchObject([{ key: 'k', verdict: 'not_linearizable' }])
})

test('reports a search that reaches its limit', () => {
  const unknown = Array.from({ length: 12 }, (_, i) => put([i, i + 1], `v${i}`, 'unknown'))
  const violations = checkLinearizability([...unknown, read(20, 'never written')], 100)
  expect(violations).toMatchObject([{ verdict: 'inconclusive' }])
})

test('formats a violation in start order', () => {
  const violations = checkLinearizability([read(3, undefined), put([1, 2], 'a')])
  expect(violations.map(formatViolation)).toEqual([
    '  1..2 put a (always): applied\n  3..3 delete (if absent): applied\nhistory of k: not_linearizable',
  ])
})
