import { expect, test } from 'vitest'
import { findBreaks, findStaleChanges } from './compare-listings.ts'

const transcriptOf = (output: string): string => `$ cairn x\n${output}\n`

test.each([
  ['an added line', 'a\nb', 'a\nnew\nb'],
  ['a trailing column', 'A  B\n1  2\n3  4', 'A  B  C\n1  2  x\n3  4'],
  ['an added field', '[{"a":{"b":1}}]\n[exit 1]', '[{"c":2,"a":{"b":1,"d":3}}]\n[exit 1]'],
])('%s is no break', (_name, released, current) => {
  expect(findBreaks(transcriptOf(released), transcriptOf(current))).toEqual([])
})

test.each([
  ['a missing line', 'a\na', 'a'],
  ['another order', 'a\nb', 'b\na'],
  ['a new failure', 'a', 'a\n[exit 1]'],
  ['another exit code', '[exit 1]', '[exit 2]'],
  ['a longer last cell', 'A  B\n1  2', 'A  B  C\n1  2 x'],
  ['a newly filled last cell', 'A  B\n1', 'A  B\n1  2'],
  ['a grown row of the next table', 'A\n1\n\nB\n2', 'A  C\n1  x\n\nB\n2  x'],
  ['an inserted column', 'A  B\n1  2', 'A  C  B\n1  x  2'],
  ['a missing field', '{"a":null}', '{}'],
  ['another type', '{"a":1}', '{"a":"1"}'],
  ['an added item', '[1]', '[1,2]'],
  ['text after JSON', '{}', '{}\nnote'],
])('%s is a break', (_name, released, current) => {
  expect(findBreaks(transcriptOf(released), transcriptOf(current))).toHaveLength(1)
})

test('a listed change requires its new text, and allows no other change', () => {
  const change = { command: 'cairn x', before: '1', after: '2' }
  const counts = ['a 2', 'a 1', 'b 2'].map(
    (current) => findBreaks(transcriptOf('a 1'), transcriptOf(current), [change]).length,
  )
  expect(counts).toEqual([0, 1, 1])
})

test('a listed change is stale if the transcripts agree without it', () => {
  const needed = { command: 'cairn x', before: '1', after: '2' }
  const stale = [
    { command: 'cairn y', before: '1', after: '2' },
    { command: 'cairn x', before: 'absent', after: '' },
    { command: 'cairn x', before: 'b\n', after: '' },
  ]
  const found = findStaleChanges(transcriptOf('a 1\nb'), transcriptOf('a 2\nb'), [needed, ...stale])
  expect(found).toEqual(stale)
})
