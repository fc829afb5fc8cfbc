import { isSameQuestion, type ForwardQuestion } from './question.ts'

/** A power of two, near the number of lookups that can be in flight. */
const BUCKETS = 1_024

export interface QuestionRow<Row> {
  readonly question: ForwardQuestion
  /** A keyed hash of the question, so that clients cannot fill one bucket. */
  readonly hash: number
  /** Belongs to the table. */
  next: Row | undefined
}

/** Finds rows by their question. Unlike a Map, it needs no string key and never allocates. */
export class QuestionTable<Row extends QuestionRow<Row>> {
  size = 0
  readonly #buckets = Array<Row | undefined>(BUCKETS).fill(undefined)

  find(question: ForwardQuestion, hash: number): Row | undefined {
    let row = this.#buckets[hash & (BUCKETS - 1)]
    while (row !== undefined && !(row.hash === hash && isSameQuestion(row.question, question)))
      row = row.next
    return row
  }

  add(row: Row): void {
    const bucket = row.hash & (BUCKETS - 1)
    row.next = this.#buckets[bucket]
    this.#buckets[bucket] = row
    this.size++
  }

  delete(row: Row): void {
    const bucket = row.hash & (BUCKETS - 1)
    let before = this.#buckets[bucket]
    if (before === row) this.#buckets[bucket] = row.next
    else {
      while (before !== undefined && before.next !== row) before = before.next
      if (before === undefined) return
      before.next = row.next
    }
    this.size--
  }

  /** Returns the rows in no particular order. */
  list(): Row[] {
    const rows: Row[] = []
    for (const first of this.#buckets)
      for (let row = first; row !== undefined; row = row.next) rows.push(row)
    return rows
  }
}
