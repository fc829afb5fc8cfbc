import { array, assert, constantFrom, property } from 'fast-check'
import { expect, test } from 'vitest'
import { diffTexts } from '../../src/console/pages/config-detail/diff.ts'
import { mergeThreeWay, mergedTextOf } from '../../src/console/pages/config-detail/merge.ts'

const BASE = 'a: 1\nb: 2\nc: 3\nd: 4\n'

test.each([
  [
    'other lines',
    'a: 9\nb: 2\nc: 3\nd: 4\n',
    'a: 1\nb: 2\nc: 3\nd: 8\n',
    'a: 9\nb: 2\nc: 3\nd: 8\n',
  ],
  [
    'adjacent lines',
    'a: 1\nb: 9\nc: 3\nd: 4\n',
    'a: 1\nb: 2\nc: 8\nd: 4\n',
    'a: 1\nb: 9\nc: 8\nd: 4\n',
  ],
  [
    'the same change',
    'a: 1\nb: 9\nc: 3\nd: 4\n',
    'a: 1\nb: 9\nc: 3\nd: 4\n',
    'a: 1\nb: 9\nc: 3\nd: 4\n',
  ],
  [
    'a new line and a deleted one',
    `x: 0\n${BASE}`,
    'a: 1\nb: 2\nc: 3\n',
    'x: 0\na: 1\nb: 2\nc: 3\n',
  ],
])('concurrent edits (%s) are both kept', (_, mine, theirs, both) => {
  expect(mergedTextOf(mergeThreeWay(BASE, mine, theirs))).toBe(both)
  expect(mergedTextOf(mergeThreeWay(BASE, theirs, mine))).toBe(both)
})

test('conflicting edits of one line are both shown', () => {
  const parts = mergeThreeWay(BASE, 'a: 1\nb: 9\nc: 3\nd: 5\n', 'a: 1\nb: 8\nc: 3\nd: 4\n')
  expect(mergedTextOf(parts)).toBeUndefined()
  expect(parts.filter((part) => !('same' in part))).toEqual([{ mine: ['b: 9'], theirs: ['b: 8'] }])
  expect(parts.at(-1)).toEqual({ same: [''] })
})

test('a one-sided or identical edit merges without conflict', async () => {
  const line = constantFrom('', 'a', 'b', 'c: 1', '  d')
  const text = array(line, { maxLength: 8 }).map((lines) => lines.join('\n'))
  await assert(
    property(text, text, (base, mine) => {
      expect(mergedTextOf(mergeThreeWay(base, mine, base))).toBe(mine)
      expect(mergedTextOf(mergeThreeWay(base, base, mine))).toBe(mine)
      expect(mergedTextOf(mergeThreeWay(base, mine, mine))).toBe(mine)
    }),
  )
})

test('a diff contains each line of both texts once and in order', async () => {
  const line = constantFrom('', 'a', 'abc', 'abd', 'c: 1', 'c: 2')
  const lines = array(line, { minLength: 1, maxLength: 10 })
  await assert(
    property(lines, lines, (a, b) => {
      const { rows } = diffTexts(`${a.join('\n')}\n`, `${b.join('\n')}\n`)
      expect(rows.flatMap((row) => row.a ?? [])).toEqual([...a.keys()])
      expect(rows.flatMap((row) => row.b ?? [])).toEqual([...b.keys()])
      for (const { kind, a: at, b: to } of rows) {
        if (kind === 'same') expect(a[at ?? -1]).toBe(b[to ?? -1])
      }
    }),
  )
})

test('a diff highlights the changed words', () => {
  const { rows, changed, added, removed } = diffTexts('size: 20\nx', 'size: 40\nx\nnew')
  expect([changed, added, removed]).toEqual([1, 1, 0])
  expect(rows[0]).toMatchObject({ kind: 'changed', marksA: [{ from: 6, to: 8 }] })
})
