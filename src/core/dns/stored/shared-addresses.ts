/** One line of a hosts file becomes several records, which must change together when it moves. */
import { invalid } from '../../../kernel/errors.ts'
import { parseIpBytes } from '../../../kernel/ip.ts'
import { TYPE } from '../protocol.ts'
import { shorten } from '../rdata/token-reader.ts'
import type { RecordEdit } from './edits.ts'
import { findAliasTarget, findSet, type NameEntry } from './storage-format.ts'
import { listSuffixes } from './names.ts'
import { findClaimant, type RecordTree } from './record-tree.ts'
import { inferType, parseValue } from './values.ts'

const ALIASES_MAX = 32

export function listAddresses(entry: NameEntry | undefined): readonly string[] {
  const v4 = findSet(entry?.sets, TYPE.A)?.values ?? []
  const v6 = findSet(entry?.sets, TYPE.AAAA)?.values
  return v6 === undefined ? v4 : [...v4, ...v6]
}

/** Returns a name and those to which it leads through aliases, short names and wildcards. */
export function followAliases(tree: RecordTree, name: string): ReadonlySet<string> {
  const names = new Set([name])
  // The loop also visits the names that it adds.
  for (const at of names) {
    const node = tree.nodes.get(at)
    const target =
      node?.entry === undefined
        ? ((node && findClaimant(node)) ?? findWildcard(tree, at))
        : findSet(node.entry.sets, TYPE.CNAME)?.values[0]
    if (target !== undefined && names.size < ALIASES_MAX) names.add(target.toLowerCase())
  }
  return names
}

function findWildcard(tree: RecordTree, name: string): string | undefined {
  const wildcards = listSuffixes(name)
    .slice(1)
    .map((suffix) => `*.${suffix}`)
  return wildcards.find((wildcard) => tree.nodes.get(wildcard)?.entry !== undefined)
}

/** The names that have each address. */
export class AddressHolders {
  /** Most addresses have one name, which a string holds in less memory than a set. */
  readonly #names = new Map<string, string | Set<string>>()

  namesOf(target: string): IteratorObject<string> {
    const names = this.#names.get(target) ?? []
    return Iterator.from(typeof names === 'string' ? [names] : names)
  }

  replace(name: string, before: NameEntry | undefined, after: NameEntry | undefined): void {
    for (const target of listAddresses(before)) {
      const names = this.#names.get(target)
      if (typeof names === 'object' && names.size > 1) names.delete(name)
      else this.#names.delete(target)
    }
    for (const target of listAddresses(after)) {
      const names = this.#names.get(target)
      if (typeof names === 'object') names.add(name)
      else this.#names.set(target, names === undefined ? name : new Set([names, name]))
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
  if (parseIpBytes(from) === undefined) {
    const message = `"${shorten(from)}" is not a valid address`
    throw invalid(message, { reason: 'bad_address', values: [shorten(from)] })
  }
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
  const { values = [], reverse } = findSet(tree.nodes.get(name)?.entry?.sets, type) ?? {}
  if (to.type === type) {
    if (to.value === from) return []
    const isReverse = reverse?.includes(from) || undefined
    return [
      { action: 'add', name, type, values: [to.value], isReverse },
      { action: 'delete', name, type, values: [from] },
    ]
  }
  if (followAliases(tree, to.value.toLowerCase()).has(name)) return []
  if (findAliasTarget(tree.nodes.get(name)?.entry?.sets) !== undefined)
    throw invalid(`${name} has an ALIAS, which a CNAME would replace: change that name first`)
  if (values.length > 1) throw invalid(`${name} has other addresses, which an alias would replace`)
  return [{ action: 'set', name, type: to.type, values: [to.value] }]
}
