import { lowerOctets } from '../name.ts'
import { CLASS, TYPE } from '../protocol.ts'
import {
  CacheEntry,
  ENTRY,
  FIXED_BYTES,
  INLINE_OWNER,
  RDLENGTH_AT,
  RECORD,
  TTL_AT,
} from './cache-entry.ts'
import type { ReplyIndex } from './reply-index.ts'

/** Maximum size of an entry's records in bytes. The response must stay below 64 KiB. */
const BODY_MAX = 64_000
/** Holds a full body with the heads of its records, and the record that exceeds the limit. */
const DRAFT_BYTES = 160 * 1_024

/** Numbered records, which copy their RDATA straight into a draft. */
type DraftSource = Pick<ReplyIndex, 'typeOf' | 'ttlOf' | 'copyData'>

interface CopyOptions {
  /** The owner is the name at this position of the CNAME chain, without `skip` leading octets. */
  readonly link: number
  readonly skip: number
  readonly ttlMax: number
  /** If true, the RDATA is a name that is stored in lower case. */
  readonly lowersData: boolean
}

/** Builds entries in reused memory, from records that must be added in response order. */
export class EntryDraft {
  readonly #bytes = new Uint8Array(DRAFT_BYTES)
  readonly #entry = new CacheEntry(this.#bytes)
  #end = 0
  #count = 0
  #answers = 0
  #aliases = 0
  #bodyBytes = 0
  #wireBytes = 0
  #ttl = 0

  /** Starts the entry for a lower-case name. `ttl` applies unless a record has a smaller one. */
  begin(name: Uint8Array, ttl: number): void {
    this.#bytes[ENTRY.NAME_LENGTH] = name.length
    for (let i = 0; i < name.length; i++) this.#bytes[ENTRY.NAME + i] = name[i] ?? 0
    this.#end = ENTRY.NAME + name.length
    this.#count = this.#answers = this.#aliases = this.#bodyBytes = this.#wireBytes = 0
    this.#ttl = ttl
    this.markAddresses(0)
  }

  /** True if the records are too large for a response. Further records are then ignored. */
  get #isOverfull(): boolean {
    return this.#bodyBytes > BODY_MAX
  }

  /** Copies record `i`, whose owner is outside the CNAME chain, together with that owner. */
  addWithOwner(source: ReplyIndex, i: number, ttlMax: number): void {
    if (this.#isOverfull) return
    const ownerAt = this.#end + RECORD.HEAD_BYTES
    const skip = source.copyOwner(i, this.#bytes, ownerAt) - ownerAt
    this.add(source, i, { link: INLINE_OWNER, skip, ttlMax, lowersData: false })
  }

  /** Copies record `i` of the source. */
  add(source: DraftSource, i: number, { link, skip, ttlMax, lowersData }: CopyOptions): void {
    if (this.#isOverfull) return
    const { view } = this.#entry
    const type = source.typeOf(i)
    const ttl = Math.min(source.ttlOf(i), ttlMax)
    const ownerAt = this.#end + RECORD.HEAD_BYTES
    const fixedAt = ownerAt + (link === INLINE_OWNER ? skip : 0)
    const dataAt = fixedAt + FIXED_BYTES
    const end = source.copyData(i, this.#bytes, dataAt)
    if (lowersData) lowerOctets(this.#bytes, dataAt, end)
    view.setUint8(this.#end + RECORD.LINK, link)
    view.setUint8(this.#end + RECORD.SKIP, skip)
    view.setInt32(fixedAt, (type << 16) | CLASS.IN)
    view.setInt32(fixedAt + TTL_AT, ttl)
    view.setUint16(fixedAt + RDLENGTH_AT, end - dataAt)
    this.#bodyBytes += end - ownerAt
    this.#wireBytes += end - (link === INLINE_OWNER ? ownerAt : this.#end)
    this.#end = end
    this.#count++
    if (type === TYPE.CNAME) this.#aliases++
    this.capTtl(ttl)
  }

  /** Marks the last `count` records as addresses, which responses rotate round-robin. */
  markAddresses(count: number): void {
    this.#entry.view.setUint16(ENTRY.ROTATE_FROM, this.#count - count, true)
    this.#entry.view.setUint16(ENTRY.ROTATE_COUNT, count, true)
  }

  /** Ends the answer section. Later records belong to the authority section. */
  endAnswers(): void {
    this.#answers = this.#count
  }

  capTtl(ttl: number): void {
    if (ttl < this.#ttl) this.#ttl = ttl
  }

  /**
   * Returns the entry, which is valid until the next `begin`, or undefined if it is too large.
   * `flags` are `ENTRY_FLAG` bits.
   */
  finish(rcode: number, flags: number, upstreamId: number): CacheEntry | undefined {
    if (this.#isOverfull) return undefined
    const { view } = this.#entry
    view.setInt32(ENTRY.SIZE, (this.#end + 3) & ~3, true)
    view.setInt32(ENTRY.TTL, this.#ttl, true)
    view.setInt32(ENTRY.WIRE_BYTES, this.#wireBytes, true)
    view.setInt32(ENTRY.UPSTREAM_ID, upstreamId, true)
    view.setUint16(ENTRY.ANSWERS, this.#answers, true)
    view.setUint16(ENTRY.AUTHORITIES, this.#count - this.#answers, true)
    view.setUint16(ENTRY.ALIASES, this.#aliases, true)
    view.setUint8(ENTRY.RCODE, rcode)
    view.setUint8(ENTRY.FLAGS, flags)
    return this.#entry
  }
}

/** An answer that this server makes up. It has one record. */
export interface LocalAnswer {
  readonly rcode: number
  readonly type: number
  readonly ttl: number
  readonly data: Uint8Array
  /** Set for the SOA of a denial: the offset in the query name at which its owner begins. */
  readonly zoneAt?: number
}

const localDraft = new EntryDraft()

/** Returns an entry for a lower-case name, or undefined if the record is too large. */
export function buildLocalEntry(name: Uint8Array, answer: LocalAnswer): CacheEntry | undefined {
  const { rcode, type, ttl, data, zoneAt } = answer
  localDraft.begin(name, ttl)
  const options = { link: 0, skip: zoneAt ?? 0, ttlMax: ttl, lowersData: false }
  localDraft.add(singleRecord(type, ttl, data), 0, options)
  if (zoneAt === undefined) localDraft.endAnswers()
  return localDraft.finish(rcode, 0, 0)?.copy()
}

/** Returns a source that has only record 0. */
export function singleRecord(type: number, ttl: number, data: Uint8Array): DraftSource {
  return {
    typeOf: () => type,
    ttlOf: () => ttl,
    copyData(_i, target, to) {
      target.set(data, to)
      return to + data.length
    },
  }
}
