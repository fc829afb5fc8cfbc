import type { EntryChange } from '../../store/write.ts'
import { TYPE } from '../protocol.ts'
import type { SecondarySerial } from '../transfer/secondary-serial.ts'
import { isNewerSerial } from '../transfer/serial.ts'
import {
  listClaimedNames,
  findSet,
  HEAD_KEY,
  isEditedSet,
  isSameEntry,
  listClaims,
  compareTypes,
  toNameChange,
  toEntryChange,
  ZONE_PREFIX,
  type NameEntry,
  type RecordSet,
  type ZoneEntry,
} from './storage-format.ts'
import { listSuffixes, parentOf } from './names.ts'
import { countValues, isComplete, lengthOf, type RecordTree } from './record-tree.ts'

export interface Replacement<Entry> {
  readonly before: Entry | undefined
  readonly after: Entry | undefined
}

/** The change of one record set. */
export interface SetChange extends Replacement<RecordSet> {
  readonly name: string
  readonly type: number
}

/** Changes that are not written yet, as a view of the tree with those changes applied. */
export class RecordDraft {
  readonly tree: RecordTree
  readonly #names = new Map<string, Replacement<NameEntry>>()
  readonly #zones = new Map<string, Replacement<ZoneEntry>>()
  /** The names that have been given a claim to each reverse or short name. */
  readonly #claimants = new Map<string, Set<string>>()
  /** The zones whose serial the changes raise. */
  readonly #touched = new Set<string>()
  #addedRecords = 0
  #addedLength = 0

  constructor(tree: RecordTree) {
    this.tree = tree
  }

  get names(): ReadonlyMap<string, Replacement<NameEntry>> {
    return this.#names
  }

  get zones(): ReadonlyMap<string, Replacement<ZoneEntry>> {
    return this.#zones
  }

  get isEmpty(): boolean {
    return this.#names.size + this.#zones.size === 0
  }

  /** An upper bound of the number of store entries that the draft changes. */
  get entryCount(): number {
    return 1 + this.#names.size + this.#zones.size + this.#touched.size
  }

  /** How many records, and how many characters, the draft adds. Negative if it removes more. */
  get growth(): { readonly records: number; readonly length: number } {
    return { records: this.#addedRecords, length: this.#addedLength }
  }

  /** The number that the draft's write will have. */
  get number(): number {
    return (this.tree.head?.number ?? 0) + 1
  }

  setsOf(name: string): readonly RecordSet[] {
    const change = this.#names.get(name)
    return (change === undefined ? this.tree.nodes.get(name)?.entry : change.after)?.sets ?? []
  }

  zoneAt(apex: string): ZoneEntry | undefined {
    const change = this.#zones.get(apex)
    return change === undefined ? this.tree.zones.get(apex) : change.after
  }

  /** Returns the names that have their PTR or their short name at `target`. */
  listClaimants(target: string): readonly string[] {
    const stored = this.tree.nodes.get(target)?.claims?.map(({ name }) => name) ?? []
    return [...new Set([...stored, ...(this.#claimants.get(target) ?? [])])].filter(
      (name) =>
        !this.#names.has(name) || listClaimedNames(name, this.setsOf(name)).includes(target),
    )
  }

  /** Replaces all records of a name. */
  put(name: string, unsorted: readonly RecordSet[]): void {
    const sets = unsorted.toSorted(compareTypes)
    const current = this.setsOf(name)
    const isVisible = listSetChanges(name, current, sets).length > 0
    if (!isVisible && hasSameMarks(current, sets)) return
    this.#addedRecords += countValues(sets) - countValues(current)
    this.#addedLength += lengthOf(name, sets) - lengthOf(name, current)
    const { before } = this.#names.get(name) ?? { before: this.tree.nodes.get(name)?.entry }
    const after = sets.length === 0 ? undefined : { since: this.number, ...before, sets }
    const isUndone =
      listSetChanges(name, before?.sets, sets).length === 0 && hasSameMarks(before?.sets, sets)
    if (isUndone) this.#names.delete(name)
    else this.#names.set(name, { before, after })
    // A mark changes no answer, so secondaries need no new serial for it.
    if (!isVisible) return
    this.#touch(name)
    const claims = [listClaims(name, current), listClaims(name, sets)] as const
    if (!isSameEntry(...claims)) for (const [target] of claims.flat()) this.#touch(target)
    for (const [target] of claims[1]) {
      this.#claimants.getOrInsertComputed(target, () => new Set()).add(name)
    }
  }

  /** Replaces a zone's entry. The caller chooses the serial. */
  putZone(apex: string, after: ZoneEntry | undefined): void {
    const before = this.tree.zones.get(apex)
    if (isSameEntry(before, after)) return
    this.#zones.set(apex, { before, after })
    // The enclosing zone loses or regains the names, and has the delegation.
    const parent = parentOf(apex)
    const isSame =
      isComplete(before) === isComplete(after) &&
      before?.ttl === after?.ttl &&
      isSameList(before?.servers, after?.servers)
    if (parent !== undefined && !isSame) this.#touch(parent)
  }

  listChanges(): readonly SetChange[] {
    return [...this.#names].flatMap(([name, { before, after }]) =>
      listSetChanges(name, before?.sets, after?.sets),
    )
  }

  /** Returns the write: the head, the names, the zones, and a higher serial for each other zone. */
  toEntries(
    by: string | undefined,
    secondaries: readonly SecondarySerial[] = [],
  ): readonly EntryChange[] {
    const zones = new Map(this.#zones.entries().map(([apex, { after }]) => [apex, after]))
    for (const apex of this.isEmpty ? [] : this.#touched) {
      const zone = this.zoneAt(apex)
      if (zone === undefined || zones.has(apex)) continue
      zones.set(apex, { ...zone, serial: nextUnusedSerial(apex, zone.serial, secondaries) })
    }
    return [
      toEntryChange(HEAD_KEY, { ...this.tree.head, number: this.number, by }),
      ...this.#names.entries().map(([name, { after }]) => toNameChange(name, after)),
      ...zones.entries().map(([apex, zone]) => toEntryChange(ZONE_PREFIX + apex, zone)),
    ]
  }

  #touch(name: string): void {
    if (this.tree.zones.size === 0) return
    let child: string | undefined
    for (const apex of listSuffixes(name)) {
      if (!isComplete(this.tree.zones.get(apex))) continue
      if (child === undefined || this.#isInDelegation(name, child)) this.#touched.add(apex)
      child = apex
    }
  }

  /** Returns true if the parent of the zone `apex` may have a copy of the name's records. */
  #isInDelegation(name: string, apex: string): boolean {
    const servers = findSet(this.setsOf(apex), TYPE.NS)?.values ?? this.zoneAt(apex)?.servers ?? []
    return name === apex || servers.some((server) => server.toLowerCase() === name)
  }
}

/** Returns the lowest serial that is newer than all the given ones (RFC 1982). */
export function nextSerial(first: number, ...others: readonly (number | undefined)[]): number {
  let newest = first
  for (const other of others)
    if (other !== undefined && isNewerSerial(other, newest)) newest = other
  // Some secondaries take 0 for "no zone".
  return (newest + 1) >>> 0 || 1
}

/**
 * Returns the serial of a zone's next version, skipping those that its secondaries already have.
 *
 * A secondary is ahead after the import of an outdated file, and ordinary changes then approach its
 * serial. If one of them took that serial, the secondary would seem current with other records. A
 * secondary that signs the zone does not count, because its serials are its own.
 */
function nextUnusedSerial(
  apex: string,
  current: number,
  secondaries: readonly SecondarySerial[],
): number {
  const copies = secondaries.filter(({ zone, state }) => zone === apex && state !== 'signing')
  const used = new Set(copies.map(({ serial }) => serial))
  let next = nextSerial(current)
  while (used.has(next)) next = nextSerial(next)
  return next
}

export function listSetChanges(
  name: string,
  from: readonly RecordSet[] = [],
  to: readonly RecordSet[] = [],
): readonly SetChange[] {
  const types = new Set([...from, ...to].map(({ type }) => type))
  return [...types]
    .map((type) => ({ name, type, before: findSet(from, type), after: findSet(to, type) }))
    .filter(({ before, after }) => !isSameSet(before, after))
}

/** Returns true if the same sets count as edited in two lists that have the same types. */
function hasSameMarks(
  before: readonly RecordSet[] | undefined,
  after: readonly RecordSet[],
): boolean {
  return after.every((set) => isEditedSet(set) === isEditedSet(findSet(before, set.type) ?? set))
}

function isSameSet(a: RecordSet | undefined, b: RecordSet | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  return a.owner === b.owner && hasSameRecords(a, b)
}

/** Compares two sets of one type, whatever their owners and the order of their values. */
export function hasSameRecords(a: RecordSet, b: RecordSet): boolean {
  if (a.ttl !== b.ttl || a.short !== b.short || a.note !== b.note) return false
  return isSameList(a.values, b.values) && isSameList(a.reverse, b.reverse)
}

function isSameList(a: readonly string[] = [], b: readonly string[] = []): boolean {
  return a.length === b.length && (a.length === 0 || new Set(a).isSubsetOf(new Set(b)))
}

/** Describes a set in one line, for logs, the history and commands. Empty if there is none. */
export function describeSet(set: RecordSet | undefined): string {
  if (set === undefined) return ''
  const { values, ttl, reverse = [], short, owner, note } = set
  const which = reverse.length < values.length ? ` for ${reverse.join(' ')}` : ''
  const notes = [
    `TTL ${ttl}`,
    reverse.length > 0 && `reverse${which}`,
    short && 'short name',
    owner && `owner ${owner}`,
  ]
  return `${values.join(', ')} (${notes.filter(Boolean).join(', ')})${note ? ` # ${note}` : ''}`
}
