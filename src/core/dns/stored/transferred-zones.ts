/**
 * Decides whether a secondary gets a stored zone whole, or only the difference to its own copy.
 *
 * A secondary states only the serial that it has. That does not say which records it has, because a
 * restore, a zone file or another primary may have used the same serial for other records. A wrong
 * difference would corrupt the secondary for good, whereas a whole zone only costs time. So a
 * secondary gets a difference only if all of this holds:
 *
 * 1. The zone's journal has that serial. A journal begins with the zone's first transfer. It lists
 *    what each later change has replaced, and is deleted at any event other than an ordinary
 *    change, such as a restore or a jump of the serial. `apply` keeps the journals.
 * 2. The journal has a receipt for the secondary's address: this server has sent it one of the
 *    journal's versions. `plan` writes and checks the receipts.
 * 3. The serial is not in doubt. A serial is in doubt if a deleted journal had it, or if a
 *    secondary had it before the zone did. This covers two secondaries behind one address, of which
 *    only one has earned the receipt.
 */
import { parseName } from '../name.ts'
import { PSEUDO_TYPE, TYPE } from '../protocol.ts'
import { planTransfer, type TransferPlan } from '../transfer/plan.ts'
import type { ServedZone } from '../transfer/secondary-watch.ts'
import { isNewerSerial } from '../transfer/serial.ts'
import type { ZoneRecord } from '../zone-file/diagnostics.ts'
import { nextSerial } from './draft.ts'
import { listSuffixes } from './names.ts'
import {
  isComplete,
  isStaged,
  listReadable,
  listServedSets,
  RecordTree,
  type NameNode,
} from './record-tree.ts'
import { findSet, isSameEntry, listClaimedNames, mailboxIn } from './storage-format.ts'
import type { DnsEntry, RecordSet, ZoneEntry } from './storage-format.ts'
import { toRdata } from './values.ts'
import { ZoneJournal, type SetsByName } from './zone-journal.ts'

/** The size of all journals in characters, which suffices for about 3,000 small changes. */
const JOURNALS_LENGTH_MAX = 1 << 20
const DOUBTS_MAX = 10_000

type NamedSets = readonly [name: string, sets: readonly RecordSet[]]

export interface TransferClient {
  readonly address: string
  /** The client's serial for IXFR, or undefined for AXFR. */
  readonly serial: number | undefined
  /** True if the server lists secondaries. */
  readonly hasSecondaries: boolean
}

/** The transfer thread's copy of the stored zones, with the journals of their transfers. */
export class TransferredZones {
  readonly #tree = new RecordTree()
  readonly #journals = new Map<string, ZoneJournal>()
  /** As `ZONE SERIAL`, the serials that may have stood for other records, oldest first. */
  readonly #doubts = new Set<string>()

  get served(): readonly ServedZone[] {
    const complete = [...this.#tree.zones].filter(([, entry]) => isComplete(entry))
    return complete.map(([zone, { serial, soa }]) => {
      return { zone, serial, mailbox: mailboxIn(soa), isSigned: false }
    })
  }

  has(apex: string): boolean {
    return isComplete(this.#tree.zones.get(apex))
  }

  /** Applies whole writes. Returns the zones that have a new serial. */
  apply(entries: readonly DnsEntry[]): readonly string[] {
    this.#endBrokenJournals(entries)
    const versions = Array.from(this.#listAffectedNames(entries), ([apex, names]) => {
      return { apex, names, serial: this.#serialOf(apex), before: this.#read(apex, names) }
    })
    for (const entry of entries) this.#tree.apply(entry)
    for (const { apex, names, serial, before } of versions) {
      const replaced = findReplaced(before, this.#read(apex, names))
      if (serial !== this.#serialOf(apex)) this.#journals.get(apex)?.append(serial, replaced)
      else if (replaced.size > 0) this.endJournal(apex)
    }
    this.#trimJournals()
    const changed = entries.filter((entry) => entry.kind === 'zone').map(({ name }) => name)
    return [...new Set(changed)].filter((apex) => this.has(apex))
  }

  /** Gives every client the whole zone at its next transfer. */
  endJournal(apex: string): void {
    const journal = this.#journals.get(apex)
    if (journal === undefined) return
    for (const serial of [...journal.serials, this.#serialOf(apex)]) this.doubt(apex, serial)
    this.#journals.delete(apex)
  }

  /** Notes that a secondary may have this serial with other records than the journal's. */
  doubt(apex: string, serial: number): void {
    this.#doubts.add(`${apex} ${serial}`)
    if (this.#doubts.size > DOUBTS_MAX) this.#doubts.delete(this.#doubts.keys().next().value ?? '')
  }

  /** Decides what a client gets, and remembers it. Returns undefined for an unknown zone. */
  plan(
    apex: string,
    { address, serial, hasSecondaries }: TransferClient,
  ): TransferPlan | undefined {
    const node = this.#tree.nodes.get(apex)
    const soa = findSoa(apex, node && listServedSets(node))
    if (soa === undefined) return undefined
    const current = this.#serialOf(apex)
    if (serial !== undefined && !isNewerSerial(current, serial)) {
      if (serial !== current) this.doubt(apex, serial)
      return { result: 'current', records: [soa] }
    }
    const journal = this.#journals.getOrInsertComputed(apex, () => new ZoneJournal())
    const isDoubted = serial === undefined || this.#doubts.has(`${apex} ${serial}`)
    const old = isDoubted ? undefined : journal.findOldSets(address, serial)
    const wasBehind = serial !== undefined
    // An AXFR from a secondary's host may be an operator's test, which the secondary never sees.
    if (wasBehind || !hasSecondaries) journal.addReceipt(address, { serial: current, wasBehind })
    const oldSoa = findSoa(apex, old?.get(apex))
    if (old === undefined || oldSoa === undefined)
      return planTransfer({ soa, records: toRecords(this.#listAll(apex)) }, undefined)
    // All versions are condensed into one difference (RFC 1995 §6).
    const now = this.#read(apex, old.keys())
    const removed = old.entries().map(([name, sets]) => subtract(name, sets, now.get(name)))
    const added = old.entries().map(([name, sets]) => subtract(name, now.get(name), sets))
    const records = [soa, oldSoa, ...toRecords(removed), soa, ...toRecords(added), soa]
    return { result: 'delta', records }
  }

  /** Only ordinary changes continue a journal, and each of those raises the serial by one. */
  #endBrokenJournals(entries: readonly DnsEntry[]): void {
    const latest = new Map<string, ZoneEntry | undefined>()
    for (const change of entries) {
      if (change.kind === 'head' && change.entry?.restoredAt !== this.#tree.head?.restoredAt) {
        for (const apex of this.#journals.keys()) this.endJournal(apex)
      }
      if (change.kind !== 'zone') continue
      const { name, entry } = change
      const before = latest.getOrInsert(name, this.#tree.zones.get(name))
      latest.set(name, entry)
      if (isComplete(before) && isComplete(entry)) {
        if (entry.serial !== nextSerial(before.serial)) this.endJournal(name)
      } else {
        // A zone that comes or goes takes names from the enclosing zone, or gives them back.
        for (const apex of listSuffixes(name)) this.endJournal(apex)
      }
    }
  }

  /** By each zone with a journal, returns the names below it that the entries may change. */
  #listAffectedNames(entries: readonly DnsEntry[]): ReadonlyMap<string, ReadonlySet<string>> {
    const affected = new Map<string, Set<string>>()
    for (const change of this.#journals.size === 0 ? [] : entries) {
      if (change.kind !== 'name' && change.kind !== 'zone') continue
      const { name } = change
      const states = change.kind === 'name' ? [this.#tree.nodes.get(name)?.entry, change.entry] : []
      for (const at of [name, ...states.flatMap((entry) => listClaimedNames(name, entry?.sets))]) {
        for (const apex of listSuffixes(at).filter((suffix) => this.#journals.has(suffix)))
          affected.getOrInsertComputed(apex, () => new Set()).add(at)
      }
    }
    return affected
  }

  /** Returns what a transfer of the zone has at the given names and in all its delegations. */
  #read(apex: string, names: Iterable<string>): SetsByName {
    const found = new Map(this.#tree.listDelegations(apex))
    for (const name of names) {
      const node = this.#tree.nodes.get(name)
      const zone = listSuffixes(name).find((suffix) => this.has(suffix))
      if (node !== undefined && zone === apex) found.set(name, listServedSets(node))
    }
    return found
  }

  /**
   * Lists a whole zone. Entries are immutable, so the list stays one version for as long as a
   * transfer takes. To need little memory, it is kept as two flat arrays, and a name that serves
   * only its own records is represented by its entry, whose sets are unpacked when they are sent.
   */
  #listAll(apex: string): Iterable<NamedSets> {
    const nodes = this.#tree.listZone(apex)
    const contents = nodes.map((node) =>
      servesOnlyItsEntry(node) ? node.entry : { sets: listServedSets(node) },
    )
    const delegations = this.#tree.listDelegations(apex)
    return (function* (): Generator<NamedSets> {
      for (const [index, { name }] of nodes.entries())
        yield [name, listReadable(contents[index]?.sets ?? [])]
      yield* delegations
    })()
  }

  /** The longest journal gives way, so that a busy zone does not displace the quiet ones. */
  #trimJournals(): void {
    const all = [...this.#journals.values()]
    while (all.reduce((sum, { length }) => sum + length, 0) > JOURNALS_LENGTH_MAX)
      all.reduce((longest, each) => (each.length > longest.length ? each : longest)).dropOldest()
  }

  #serialOf(apex: string): number {
    return this.#tree.zones.get(apex)?.serial ?? 0
  }
}

/** Returns true if no PTR, short name or zone adds records to a name, and no import hides it. */
function servesOnlyItsEntry(node: NameNode): boolean {
  return node.claims === undefined && node.zone === undefined && !isStaged(node)
}

/** Returns the former sets of the names that differ. */
function findReplaced(before: SetsByName, after: SetsByName): SetsByName {
  const replaced = new Map<string, readonly RecordSet[]>()
  for (const name of new Set([...before.keys(), ...after.keys()])) {
    const sets = before.get(name) ?? []
    if (!isSameEntry(sets, after.get(name) ?? [])) replaced.set(name, sets)
  }
  return replaced
}

/** Returns the records that `others` lacks. A record with another TTL is another record. */
function subtract(
  name: string,
  sets: readonly RecordSet[] | undefined,
  others: readonly RecordSet[] | undefined,
): NamedSets {
  const remainder = sets?.map(({ type, ttl, values }) => {
    const other = findSet(others, type)
    const kept = new Set(other?.ttl === ttl ? other.values : [])
    return { type, ttl, values: values.filter((value) => !kept.has(value)) }
  })
  return [name, remainder ?? []]
}

function findSoa(apex: string, sets: readonly RecordSet[] | undefined): ZoneRecord | undefined {
  const set = findSet(sets, TYPE.SOA)
  if (set === undefined) return undefined
  const { type, ttl, values } = set
  return { owner: parseName(apex), type, ttl, rdata: toRdata(type, values[0] ?? '') }
}

/** Yields all records except the SOA. An expanded ALIAS would freeze health and bypass views. */
function* toRecords(names: Iterable<NamedSets>): Iterable<ZoneRecord> {
  for (const [name, sets] of names) {
    const owner = parseName(name)
    for (const { type, ttl, values } of sets) {
      if (type === TYPE.SOA || type === PSEUDO_TYPE.ALIAS) continue
      for (const value of values) yield { owner, type, ttl, rdata: toRdata(type, value) }
    }
  }
}
