import { RCODE, TYPE } from '../protocol.ts'
import type { RecordEdit } from '../stored/edits.ts'
import { findSet } from '../stored/storage-format.ts'
import { lengthOf, listServedSets, type RecordTree } from '../stored/record-tree.ts'
import { valueKey } from '../stored/values.ts'
import { UpdateError } from './outcome.ts'

/** The size of the records that one update may make the main thread parse, in characters. */
const LENGTH_MAX = 256 * 1_024
/** A new value of these types replaces the old one. */
const SINGLETONS: ReadonlySet<number> = new Set([TYPE.CNAME, TYPE.DNAME, TYPE.SOA])

interface WorkingSet {
  ttl: number
  /** By `valueKey`. A set without values does not exist. */
  readonly values: Map<string, string>
}

/**
 * The records at the names of one update, including those that Cairn derives. Each step of the
 * update costs the same in a set of any size, and only the net result becomes edits.
 */
export class WorkingCopy {
  readonly #tree: RecordTree
  readonly #names = new Map<string, Map<number, WorkingSet>>()
  #length = 0

  constructor(tree: RecordTree) {
    this.#tree = tree
  }

  setOf(name: string, type: number): WorkingSet {
    return this.#load(name).getOrInsertComputed(type, () => ({ ttl: 0, values: new Map() }))
  }

  typesOf(name: string): readonly number[] {
    return [...this.#load(name)].filter(([, set]) => set.values.size > 0).map(([type]) => type)
  }

  /** Adds a value, unless the set has it. The TTL applies to the whole set (RFC 2181 §5.2). */
  add(name: string, type: number, value: string, ttl: number): void {
    const set = this.setOf(name, type)
    const key = valueKey(type, value)
    set.ttl = ttl
    if (set.values.has(key)) return
    this.#spend(lengthOf('', [{ type, ttl, values: [value] }]))
    if (SINGLETONS.has(type)) set.values.clear()
    set.values.set(key, value)
  }

  /** Returns the edits that turn the tree into this copy. */
  toEdits(): readonly RecordEdit[] {
    return [...this.#names].flatMap(([name, sets]) =>
      [...sets].flatMap(([type, set]) => this.#editsOf(name, type, set)),
    )
  }

  #editsOf(name: string, type: number, { ttl, values: byKey }: WorkingSet): readonly RecordEdit[] {
    const node = this.#tree.nodes.get(name)
    const served = findSet(node && listServedSets(node), type)
    const values = [...byKey.values()]
    const kept = new Set(values)
    const removed = served?.values.filter((value) => !kept.has(value)) ?? []
    const hasSameValues = removed.length === 0 && values.length === (served?.values.length ?? 0)
    if (hasSameValues && ttl === (served?.ttl ?? ttl)) return []
    if (type === TYPE.PTR && served && findSet(node?.entry?.sets, type) === undefined) {
      const cause = `${name} follows the address record of ${served.values.join()}`
      throw new UpdateError(RCODE.REFUSED, cause)
    }
    if (type === TYPE.SOA) return [{ action: 'set', name, type, values, ttl }]
    // With `set`, a new address would inherit a PTR, in a zone that the key may not have.
    const add: RecordEdit = { action: 'add', name, type, values, ttl }
    const remove: RecordEdit = { action: 'delete', name, type, values: removed }
    // Adding first keeps the set's owner and short name, but cannot change a value's spelling.
    const edits = removed.some((value) => byKey.has(valueKey(type, value)))
      ? [remove, add]
      : [add, remove]
    return edits.filter((edit) => edit.values.length > 0)
  }

  #load(name: string): Map<number, WorkingSet> {
    return this.#names.getOrInsertComputed(name, () => {
      const node = this.#tree.nodes.get(name)
      const sets = node === undefined ? [] : listServedSets(node)
      this.#spend(lengthOf('', sets))
      return new Map(
        sets.map(({ type, ttl, values }) => {
          const entries = values.map((value) => [valueKey(type, value), value] as const)
          return [type, { ttl, values: new Map(entries) }]
        }),
      )
    })
  }

  #spend(length: number): void {
    this.#length += length
    if (this.#length <= LENGTH_MAX) return
    const limit = `${LENGTH_MAX / 1_024} KiB of records`
    throw new UpdateError(RCODE.REFUSED, `the names of one update may have at most ${limit}`)
  }
}
