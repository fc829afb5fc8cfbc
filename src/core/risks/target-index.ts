import { canonicalLabels } from '../dns/labels.ts'
import { TYPE } from '../dns/protocol.ts'
import { parentOf } from '../dns/stored/names.ts'
import { findAliasTarget, findSet, type RecordSet } from '../dns/stored/storage-format.ts'

/** Returns the name to which a name's records lead, or undefined if the name is no alias. */
export function aliasTargetOf(sets: readonly RecordSet[] | undefined): string | undefined {
  return findSet(sets, TYPE.CNAME)?.values[0]?.toLowerCase() ?? findAliasTarget(sets)
}

/** Splits a name in the service zone `apex` into its query prefixes and its other labels. */
export function splitServiceName(
  name: string,
  apex: string,
): Readonly<Record<'prefixes' | 'labels', readonly string[]>> {
  const all = name === apex ? [] : name.slice(0, -apex.length - 1).split('.')
  const first = all.findIndex((label) => !label.startsWith('_'))
  const count = first < 0 ? all.length : first
  return { prefixes: all.slice(0, count), labels: all.slice(count) }
}

/** Finds the aliases that point to a name, or to any name in a domain. */
export class TargetIndex<Alias> {
  readonly #serviceZones: readonly string[]
  readonly #aliases = new MultiMap<Alias>()
  /** The targets and their ancestors, by parent. */
  readonly #children = new MultiMap<string>()

  constructor(serviceZones: Iterable<string>) {
    this.#serviceZones = [...serviceZones]
  }

  add(target: string | undefined, alias: Alias): void {
    if (target === undefined) return
    let key = this.#keyOf(target)
    this.#aliases.add(key, alias)
    for (let parent; (parent = parentOf(key)) !== undefined; key = parent) {
      this.#children.add(parent, key)
    }
  }

  delete(target: string | undefined, alias: Alias): void {
    if (target === undefined) return
    let key = this.#keyOf(target)
    this.#aliases.delete(key, alias)
    for (let parent; (parent = parentOf(key)) !== undefined; key = parent) {
      if (this.#aliases.has(key) || this.#children.has(key)) return
      this.#children.delete(parent, key)
    }
  }

  /** For a service, the result includes the aliases of its namesakes in other groups. */
  aliasesOf(target: string): IteratorObject<Alias> {
    return this.#aliases.get(this.#keyOf(target))
  }

  *aliasesBelow(domain: string): Generator<Alias, void> {
    for (const child of this.#children.get(domain)) {
      yield* this.#aliases.get(child)
      yield* this.aliasesBelow(child)
    }
  }

  all(): IteratorObject<Alias> {
    return this.#aliases.values()
  }

  /** All spellings of a service share a key, which no change of a namespace's alias affects. */
  #keyOf(target: string): string {
    const apex = this.#serviceZones.find((zone) => target.endsWith(`.${zone}`))
    const labels = apex && canonicalLabels(splitServiceName(target, apex).labels)
    return labels ? labels.slice(0, Math.max(1, labels.length - 2)).join(' ') : target
  }
}

class MultiMap<Value> {
  /** Most keys have one value, which takes less memory without a set. */
  readonly #single = new Map<string, Value>()
  readonly #several = new Map<string, Set<Value>>()

  has(key: string): boolean {
    return this.#single.has(key) || this.#several.has(key)
  }

  get(key: string): IteratorObject<Value> {
    const only = this.#single.get(key)
    return (only === undefined ? (this.#several.get(key) ?? []) : [only]).values()
  }

  *values(): Generator<Value, undefined> {
    yield* this.#single.values()
    for (const values of this.#several.values()) yield* values
  }

  add(key: string, value: Value): void {
    if (this.#several.get(key)?.add(value) !== undefined) return
    const first = this.#single.getOrInsert(key, value)
    if (first === value) return
    this.#single.delete(key)
    this.#several.set(key, new Set([first, value]))
  }

  delete(key: string, value: Value): void {
    if (this.#single.get(key) === value) this.#single.delete(key)
    const values = this.#several.get(key)
    if (values?.delete(value) === true && values.size === 0) this.#several.delete(key)
  }
}
