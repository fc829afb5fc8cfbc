import { latin1, lowerName, parentName } from '../name.ts'
import { TYPE } from '../protocol.ts'
import { coveredType } from '../rdata/wire.ts'
import { BLOCK_FLAG, KEY_MARK, SIGNATURES } from '../table/layout.ts'
import type { ZoneRecord } from '../zone-file/diagnostics.ts'

/** One owner name and its RRsets, in a zone that is about to be compiled. */
export interface DraftNode {
  /**
   * The key under which the records are stored in the zone table: the owner name, with a marker
   * byte in front for NSEC3 records.
   */
  readonly key: Uint8Array
  /** Owner name in wire format, lower-cased. */
  readonly owner: Uint8Array
  flags: number
  /**
   * RRsets by record type. The key of an RRSIG set is the type that it covers with the `SIGNATURES`
   * flag bit set.
   */
  readonly sets: Map<number, { ttl: number; readonly rdatas: Uint8Array[] }>
}

/**
 * Intermediate form of a zone file before compilation. Groups records into nodes, adds empty
 * non-terminals, and flags cuts, wildcards and DNAMEs.
 */
export class ZoneDraft {
  readonly apex: Uint8Array
  readonly #nodes = new Map<string, DraftNode>()
  readonly #hashed = new Map<string, DraftNode>()

  constructor(apex: Uint8Array, records: readonly ZoneRecord[]) {
    this.apex = lowerName(apex)
    for (const record of records) this.#add(record)
    for (const { sets } of this.#all()) capSignatureTtls(sets)
    for (const { owner } of this.#nodes.values()) this.#addAncestors(owner)
    for (const node of this.#nodes.values()) this.#setFlags(node)
  }

  /** All nodes of the zone, including empty non-terminals. */
  get nodes(): Iterable<DraftNode> {
    return this.#nodes.values()
  }

  /**
   * The zone's NSEC3 records, grouped by owner. They are kept apart from `nodes` because their
   * hashed owner names do not count as names in the zone (RFC 5155 §7.2.8).
   */
  get hashed(): Iterable<DraftNode> {
    return this.#hashed.values()
  }

  get apexNode(): DraftNode | undefined {
    return this.#nodes.get(latin1(this.apex))
  }

  *#all(): Iterable<DraftNode> {
    yield* this.#nodes.values()
    yield* this.#hashed.values()
  }

  #add({ owner, type, ttl, rdata }: ZoneRecord): void {
    const covered = type === TYPE.RRSIG ? coveredType(rdata) : type
    const lower = lowerName(owner)
    const { sets } =
      covered === TYPE.NSEC3 ? this.#ensureHashedNode(lower) : this.#ensureNode(lower)
    const kind = type === TYPE.RRSIG ? SIGNATURES | covered : type
    const set = sets.get(kind) ?? { ttl, rdatas: [] }
    set.ttl = Math.min(set.ttl, ttl)
    set.rdatas.push(rdata)
    sets.set(kind, set)
  }

  #ensureNode(owner: Uint8Array): DraftNode {
    const id = latin1(owner)
    const existing = this.#nodes.get(id)
    if (existing !== undefined) return existing
    const flags = owner.length === this.apex.length ? BLOCK_FLAG.APEX : 0
    const node: DraftNode = { key: owner, owner, flags, sets: new Map() }
    this.#nodes.set(id, node)
    return node
  }

  #ensureHashedNode(owner: Uint8Array): DraftNode {
    const id = latin1(owner)
    const existing = this.#hashed.get(id)
    if (existing !== undefined) return existing
    const node: DraftNode = {
      key: markedKey(KEY_MARK.HASHED, owner),
      owner,
      flags: 0,
      sets: new Map(),
    }
    this.#hashed.set(id, node)
    return node
  }

  /** Creates the empty non-terminals between `owner` and the apex. */
  #addAncestors(owner: Uint8Array): void {
    let at = parentName(owner)
    while (at !== undefined && at.length > this.apex.length) {
      this.#ensureNode(at)
      at = parentName(at)
    }
  }

  #setFlags(node: DraftNode): void {
    if (node.sets.has(TYPE.DNAME)) node.flags |= BLOCK_FLAG.DNAME
    if (node.flags & BLOCK_FLAG.APEX) return
    if (node.sets.has(TYPE.NS)) node.flags |= BLOCK_FLAG.CUT
    const parent = parentName(node.owner)
    if (parent !== undefined && node.owner[0] === 1 && node.owner[1] === 0x2a) {
      const encloser = this.#nodes.get(latin1(parent))
      if (encloser !== undefined) encloser.flags |= BLOCK_FLAG.WILDCARD
    }
    for (let at = parent; at !== undefined && at.length > this.apex.length; at = parentName(at)) {
      if (this.#nodes.get(latin1(at))?.sets.has(TYPE.NS)) node.flags |= BLOCK_FLAG.OCCLUDED
    }
  }
}

export function markedKey(mark: number, name: Uint8Array): Uint8Array {
  const key = new Uint8Array(1 + name.length)
  key[0] = mark
  key.set(name, 1)
  return key
}

/** Caps each RRSIG set's TTL at that of the RRset it covers (RFC 4034 §3). */
function capSignatureTtls(sets: DraftNode['sets']): void {
  for (const [kind, set] of sets) {
    const signed = kind & SIGNATURES ? sets.get(kind & ~SIGNATURES) : undefined
    if (signed !== undefined) set.ttl = Math.min(set.ttl, signed.ttl)
  }
}
