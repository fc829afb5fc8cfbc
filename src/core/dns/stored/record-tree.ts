import { PSEUDO_TYPE, TYPE } from '../protocol.ts'
import {
  listShortSets,
  findSet,
  hasShortName,
  listClaimedNames,
  withSerial,
  type DnsEntry,
  type HeadEntry,
  type NameEntry,
  type RecordSet,
  type ZoneEntry,
} from './storage-format.ts'
import { listSuffixes, parentOf } from './names.ts'
import { isAddressType } from './values.ts'

/** A name that has records or a zone, or an ancestor of such a name. */
export interface NameNode {
  readonly name: string
  readonly parent: NameNode | undefined
  children: Set<NameNode> | undefined
  entry: NameEntry | undefined
  zone: ZoneEntry | undefined
  /**
   * The names that have their PTR or their short name here, in alphabetical order. There are
   * several only between two writes of an import.
   */
  claims: readonly NameNode[] | undefined
}

/** The size that a record counts for beside its name and value, in characters. */
const RECORD_OVERHEAD = 32
const NAME_LENGTH_MAX = 254

/** The stored records and zones of a site, as a tree of names. Changing a name costs its depth. */
export class RecordTree {
  head: HeadEntry | undefined
  readonly #nodes = new Map<string, NameNode>()
  readonly #zones = new Map<string, ZoneEntry>()
  /** By domain, the number of names directly below it that have a short name. */
  readonly #shortCounts = new Map<string | undefined, number>()
  #recordCount = 0
  #length = 0

  /** The number of stored values. Neither an SOA nor a PTR that follows an address counts. */
  get recordCount(): number {
    return this.#recordCount
  }

  /** The size of all records in characters. */
  get length(): number {
    return this.#length
  }

  get zones(): ReadonlyMap<string, ZoneEntry> {
    return this.#zones
  }

  get nodes(): ReadonlyMap<string, NameNode> {
    return this.#nodes
  }

  apply(change: DnsEntry): void {
    if (change.kind === 'head') this.head = change.entry
    else if (change.kind === 'name') this.#putName(change.name, change.entry)
    else if (change.kind === 'zone') this.#putZone(change.name, change.entry)
  }

  /** Returns the entries from which `apply` builds a copy of the tree. */
  listEntries(): readonly DnsEntry[] {
    const entries: DnsEntry[] = []
    for (const { name, entry, zone } of this.#nodes.values()) {
      if (entry !== undefined) entries.push({ kind: 'name', name, entry })
      if (zone !== undefined) entries.push({ kind: 'zone', name, entry: zone })
    }
    return entries
  }

  /** Returns true if a name in the same domain as `name` has a short name. */
  hasShortNames(name: string): boolean {
    return this.#shortCounts.has(parentOf(name))
  }

  /**
   * Returns the name that a person means by one label: its own records, the name whose short name
   * it is, or the name in the only domain that has short names.
   */
  complete(name: string): string {
    const node = this.#nodes.get(name)
    if (parentOf(name) !== undefined || (node?.entry ?? node?.zone) !== undefined) return name
    const [domain = ''] = this.#shortCounts.size === 1 ? this.#shortCounts.keys() : []
    const full = (node && findClaimant(node)) ?? name + domain
    return full.length <= NAME_LENGTH_MAX ? full : name
  }

  /** Yields the hosts that one label could mean, in the domains that have short names. */
  *listHosts(label: string): Generator<string, void> {
    for (const domain of this.#shortCounts.keys()) {
      const name = label + (domain ?? '')
      if (this.#nodes.get(name)?.entry !== undefined) yield name
    }
  }

  /** Returns a name and the names below it, each before its children. */
  listSubtree(name: string, isLeftOut?: (node: NameNode) => boolean): readonly NameNode[] {
    const top = this.#nodes.get(name)
    const nodes = top === undefined ? [] : [top]
    // The loop also visits the nodes that it appends.
    for (const { children } of nodes) {
      for (const child of children ?? []) if (isLeftOut?.(child) !== true) nodes.push(child)
    }
    return nodes
  }

  /** Returns the names of a zone, without those of the stored zones below it. */
  listZone(apex: string): readonly NameNode[] {
    return this.listSubtree(apex, ({ zone }) => isComplete(zone))
  }

  /** Returns the NS records of the stored zones directly below a zone, and their glue, by name. */
  listDelegations(apex: string): ReadonlyMap<string, readonly RecordSet[]> {
    const found = new Map<string, readonly RecordSet[]>()
    for (const [name, zone] of this.#zones) {
      const child = this.#nodes.get(name)
      if (child === undefined || !isComplete(zone) || findDelegator(child) !== apex) continue
      const servers = listServedSets(child).filter(({ type }) => type === TYPE.NS)
      found.set(name, servers)
      for (const target of servers.flatMap(({ values }) => values)) {
        const node = this.#nodes.get(target.toLowerCase())
        if (node === undefined || !listSuffixes(node.name).includes(name)) continue
        const glue = listServedSets(node).filter(({ type }) => isAddressType(type))
        found.set(node.name, node === child ? [...servers, ...glue] : glue)
      }
    }
    return found
  }

  #putName(name: string, entry: NameEntry | undefined): void {
    const node = this.#ensure(name)
    const before = node.entry?.sets
    const after = entry?.sets
    node.entry = entry
    this.#recordCount += countValues(after) - countValues(before)
    this.#length += lengthOf(name, after) - lengthOf(name, before)
    const domain = node.parent?.name
    const growth = Number(hasShortName(after)) - Number(hasShortName(before))
    const shortCount = (this.#shortCounts.get(domain) ?? 0) + growth
    if (shortCount > 0) this.#shortCounts.set(domain, shortCount)
    else this.#shortCounts.delete(domain)
    for (const claimed of listClaimedNames(name, before)) {
      const target = this.#ensure(claimed)
      const others = target.claims?.filter((other) => other !== node)
      target.claims = others?.length === 0 ? undefined : others
      this.#prune(target)
    }
    for (const claimed of listClaimedNames(name, after)) {
      const target = this.#ensure(claimed)
      target.claims = target.claims?.concat(node).toSorted(compareNames) ?? [node]
    }
    this.#prune(node)
  }

  #putZone(apex: string, zone: ZoneEntry | undefined): void {
    const node = this.#ensure(apex)
    node.zone = zone
    if (zone === undefined) this.#zones.delete(apex)
    else this.#zones.set(apex, zone)
    this.#prune(node)
  }

  #ensure(name: string): NameNode {
    const existing = this.#nodes.get(name)
    if (existing !== undefined) return existing
    const parentName = parentOf(name)
    const parent = parentName === undefined ? undefined : this.#ensure(parentName)
    const node: NameNode = {
      name,
      parent,
      children: undefined,
      entry: undefined,
      zone: undefined,
      claims: undefined,
    }
    if (parent !== undefined) (parent.children ??= new Set()).add(node)
    this.#nodes.set(name, node)
    return node
  }

  #prune(node: NameNode): void {
    const isUsed = node.entry ?? node.zone ?? node.claims ?? node.children
    if (isUsed !== undefined || this.#nodes.get(node.name) !== node) return
    this.#nodes.delete(node.name)
    const { parent } = node
    if (parent === undefined) return
    parent.children?.delete(node)
    if (parent.children?.size === 0) parent.children = undefined
    this.#prune(parent)
  }
}

/** Returns true if a zone exists and its import, if any, has finished. */
export function isComplete(zone: ZoneEntry | undefined): zone is ZoneEntry {
  return zone !== undefined && zone.pendingSince === undefined
}

/** Returns the closest zone above a name, unless a DNAME is between them. */
function findDelegator({ parent }: NameNode): string | undefined {
  if (parent === undefined || findSet(parent.entry?.sets, TYPE.DNAME)) return undefined
  return isComplete(parent.zone) ? parent.name : findDelegator(parent)
}

/** Returns true if an unfinished import of a new zone has created the name. */
export function isStaged(node: NameNode): boolean {
  let at: NameNode | undefined = node
  while (at !== undefined && at.zone === undefined) at = at.parent
  return (node.entry?.since ?? -1) >= (at?.zone?.pendingSince ?? Infinity)
}

/** Returns the name whose PTR or short name this is, unless records of its own take precedence. */
export function findClaimant({ claims, entry, zone, parent }: NameNode): string | undefined {
  if (claims === undefined) return undefined
  if (parent === undefined && (entry ?? zone) !== undefined) return undefined
  if (findSet(entry?.sets, TYPE.PTR) ?? findSet(entry?.sets, TYPE.CNAME)) return undefined
  // Every member must choose the same name.
  return claims[0]?.name
}

/** Returns the name for which a lookup counts. A short name counts for its record. */
export function observedNameOf(node: NameNode): string {
  return (node.parent === undefined ? findClaimant(node) : undefined) ?? node.name
}

/** Returns the PTR or the short name's records. They are derived, so that they take no memory. */
export function listFollowingSets(node: NameNode): readonly RecordSet[] | undefined {
  const claimant = findClaimant(node)
  if (claimant === undefined) return undefined
  const sets = node.claims?.[0]?.entry?.sets ?? []
  if (node.parent === undefined) return listShortSets(sets)
  const addresses = findSet(sets, node.name.endsWith('.ip6.arpa.') ? TYPE.AAAA : TYPE.A)
  return addresses && [{ type: TYPE.PTR, ttl: addresses.ttl, values: [claimant] }]
}

function compareNames(a: NameNode, b: NameNode): number {
  return a.name < b.name ? -1 : 1
}

/** Takes a name's sorted sets. */
export function listReadable(sets: readonly RecordSet[]): readonly RecordSet[] {
  return sets.at(-1)?.type === PSEUDO_TYPE.UNREADABLE ? sets.slice(0, -1) : sets
}

/** Returns what DNS serves at a name: its records, and those that Cairn derives. */
export function listServedSets(node: NameNode): readonly RecordSet[] {
  const own = node.entry === undefined || isStaged(node) ? [] : listReadable(node.entry.sets)
  const following = listFollowingSets(node)
  const sets = following === undefined ? own : [...own, ...following]
  if (!isComplete(node.zone)) return sets
  const { soa, serial, ttl, servers } = node.zone
  const generated = findSet(own, TYPE.NS) ? [] : [{ type: TYPE.NS, ttl, values: servers }]
  return [{ type: TYPE.SOA, ttl, values: [withSerial(soa, serial)] }, ...generated, ...sets]
}

/** Returns false if only an unfinished import has created the name and those below it. */
export function isServedName(node: NameNode): boolean {
  return listServedSets(node).length > 0 || node.children?.values().some(isServedName) === true
}

export function countValues(sets: readonly RecordSet[] = []): number {
  return sets.reduce((sum, { values }) => sum + values.length, 0)
}

export function lengthOf(name: string, sets: readonly RecordSet[] = []): number {
  let length = sets.length === 0 ? 0 : name.length
  for (const { values, note = '' } of sets) {
    length += note.length
    for (const value of values) length += RECORD_OVERHEAD + value.length
  }
  return length
}
