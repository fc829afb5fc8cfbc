import { expect, test } from 'vitest'
import { RepeatedFailures } from '../../src/kernel/repeated-failures.ts'

test.each([
  ['a burst', [0, 1, 2], 10, []],
  ['a pair', [0, 30], 30, []],
  ['a series', [0, 3, 6], 65, [6]],
  ['a series that has ended', [0, 3, 6], 66, []],
  ['rare failures', [0, 60, 120], 120, []],
])('%s at %j is listed at second %i as %j', (_, seconds, now, expected) => {
  const failures = new RepeatedFailures<number>()
  for (const second of seconds) failures.record('key', second, second * 1_000)
  failures.record('other', -1, now * 1_000)
  expect(failures.list(now * 1_000)).toEqual(expected)
})
