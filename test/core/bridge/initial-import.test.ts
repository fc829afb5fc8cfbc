import { expect, test } from 'vitest'
import { InitialImport } from '../../../src/core/bridge/initial-import.ts'
import { millis } from '../../../src/kernel/brand.ts'

const OPENED = millis(1_000)
const LATER = millis(61_000)

test.each([
  ['all instances are present', 5, 0, true],
  ['one instance is missing', 1, 1, true],
  ['a tenth is missing', 100, 10, true],
  ['more than a tenth is missing', 100, 11, false],
  ['two of a few are missing', 5, 2, false],
  ['all instances are missing', 0, 1, false],
])('%s', (_, present, missing, areComplete) => {
  const lists = new InitialImport()
  lists.begin(OPENED)
  lists.add(present, missing)
  expect(lists.isComplete(LATER)).toBe(areComplete)
})

test('lists are incomplete for the first minute of each connection', () => {
  const lists = new InitialImport()
  expect(lists.isComplete(LATER)).toBe(false)
  lists.begin(OPENED)
  lists.add(5, 0)
  expect(lists.isComplete(millis(LATER - 1))).toBe(false)
  expect(lists.isComplete(LATER)).toBe(true)
  lists.begin(LATER)
  expect(lists.isComplete(millis(LATER + 60_000))).toBe(false)
})
