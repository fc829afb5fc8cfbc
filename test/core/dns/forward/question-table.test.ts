import { expect, test } from 'vitest'
import { QuestionTable, type QuestionRow } from '../../../../src/core/dns/forward/question-table.ts'
import { parseName } from '../../../../src/core/dns/name.ts'

interface Row extends QuestionRow<Row> {}

const QUESTION = { name: parseName('a.'), type: 1, isDnssec: false, isCheckingDisabled: false }
const VARIANTS = [{}, { name: parseName('b.') }, { type: 28 }, { isDnssec: true }]

test.each([0, 1, 3])('questions with one hash stay apart when number %i is deleted', (deleted) => {
  const table = new QuestionTable<Row>()
  const rows = VARIANTS.map((variant): Row => {
    return { question: { ...QUESTION, ...variant }, hash: 7, next: undefined }
  })
  for (const row of rows) table.add(row)
  for (const row of rows.slice(deleted, deleted + 1)) table.delete(row)
  const found = rows.map((row) => table.find({ ...row.question }, 7) === row)
  expect(found).toEqual(rows.map((_, i) => i !== deleted))
  expect([table.size, table.list().length]).toEqual([3, 3])
})
