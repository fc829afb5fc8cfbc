/**
 * Compiles stored records into the zone table, name by name. A stored name covers whatever a zone
 * file or an instance has under the same key, so neither of those writers needs to know of it.
 * The work is a queue of jobs, which the owner runs in slices. A job reads the current tree, so the
 * table equals the tree whenever the queue is empty.
 */
import { CairnError } from '../../../kernel/errors.ts'
import type { NodeContent } from '../compile/node-block.ts'
import type { ZoneImage } from '../compile/zone-image.ts'
import type { ZoneTable } from '../compile/zone-table.ts'
import { formatName, parseName, ROOT } from '../name.ts'
import { TYPE } from '../protocol.ts'
import { BLOCK_FLAG } from '../table/layout.ts'
import { findAliasTarget, findSet, type RecordSet } from './storage-format.ts'
import { findNameSource, hidesRecords, type NameSource, type OtherZones } from './name-source.ts'
import { listSuffixes } from './names.ts'
import {
  isComplete,
  isServedName,
  isStaged,
  listServedSets,
  observedNameOf,
} from './record-tree.ts'
import type { NameNode, RecordTree } from './record-tree.ts'
import { isAddressType, toRdata } from './values.ts'

/** One step of a job takes some microseconds. */
type Job = Generator<undefined, void>

/** A zone number, and the copy of its apex from which negative answers take the SOA. */
interface ZoneSlot {
  readonly number: number
  block: number
}

export class StoredTable implements OtherZones {
  readonly services: ReadonlySet<string>
  /** The zone number of each generated reverse zone. */
  readonly reverse: ReadonlyMap<string, number>
  readonly files: Map<string, ZoneImage> = new Map()
  /** The error of a name that did not fit in the table. `retry` clears it. */
  failure: string | undefined
  /** While true, no job runs, because the tree mixes two states of the store. */
  isPaused = false
  readonly #table: ZoneTable
  readonly #tree: RecordTree
  readonly #jobs: Job[] = []
  /** The stored zones that the table serves, or that only a file keeps it from serving. */
  readonly #zones = new Map<string, ZoneSlot>()
  readonly #freeSlots: ZoneSlot[] = []
  /** The zone of all records outside zones. Its apex has no name and no SOA. */
  #looseSlot: ZoneSlot | undefined
  /** The apex of the zone that hides each hidden name, and the number of names by that apex. */
  readonly #hidden = new Map<string, string>()
  readonly #hiddenCounts = new Map<string, number>()

  /** Calls `onFileChange` when the table has followed a change of the zone files. */
  constructor(table: ZoneTable, tree: RecordTree, onFileChange: () => void) {
    this.#table = table
    this.#tree = tree
    const { names, reverse } = table.generatedZones
    this.services = new Set(names.map(({ apex }) => formatName(apex)))
    this.reverse = new Map(reverse.map(({ apex, zone }) => [formatName(apex), zone]))
    table.followFiles((apex, image) => this.#followFile(formatName(apex), image, onFileChange))
  }

  get isFull(): boolean {
    return this.#table.isFull
  }

  get isIdle(): boolean {
    return this.#jobs.length === 0
  }

  /** The number of names with stored records that each zone of another kind hides. */
  get hiddenCounts(): ReadonlyMap<string, number> {
    return this.#hiddenCounts
  }

  isHidden(name: string): boolean {
    return this.#hidden.has(name)
  }

  /** Queues names and their ancestors: empty non-terminals, wildcards' parents and SOAs. */
  updateNames(names: Iterable<string>): void {
    const all = new Set<string>()
    for (const name of names) for (const suffix of listSuffixes(name)) all.add(suffix)
    this.#jobs.push(this.#compileAll([...all].toSorted((a, b) => b.length - a.length)))
  }

  /** Queues a name and all names below it, after its zone or delegation has changed. */
  updateSubtree(name: string): void {
    this.#jobs.push(this.#compileSubtree(name))
  }

  /** Queues all names, as at a start or after a failure. */
  updateAll(): void {
    this.failure = undefined
    const zones = new Set([...this.#tree.zones.keys(), ...this.#zones.keys()])
    // Inner zones come first, so that an outer zone never denies their names.
    const apexes = [...zones].toSorted((a, b) => b.length - a.length)
    for (const apex of apexes) this.updateSubtree(apex)
    const tops = this.#tree.nodes.values().filter(({ parent }) => parent === undefined)
    const others = tops.flatMap(({ name }) =>
      zones.has(name) ? [] : this.#tree.listSubtree(name, (node) => zones.has(node.name)),
    )
    this.#jobs.push(this.#compileAll(Array.from(others, ({ name }) => name).toReversed()))
  }

  /** Runs up to `steps` steps of the queued jobs. Returns true if it could run more. */
  run(steps: number): boolean {
    for (let i = 0; i < steps && !this.isPaused && !this.isIdle; i++) {
      try {
        if (this.#jobs[0]?.next().done === true) this.#jobs.shift()
      } catch (error) {
        this.#recordFailure(error)
      }
    }
    this.#table.reclaim()
    return !this.isPaused && !this.isIdle
  }

  *#followFile(apex: string, image: ZoneImage | undefined, onDone: () => void): Job {
    const wasServed = this.files.has(apex)
    if (image === undefined) this.files.delete(apex)
    else this.files.set(apex, image)
    if (this.#tree.nodes.size === 0) return
    if (wasServed !== this.files.has(apex)) {
      if (apex === '.') this.updateAll()
      else this.updateSubtree(apex)
    }
    while (this.run(16)) yield undefined
    onDone()
  }

  /**
   * A zone denies the names that it lacks, so it appears from its leaves to its apex, and
   * disappears in the opposite order.
   */
  *#compileSubtree(name: string): Job {
    const zone = this.#tree.zones.get(name)
    const slot = this.#zones.get(name)
    const listNames = (): readonly string[] => this.#tree.listSubtree(name).map((at) => at.name)
    if (slot !== undefined && !isComplete(zone)) {
      yield* this.#table.setStoredZone(parseName(name), false)
      this.#zones.delete(name)
      yield* this.#compileAll([name, ...listNames()])
      this.#freeSlots.push(slot)
      return
    }
    const node = this.#tree.nodes.get(name)
    if (slot === undefined && isComplete(zone) && node !== undefined) {
      const added = this.#freeSlots[0] ?? { number: this.#table.writer.allocateZone(), block: 0 }
      this.#freeSlots[0] = added
      const content = contentOf(name, added.number, BLOCK_FLAG.APEX, listServedSets(node))
      this.#setApex(added, content)
      this.#freeSlots.shift()
      this.#zones.set(name, added)
    }
    yield* this.#compileAll(listNames().toReversed())
    if (this.#zones.has(name)) yield* this.#table.setStoredZone(parseName(name), true)
  }

  *#compileAll(names: readonly string[]): Job {
    for (const name of names) {
      try {
        this.#compile(name)
      } catch (error) {
        this.#recordFailure(error)
      }
      yield undefined
    }
  }

  #recordFailure(error: unknown): void {
    if (!(error instanceof CairnError)) throw error
    this.failure = error.message
  }

  #compile(name: string): void {
    const { writer } = this.#table
    const node = this.#tree.nodes.get(name)
    const source = findNameSource(name, this.#zones, this, node && listAncestry(node))
    const slot = this.#zones.get(name)
    // The zone has been deleted, and a later job removes it from the table.
    if (slot !== undefined && !isComplete(node?.zone)) return
    this.#recordHidden(name, node !== undefined && this.#isLost(node, source), source.apex)
    const content = node && !hidesRecords(source) ? this.#contentOf(node, source) : undefined
    if (content === undefined) return writer.uncover(parseName(name))
    if (slot !== undefined) this.#setApex(slot, content)
    const observed = node === undefined ? name : observedNameOf(node)
    writer.cover({
      ...content,
      observedName: observed === name ? content.owner : parseName(observed),
    })
  }

  #contentOf(node: NameNode, { kind, apex }: NameSource): NodeContent | undefined {
    const { name } = node
    const wildcard = node.children && this.#tree.nodes.get(`*.${name}`)
    let flags = wildcard === undefined || !isServedName(wildcard) ? 0 : BLOCK_FLAG.WILDCARD
    const all = listServedSets(node)
    const sets = kind === 'stored' ? all : all.filter(({ type }) => !needsZone(type))
    if (kind === 'none') {
      if (sets.length === 0 && flags === 0) return undefined
      flags |= BLOCK_FLAG.LOOSE | (sets.length === 0 ? BLOCK_FLAG.WILDCARD_ONLY : 0)
      return contentOf(name, this.#looseZone(), flags, sets)
    }
    if (all.length === 0 && !isServedName(node)) return undefined
    if (apex.endsWith('.arpa.') && listSuffixes(apex).some((suffix) => this.reverse.has(suffix))) {
      flags |= BLOCK_FLAG.AMONG_INSTANCES
    }
    if (kind === 'reverse') return contentOf(name, this.reverse.get(apex) ?? 0, flags, sets)
    return contentOf(
      name,
      this.#zones.get(apex)?.number ?? 0,
      flags | flagsIn(apex, node, sets),
      sets,
    )
  }

  /** Returns true if the source hides records, other than a delegation to it and its glue. */
  #isLost(node: NameNode, source: NameSource): boolean {
    if (!hidesRecords(source) || (node.entry ?? node.zone ?? node.claims) === undefined)
      return false
    const top = this.#tree.nodes.get(source.apex)
    return top?.zone !== undefined || findSet(top?.entry?.sets, TYPE.NS) === undefined
  }

  #recordHidden(name: string, isHidden: boolean, apex: string): void {
    const counts = this.#hiddenCounts
    const before = this.#hidden.get(name)
    if (before !== undefined) {
      this.#hidden.delete(name)
      counts.set(before, (counts.get(before) ?? 0) - 1)
      if (counts.get(before) === 0) counts.delete(before)
    }
    if (!isHidden) return
    this.#hidden.set(name, apex)
    counts.set(apex, (counts.get(apex) ?? 0) + 1)
  }

  #looseZone(): number {
    const slot = (this.#looseSlot ??= { number: this.#table.writer.allocateZone(), block: 0 })
    if (slot.block === 0) {
      this.#setApex(slot, { owner: ROOT, zone: slot.number, flags: BLOCK_FLAG.LOOSE, sets: [] })
    }
    return slot.number
  }

  #setApex(slot: ZoneSlot, content: NodeContent): void {
    const { writer } = this.#table
    const block = writer.makeNode(content)
    writer.setApex(slot.number, block)
    writer.retire(slot.block)
    slot.block = block
  }
}

/** Like `listSuffixes`, but these strings already exist, and V8 has their hashes. */
function listAncestry(node: NameNode): readonly string[] {
  const names: string[] = []
  for (let at: NameNode | undefined = node; at !== undefined; at = at.parent) names.push(at.name)
  return names
}

/** Returns true for the types that have a meaning only inside a zone. */
export function needsZone(type: number): boolean {
  return type === TYPE.NS || type === TYPE.DNAME || type === TYPE.SOA
}

/** Returns the flags that `ZoneDraft` gives the same name in a zone file, except `WILDCARD`. */
function flagsIn(apex: string, node: NameNode, sets: readonly RecordSet[]): number {
  let flags = findSet(sets, TYPE.DNAME) ? BLOCK_FLAG.DNAME : 0
  if (node.name === apex) return flags | BLOCK_FLAG.APEX
  if (findSet(sets, TYPE.NS)) flags |= BLOCK_FLAG.CUT
  for (let at = node.parent; at !== undefined && at.name !== apex; at = at.parent) {
    if (findSet(at.entry?.sets, TYPE.NS) && !isStaged(at)) flags |= BLOCK_FLAG.OCCLUDED
  }
  return flags
}

function contentOf(
  name: string,
  zone: number,
  flags: number,
  sets: readonly RecordSet[],
): NodeContent {
  // The addresses beside an ALIAS are only for secondaries.
  const hasAlias = findAliasTarget(sets) !== undefined
  const served = hasAlias ? sets.filter(({ type }) => !isAddressType(type)) : sets
  const compiled = served.map(({ type, ttl, values }) => {
    return { type, ttl, rdatas: values.map((value) => toRdata(type, value)) }
  })
  return {
    owner: parseName(name),
    zone,
    flags: hasAlias ? flags | BLOCK_FLAG.ALIAS : flags,
    sets: compiled,
  }
}
