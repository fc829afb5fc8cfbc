import { nameKey } from '../name.ts'
import { RCODE, TYPE } from '../protocol.ts'

/** Maximum number of CNAMEs accepted from one upstream response. */
export const CNAME_LINKS_MAX = 16
/** The size of a record's type, class, TTL and RDLENGTH. */
export const FIXED_BYTES = 10
/** Offsets within those fields. */
export const TTL_AT = 4
export const RDLENGTH_AT = 8

/**
 * Offsets of an entry's little-endian fields. The lower-case query name follows them, and then the
 * records, whose names are not compressed.
 */
export const ENTRY = {
  /** The size of the entry, rounded up to whole 32-bit words. */
  SIZE: 0,
  TTL: 4,
  WIRE_BYTES: 8,
  UPSTREAM_ID: 12,
  ANSWERS: 16,
  AUTHORITIES: 18,
  ROTATE_FROM: 20,
  ROTATE_COUNT: 22,
  ALIASES: 24,
  RCODE: 26,
  FLAGS: 27,
  NAME_LENGTH: 28,
  NAME: 32,
} as const

export const ENTRY_FLAG = { AUTHENTIC: 1, UNFINISHED: 2, FALLBACK: 4, DENIAL: 8 } as const

/**
 * A record begins with two octets in place of its owner's compression pointer. `LINK` is the
 * owner's position in the CNAME chain: 0 is the query name, 1 is the first CNAME's target, and so
 * on. `SKIP` is the number of leading octets to drop from that name. It is non-zero if the owner is
 * an ancestor, as for an SOA or DNAME. The fixed fields and the RDATA follow in wire format.
 */
export const RECORD = { LINK: 0, SKIP: 1, HEAD_BYTES: 2 } as const
/** The link of an owner outside the chain. That name follows the head, and has `SKIP` octets. */
export const INLINE_OWNER = 0xff

export interface EntryChanges {
  readonly ttl?: number
  readonly rcode?: number
  readonly isAuthentic?: false
}

/**
 * A view of one upstream answer, whose records can be written at any offset of a response. The
 * bytes belong to the cache or to a draft, and change with it. Only a `copy` can be kept.
 */
export class CacheEntry {
  readonly bytes: Uint8Array
  readonly view: DataView
  /** The offset of the entry in `bytes`. */
  at = 0

  constructor(bytes: Uint8Array, view: DataView = new DataView(bytes.buffer)) {
    this.bytes = bytes
    this.view = view
  }

  get size(): number {
    return this.view.getInt32(this.at + ENTRY.SIZE, true)
  }

  /** Seconds for which the entry may be cached: the smallest TTL of its records. */
  get ttl(): number {
    return this.view.getInt32(this.at + ENTRY.TTL, true)
  }

  /** Size of the records in a response, if only the owner names are compressed. */
  get wireBytes(): number {
    return this.view.getInt32(this.at + ENTRY.WIRE_BYTES, true)
  }

  /** The `id` of the upstream that sent the answer, or 0 for a locally generated answer. */
  get upstreamId(): number {
    return this.view.getInt32(this.at + ENTRY.UPSTREAM_ID, true)
  }

  get answers(): number {
    return this.view.getUint16(this.at + ENTRY.ANSWERS, true)
  }

  get authorities(): number {
    return this.view.getUint16(this.at + ENTRY.AUTHORITIES, true)
  }

  /**
   * Index of the first A or AAAA record. Responses rotate the order of the `rotateCount` records
   * that start there.
   */
  get rotateFrom(): number {
    return this.view.getUint16(this.at + ENTRY.ROTATE_FROM, true)
  }

  get rotateCount(): number {
    return this.view.getUint16(this.at + ENTRY.ROTATE_COUNT, true)
  }

  /** The number of CNAME records. */
  get aliases(): number {
    return this.view.getUint16(this.at + ENTRY.ALIASES, true)
  }

  get rcode(): number {
    return this.view.getUint8(this.at + ENTRY.RCODE)
  }

  /** True if a trusted upstream validated the answer (AD bit). */
  get isAuthentic(): boolean {
    return this.#hasFlag(ENTRY_FLAG.AUTHENTIC)
  }

  /** True if the CNAME chain ends in a name that must be resolved separately. */
  get isUnfinished(): boolean {
    return this.#hasFlag(ENTRY_FLAG.UNFINISHED)
  }

  /** True if the upstream answered in place of a preferred server. */
  get isFallback(): boolean {
    return this.#hasFlag(ENTRY_FLAG.FALLBACK)
  }

  /** True if the upstream said that the last name of the chain has no such records. */
  get isDenial(): boolean {
    return this.#hasFlag(ENTRY_FLAG.DENIAL)
  }

  get nameAt(): number {
    return this.at + ENTRY.NAME
  }

  get nameLength(): number {
    return this.view.getUint8(this.at + ENTRY.NAME_LENGTH)
  }

  /** The offset of the first record. */
  get recordsAt(): number {
    return this.nameAt + this.nameLength
  }

  /** Returns the offset of the fixed fields of the record at offset `record`. */
  fixedOf(record: number): number {
    const isInline = this.view.getUint8(record + RECORD.LINK) === INLINE_OWNER
    return record + RECORD.HEAD_BYTES + (isInline ? this.view.getUint8(record + RECORD.SKIP) : 0)
  }

  /** Returns the offset after the record whose fixed fields are at `fixed`. */
  endOf(fixed: number): number {
    return fixed + FIXED_BYTES + this.view.getUint16(fixed + RDLENGTH_AT)
  }

  /** Returns the RDATA of the answer records of one type. */
  listData(type: number): readonly Uint8Array[] {
    const list: Uint8Array[] = []
    for (let i = 0, record = this.recordsAt; i < this.answers; i++) {
      const fixed = this.fixedOf(record)
      record = this.endOf(fixed)
      if (this.view.getUint16(fixed) === type)
        list.push(this.bytes.subarray(fixed + FIXED_BYTES, record))
    }
    return list
  }

  /** Returns an entry with memory of its own. */
  copy({ ttl = this.ttl, rcode = this.rcode, isAuthentic }: EntryChanges = {}): CacheEntry {
    const copy = new CacheEntry(this.bytes.slice(this.at, this.at + this.size))
    const flags = copy.view.getUint8(ENTRY.FLAGS)
    copy.view.setInt32(ENTRY.TTL, ttl, true)
    copy.view.setUint8(ENTRY.RCODE, rcode)
    if (isAuthentic === false) copy.view.setUint8(ENTRY.FLAGS, flags & ~ENTRY_FLAG.AUTHENTIC)
    return copy
  }

  #hasFlag(flag: number): boolean {
    return (this.view.getUint8(this.at + ENTRY.FLAGS) & flag) !== 0
  }
}

/** Returns the `nameKey` of each CNAME target in an entry. */
export function listCnameTargets(entry: CacheEntry): readonly string[] {
  return entry.listData(TYPE.CNAME).map(nameKey)
}

/**
 * Returns true if a parent's answer to a DS query can be passed on. A public parent denies a
 * private domain, or covers it with a wildcard alias.
 */
export function isParentAnswer(entry: CacheEntry): boolean {
  return entry.rcode === RCODE.NOERROR && entry.aliases === 0
}
