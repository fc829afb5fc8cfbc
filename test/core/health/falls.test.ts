import { expect, test } from 'vitest'
import { PASSED } from '../../../src/core/health/check.ts'
import { fallsAfter, isFlapping, type FallFacts } from '../../../src/core/health/falls.ts'
import { instance } from '../registry/build.ts'

const DOWN = instance(1, { healthy: false, down: 'checks' })
const CRASH: FallFacts = {
  result: { outcome: 'failed', error: 'refused' },
  change: 'down',
  instance: instance(1),
  restart: undefined,
  now: 9_000,
}

test.each<[title: string, before: number[], Partial<FallFacts>, after: number[]]>([
  ['refusals make a fall', [1], {}, [1, 9_000]],
  ['resets make a fall', [1], { result: { outcome: 'failed', error: 'reset' } }, [1, 9_000]],
  ['timeouts make no fall', [1], { result: { outcome: 'failed', error: 'no_answer' } }, [1]],
  [
    'error responses make no fall',
    [1],
    { result: { outcome: 'failed', error: 'status_503' } },
    [1],
  ],
  ['only the latest three falls are kept', [1, 2, 3], {}, [2, 3, 9_000]],
  ['a failure that changes nothing is no fall', [1], { change: undefined }, [1]],
  ['a new reason for being down is no fall', [1], { instance: DOWN }, [1]],
  ['a return keeps the falls', [1], { result: PASSED, change: 'up', instance: DOWN }, [1]],
  [
    'the return from a restart takes back its own fall',
    [1, 8_100],
    { result: PASSED, change: 'up', instance: DOWN, restart: { at: 8_000, refusals: 3 } },
    [1],
  ],
])('%s', (_, before, facts, after) => {
  expect(fallsAfter(before, { ...CRASH, ...facts })).toEqual(after)
})

test.each([
  ['two falls are no flapping', [1_000, 2_000], 2_000, false],
  ['three falls in ten minutes are', [1_000, 2_000, 3_000], 601_000, true],
  ['flapping ends ten minutes after the first of them', [1_000, 2_000, 3_000], 601_001, false],
])('%s', (_, falls, now, expected) => {
  expect(isFlapping(falls, now)).toBe(expected)
})
