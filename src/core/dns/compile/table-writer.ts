import { lowerName } from '../name.ts'
import { Arena, type BlockGrowth } from '../table/arena.ts'
import {
  BLOCK,
  BLOCK_FLAG,
  COMPLETENESS,
  rolesUntilOffset,
  TABLE_HEADER,
  ZONE_SLOTS,
  ZONES_MAX,
} from '../table/layout.ts'
import type { TableMemory } from '../table/memory.ts'
import { NameIndex } from '../table/name-index.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { BlockBuilder } from './block-builder.ts'
import { buildNode, type NodeContent } from './node-block.ts'

/**
 * The only writer of the shared-memory table from which DNS workers answer. Maps each name to a
 * block, which holds the name's compiled records, and updates the table header.
 */
export class TableWriter {
  readonly memory: TableMemory
  readonly arena: Arena
  readonly builder: BlockBuilder
  readonly #index: NameIndex
  readonly #shared: Set<number>
  readonly #viewId: number
  #zones = 0

  /**
   * If `parent` and `viewId` are given, the writer uses the parent's table, and the names that it
   * writes are visible only in that split-horizon view.
   */
  constructor(memory: TableMemory, parent?: TableWriter, viewId: number = 0) {
    this.memory = memory
    this.arena = parent?.arena ?? new Arena(memory)
    this.builder = parent?.builder ?? new BlockBuilder()
    this.#index = parent === undefined ? new NameIndex(memory, this.arena) : parent.#index
    this.#shared = parent === undefined ? new Set() : parent.#shared
    this.#viewId = viewId
  }

  /**
   * Returns a writer for names that only the clients of one split-horizon view can resolve. It
   * stores each name with its final zero octet replaced by `viewId`, so that ordinary lookups
   * cannot find it.
   */
  forView(viewId: number): TableWriter {
    return new TableWriter(this.memory, this, viewId)
  }

  get nameCount(): number {
    return this.#index.size
  }

  get nameSlots(): number {
    return this.#index.slots
  }

  /** Allocates a zone number. Register the zone's apex node with `putApex`. */
  allocateZone(): number {
    if (this.#zones >= ZONES_MAX - 1) {
      throw new CairnError('too_large', `more than ${ZONES_MAX - 1} zones`)
    }
    return ++this.#zones
  }

  /**
   * Writes a name's RRsets to a new table block and returns its offset. The block is not yet linked
   * to a name.
   */
  makeNode(node: NodeContent): number {
    buildNode(this.builder, node)
    return this.builder.copyTo(this.memory, this.arena)
  }

  /** Like `makeNode`, but the block may be shared by many names and is never freed. */
  makeShared(node: NodeContent): number {
    const block = this.makeNode(node)
    this.#shared.add(block)
    return block
  }

  /** Stores the current contents of `builder` as the records of the name `key`. */
  putBuilt(key: Uint8Array): void {
    this.#put(key, this.builder.copyTo(this.memory, this.arena))
  }

  /**
   * Replaces a name's records with the current contents of `builder`. `entry` is the name's entry
   * in the name index, as returned by `entryOf`.
   */
  replaceBuilt(entry: number, growth: BlockGrowth): void {
    const block = this.builder.copyTo(this.memory, this.arena, growth)
    this.retire(this.#index.exchange(entry, block))
  }

  putNode(node: NodeContent): void {
    this.#put(lowerName(node.owner), this.makeNode(node))
  }

  /**
   * Serves a name from `node`, whatever the other methods store under that name, until `uncover`.
   * The owner must be lower-case.
   */
  cover(node: NodeContent): void {
    const block = this.makeNode(node)
    try {
      this.retire(this.#index.cover(node.owner, block))
    } catch (error) {
      this.arena.retire(block)
      throw error
    }
  }

  uncover(key: Uint8Array): void {
    this.retire(this.#index.uncover(key))
  }

  /**
   * Stores the table offset of a zone's apex records, so that lookups in the zone can find the SOA.
   * The apex name must be added to the name index separately.
   */
  setApex(zone: number, block: number): void {
    Atomics.store(this.memory.words, (ZONE_SLOTS + zone * 4) >> 2, block)
  }

  putApex(node: NodeContent): void {
    const block = this.makeNode(node)
    // Update the zone slot first, because the old block must be unreachable before it is retired.
    this.setApex(node.zone, block)
    this.#put(lowerName(node.owner), block)
  }

  /**
   * Points the name `key` at the records at table offset `block`, which other names may share.
   * Returns the offset of its previous records, which the caller must free with `retire`.
   */
  link(key: Uint8Array, block: number): number {
    return this.#index.put(this.#keyOf(key), block)
  }

  /**
   * Removes a name from the table. Returns the offset of its records, which the caller must free
   * with `retire`.
   */
  unlink(key: Uint8Array): number {
    return this.#index.remove(this.#keyOf(key))
  }

  /**
   * Copies a name's precompiled records into the table, assigns them to `zone` and returns their
   * offset. Lookups cannot find them until a name is pointed at that offset.
   */
  makeCopy(block: Uint8Array, zone: number): number {
    const offset = this.arena.allocate(block.length)
    this.memory.bytes.set(block, offset)
    this.memory.view.setInt32(offset + BLOCK.ZONE, zone, true)
    return offset
  }

  /**
   * Returns the name's entry in the name index, creating it if needed. This does all the
   * allocation, so that a later `exchange` cannot fail.
   */
  reserve(key: Uint8Array): number {
    return this.#index.reserve(this.#keyOf(key))
  }

  /**
   * Points a name's index entry, obtained from `reserve`, at the records at table offset `block`.
   * Does not allocate. Returns the offset of the previous records, which the caller must free with
   * `retire`.
   */
  exchange(entry: number, block: number): number {
    return this.#index.exchange(entry, block)
  }

  /** Sets `BLOCK_FLAG` bits on a published block. Does not allocate. */
  addFlags(block: number, flags: number): void {
    Atomics.or(this.memory.words, (block + BLOCK.FLAGS) >> 2, flags)
  }

  removeNode(key: Uint8Array): void {
    this.retire(this.unlink(key))
  }

  /**
   * Schedules an unused block to be freed once no DNS worker can be reading it. Ignores 0 and
   * shared blocks.
   */
  retire(block: number): void {
    if (block !== 0 && !this.#shared.has(block)) this.arena.retire(block)
  }

  /**
   * Returns the entry of the name `key` in the name index, or 0 if the name is absent. The entry
   * stays valid for as long as the name exists.
   */
  entryOf(key: Uint8Array): number {
    return this.#index.entryOf(this.#keyOf(key))
  }

  /** Returns the table offset of the records of the name `key`, or 0 if there are none. */
  blockOf(key: Uint8Array): number {
    return this.#index.get(this.#keyOf(key))
  }

  get serial(): number {
    return this.memory.view.getUint32(TABLE_HEADER.SERIAL, true)
  }

  setSerial(revision: number): void {
    Atomics.store(this.memory.words, TABLE_HEADER.SERIAL >> 2, revision | 0)
  }

  setComplete(complete: keyof typeof COMPLETENESS): void {
    Atomics.store(this.memory.words, TABLE_HEADER.COMPLETE >> 2, COMPLETENESS[complete])
  }

  isByRole(block: number): boolean {
    return (this.memory.view.getInt32(block + BLOCK.FLAGS, true) & BLOCK_FLAG.BY_ROLE) !== 0
  }

  /** Sets the deadline of a block that selects by role. Ignores other blocks. */
  setRolesUntil(block: number, until: number): void {
    const { view, words } = this.memory
    const flags = view.getInt32(block + BLOCK.FLAGS, true)
    // A block that was flagged after it was published may have no space for a deadline.
    if (!this.isByRole(block) || (flags & BLOCK_FLAG.ROLES_UNKNOWN) !== 0) return
    Atomics.store(words, rolesUntilOffset(view, block) >> 2, until | 0)
  }

  /** Carries the deadline for roles over to a block's replacement. */
  copyRolesUntil(from: number, to: number): void {
    const { view } = this.memory
    if (from === 0 || !this.isByRole(from)) return
    this.setRolesUntil(to, view.getInt32(rolesUntilOffset(view, from), true))
  }

  setNsTaken(isTaken: boolean): void {
    Atomics.store(this.memory.words, TABLE_HEADER.NS_TAKEN >> 2, isTaken ? 1 : 0)
  }

  /**
   * Frees unused blocks that no DNS worker can still be reading. Called after each batch of
   * updates.
   */
  reclaim(): void {
    this.arena.reclaim()
  }

  #keyOf(key: Uint8Array): Uint8Array {
    return this.#viewId === 0 ? key : key.with(key.length - 1, this.#viewId)
  }

  #put(key: Uint8Array, block: number): void {
    try {
      this.retire(this.#index.exchange(this.reserve(key), block))
    } catch (error) {
      this.arena.retire(block)
      throw error
    }
  }
}

/**
 * Calls `write` for every item, even if the table is too full for some, and then rethrows the first
 * such error. One name that does not fit must not leave the others out of date.
 */
export function tryEach<Item>(items: Iterable<Item>, write: (item: Item) => void): void {
  let firstError: CairnError | undefined
  for (const item of items) {
    try {
      write(item)
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      firstError ??= error
    }
  }
  if (firstError !== undefined) throw firstError
}
