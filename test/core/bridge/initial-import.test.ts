import { expect, test } from 'vitest'
import { InitialImport } from '../../../src/core/bridge/initial-import.ts'
import { millis } from '../../../src/kernel/brand.ts'

const OPENED = millis(1_000)
const LATER = millis(61_000)

test.each([
  ['all are there', 5, 0, true],
  ['one has left', 1, 1, true],
  ['a tenth has left', 100, 10, true],
  ['more have left', 100, 11, false],
  ['of a few, two have left', 5, 2, false],
  ['nothing is there', 0, 1, false],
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
