import { expect, test } from 'vitest'
import { DeletionMarks, MARK_SLOTS } from '../../../src/core/store/deletion-marks.ts'
import type { EntryChange } from '../../../src/core/store/write.ts'

function apply(marks: DeletionMarks, entries: readonly EntryChange[]): void {
  marks.apply(entries.map((entry) => marks.read(entry)))
}

function write(marks: DeletionMarks, subject: string, isDeleted: boolean): readonly EntryChange[] {
  const entries = marks.entriesFor([{ subject, isDeleted }])
  apply(marks, entries)
  return entries
}

test('the newest entry decides, in whatever order a member loads the entries', () => {
  const marks = new DeletionMarks()
  expect(write(marks, 'a', false)).toEqual([])
  const log = [write(marks, 'a', true), write(marks, 'b', true), write(marks, 'a', false)].flat()
  const loaded = new DeletionMarks()
  apply(loaded, log.toReversed())
  for (const copy of [marks, loaded]) expect([copy.has('a'), copy.has('b')]).toEqual([false, true])
})

test('a restore rewinds the marks', () => {
  const marks = new DeletionMarks()
  write(marks, 'a', true)
  const later = [write(marks, 'a', false), write(marks, 'b', true)].flat()
  apply(
    marks,
    later.map(({ key }) => ({ key, value: undefined })),
  )
  expect([marks.has('a'), marks.has('b')]).toEqual([true, false])
})

test('a new mark displaces the oldest once the ring is full', () => {
  const marks = new DeletionMarks()
  const keys = new Set<string>()
  for (let n = 0; n <= MARK_SLOTS; n++) {
    for (const { key } of write(marks, `s${n}`, true)) keys.add(key)
    expect(marks.has(`s${n}`)).toBe(true)
  }
  expect([keys.size, marks.has('s0'), marks.has('s1')]).toEqual([MARK_SLOTS, false, true])
})
