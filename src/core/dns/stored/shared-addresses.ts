/** One line of a hosts file becomes several records, which must change together when it moves. */
import { invalid } from '../../../kernel/errors.ts'
import { parseIpBytes } from '../../../kernel/ip.ts'
import { TYPE } from '../protocol.ts'
import { shorten } from '../records/token-reader.ts'
import type { RecordEdit } from './edits.ts'
import { findSet, type NameEntry } from './entries.ts'
import type { RecordTree } from './record-tree.ts'
import { inferType, isAddressType, parseValue } from './values.ts'

const ALIASES_MAX = 32

export function listAddresses(entry: NameEntry | undefined): readonly string[] {
  return entry?.sets.flatMap(({ type, values }) => (isAddressType(type) ? values : [])) ?? []
}

/** Returns a name and the stored names to which its aliases lead. */
export function followAliases(tree: RecordTree, name: string): ReadonlySet<string> {
  const names = new Set([name])
  // The loop also visits the names that it adds.
  for (const at of names) {
    const [target] = findSet(tree.nodes.get(at)?.entry?.sets, TYPE.CNAME)?.values ?? []
    if (target !== undefined && names.size < ALIASES_MAX) names.add(target.toLowerCase())
  }
  return names
}

/** The names that have each address. */
export class AddressHolders {
  /** Most addresses have one name, which a string holds in less memory than a set. */
  readonly #names = new Map<string, string | Set<string>>()

  namesOf(address: string): IteratorObject<string> {
    const names = this.#names.get(address) ?? []
    return Iterator.from(typeof names === 'string' ? [names] : names)
  }

  replace(name: string, before: NameEntry | undefined, after: NameEntry | undefined): void {
    for (const address of listAddresses(before)) {
      const names = this.#names.get(address)
      if (typeof names === 'object' && names.size > 1) names.delete(name)
      else this.#names.delete(address)
    }
    for (const address of listAddresses(after)) {
      const names = this.#names.get(address)
      if (typeof names === 'object') names.add(name)
      else this.#names.set(address, names === undefined ? name : new Set([names, name]))
    }
  }
}

export interface AddressMove {
  /** The type of `from`. */
  readonly type: number
  readonly from: string
  /** An address of the same type, or the target of an alias. Undefined deletes `from`. */
  readonly to: { readonly type: number; readonly value: string } | undefined
}

export function parseMove(from: string, to: string | undefined): AddressMove {
  if (parseIpBytes(from) === undefined) throw invalid(`"${shorten(from)}" is not a valid address`)
  const type = inferType(from)
  const move = { type, from: parseValue(type, from), to: undefined }
  if (to === undefined) return move
  const toType = inferType(to)
  if (toType !== type && toType !== TYPE.CNAME) {
    throw invalid('an address can move only to one of the same family, or to a host name')
  }
  return { ...move, to: { type: toType, value: parseValue(toType, to) } }
}

/** Returns the edit of one name that has the address. A name to which `to` leads stays as it is. */
export function planMove(
  tree: RecordTree,
  name: string,
  { type, from, to }: AddressMove,
): readonly RecordEdit[] {
  if (to === undefined) return [{ action: 'delete', name, type, values: [from] }]
  if (followAliases(tree, to.value.toLowerCase()).has(name)) return []
  const values = findSet(tree.nodes.get(name)?.entry?.sets, type)?.values ?? []
  if (to.type === type) {
    return [
      { action: 'set', name, type, values: values.map((it) => (it === from ? to.value : it)) },
    ]
  }
  if (values.length > 1) throw invalid(`${name} has other addresses, which an alias would replace`)
  return [{ action: 'set', name, type: to.type, values: [to.value] }]
}
