import { expect, test } from 'vitest'
import { parseTimeFlag } from '../../../../src/app/cli/services/flag-validation.ts'

const NOW = Temporal.Instant.from('2026-12-24T14:30:00Z')

test.each([
  ['14:03', '2026-12-24T14:03:00Z'],
  ['14:03Z', '2026-12-24T14:03:00Z'],
  ['9:05:30', '2026-12-24T09:05:30Z'],
  // This time is still in the future today, so it means yesterday.
  ['15:00', '2026-12-23T15:00:00Z'],
  ['2026-12-20 08:00', '2026-12-20T08:00:00Z'],
  ['2026-07-01T08:00+02:00', '2026-07-01T06:00:00Z'],
  ['2026-12-24T10:00:00.123Z', '2026-12-24T10:00:00.123Z'],
  ['20m', '2026-12-24T14:10:00Z'],
  ['1h30m', '2026-12-24T13:00:00Z'],
])('parses a human-readable time as UTC: %s', (text, moment) => {
  expect(parseTimeFlag(text, NOW)?.toString()).toBe(moment)
})

test.each(['', '25:00', 'noon', '14', '2026-13-01'])('rejects an invalid time: "%s"', (text) => {
  expect(() => parseTimeFlag(text, NOW)).toThrow('--at must be a time such as 14:03')
})

test('returns undefined without a time', () => {
  expect(parseTimeFlag(undefined, NOW)).toBe(undefined)
})
