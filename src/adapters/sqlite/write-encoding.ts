import { revision } from '../../core/store/ids.ts'
import type { EntryChange, WritePrecondition } from '../../core/store/write.ts'

export interface SqliteWrite {
  readonly expect: readonly WritePrecondition[]
  readonly changes: readonly EntryChange[]
}

/**
 * Writes encoded as columns for transfer to the worker thread. Transferring objects would cost four
 * times as much.
 */
export interface WriteColumns {
  readonly keys: readonly string[]
  readonly values: readonly (string | undefined)[]
  readonly expectedKeys: readonly string[]
  readonly revisions: readonly number[]
  /**
   * The number of changes in each write, by write index. Used to split `keys` and `values` back
   * into writes. `expectations` does the same for preconditions.
   */
  readonly changes: readonly number[]
  readonly expectations: readonly number[]
}

export function encodeWriteColumns(writes: readonly SqliteWrite[]): WriteColumns {
  const changes = writes.flatMap((write) => write.changes)
  const expected = writes.flatMap(({ expect }) => expect)
  return {
    keys: changes.map(({ key }) => key),
    values: changes.map(({ value }) => value),
    expectedKeys: expected.map(({ key }) => key),
    revisions: expected.map((expectation) => expectation.revision),
    changes: writes.map((write) => write.changes.length),
    expectations: writes.map(({ expect }) => expect.length),
  }
}

export function decodeWriteColumns(columns: WriteColumns): readonly SqliteWrite[] {
  const { keys, values, expectedKeys, revisions } = columns
  const changes = keys.map((key, i) => ({ key, value: values[i] }))
  const expected = expectedKeys.map((key, i) => ({ key, revision: revision(revisions[i] ?? 0) }))
  let change = 0
  let expectation = 0
  return columns.changes.map((count, i) => ({
    changes: changes.slice(change, (change += count)),
    expect: expected.slice(expectation, (expectation += columns.expectations[i] ?? 0)),
  }))
}
