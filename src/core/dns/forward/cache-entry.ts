import { POINTER_FLAG, POINTER_MAX, type MessageWriter } from '../message/message-writer.ts'
import { latin1, nameKey } from '../name.ts'
import { CLASS, RCODE, TYPE } from '../protocol.ts'
import type { AnswerRecord } from './parse-response.ts'
import type { UpstreamAddress } from './upstream-address.ts'

/** Maximum number of CNAMEs accepted from one upstream response. */
export const CNAME_LINKS_MAX = 16
/** The `link` of a record whose owner is not part of the CNAME chain, and so begins its `wire`. */
const INLINE_OWNER = 0xffff
/** Maximum size of an entry's records in bytes. The response must stay below 64 KiB. */
const BODY_MAX = 64_000
/** The size of a record's type, class, TTL and RDLENGTH. */
export const FIXED_BYTES = 10
const POINTER_BYTES = 2

interface CachedRecord {
  /** The position of the owner name in the CNAME chain. */
  readonly link: number
  /**
   * The number of leading octets to drop from that name. It is non-zero if the owner is an
   * ancestor, as for an SOA or DNAME.
   */
  readonly skip: number
  /**
   * Type, class, TTL, RDLENGTH and RDATA, one character per octet. A typed array would cost 200
   * bytes more, and work in each garbage collection.
   */
  readonly wire: string
}

/**
 * A cached upstream answer, as records ready to copy into any response. Owner names are stored as
 * positions in the CNAME chain ("links"): 0 is the query name, 1 is the first CNAME's target, and
 * so on. The records can thus be written at any message offset.
 */
export interface CacheEntry {
  readonly rcode: number
  /** True if a trusted upstream validated the answer (AD bit). */
  readonly isAuthentic: boolean
  /** True if the CNAME chain ends in a name that must be resolved separately. */
  readonly isUnfinished: boolean
  /** Seconds for which the entry may be cached: the smallest TTL of its records. */
  readonly ttl: number
  readonly answers: number
  readonly authorities: number
  /**
   * Index of the first A or AAAA record. Responses rotate the order of the `rotateCount` records
   * that start there.
   */
  readonly rotateFrom: number
  readonly rotateCount: number
  readonly records: readonly CachedRecord[]
  /** Size of the records in a response, if all owner names can be compressed. */
  readonly wireBytes: number
  /** The upstream that sent the answer. Undefined for locally generated answers. */
  readonly upstream: UpstreamAddress | undefined
  /** True if the upstream answered in place of a preferred server. */
  readonly isFallback: boolean
  /** True if the upstream said that the last name of the chain has no such records. */
  readonly isDenial: boolean
}

export type EntryAttributes = Pick<CacheEntry, 'rcode' | 'isAuthentic' | 'isUnfinished' | 'ttl'>

interface LinkedRecord {
  readonly record: AnswerRecord
  readonly link: number
  readonly skip: number
}

/** Builds a cache entry from records, which must be added in response order. */
export class EntryBuilder {
  readonly #answers: LinkedRecord[] = []
  readonly #authorities: LinkedRecord[] = []
  #rotateFrom = 0
  #rotateCount = 0

  get answers(): number {
    return this.#answers.length
  }

  /**
   * Adds a record to the answer section. Its owner is the name at position `link` of the CNAME
   * chain, where 0 is the query name. A non-zero `skip` drops that many leading octets to give an
   * ancestor of that name.
   */
  addAnswer(record: AnswerRecord, link: number, skip: number): void {
    this.#answers.push({ record, link, skip })
  }

  /**
   * Adds the A or AAAA records at the end of the CNAME chain. Responses rotate them round-robin.
   */
  addAddresses(records: readonly AnswerRecord[], link: number): void {
    this.#rotateFrom = this.#answers.length
    this.#rotateCount = records.length
    for (const record of records) this.addAnswer(record, link, 0)
  }

  addAuthority(record: AnswerRecord, link: number, skip: number): void {
    this.#authorities.push({ record, link, skip })
  }

  /** Adds an authority record whose owner is not part of the CNAME chain, such as an NSEC proof. */
  addProof(record: AnswerRecord): void {
    this.addAuthority(record, INLINE_OWNER, record.owner.length)
  }

  /** Returns the entry, or undefined if it is too large for a response. */
  build({ rcode, isAuthentic, isUnfinished, ttl }: EntryAttributes): CacheEntry | undefined {
    const parts = [...this.#answers, ...this.#authorities]
    const size = parts.reduce(
      (sum, part) => sum + inlineOwnerBytes(part) + FIXED_BYTES + part.record.data.length,
      0,
    )
    if (size > BODY_MAX) return undefined
    return {
      rcode,
      isAuthentic,
      isUnfinished,
      ttl,
      answers: this.#answers.length,
      authorities: this.#authorities.length,
      rotateFrom: this.#rotateFrom,
      rotateCount: this.#rotateCount,
      records: parts.map(encodeRecord),
      wireBytes: size + parts.filter(({ link }) => link !== INLINE_OWNER).length * POINTER_BYTES,
      upstream: undefined,
      isFallback: false,
      isDenial: false,
    }
  }
}

function inlineOwnerBytes({ record, link }: LinkedRecord): number {
  return link === INLINE_OWNER ? record.owner.length : 0
}

const scratch = new Uint8Array(BODY_MAX)
const scratchView = new DataView(scratch.buffer)

function encodeRecord(part: LinkedRecord): CachedRecord {
  const { record, link, skip } = part
  const at = inlineOwnerBytes(part)
  if (at > 0) scratch.set(record.owner)
  scratchView.setUint16(at, record.type)
  scratchView.setUint16(at + 2, CLASS.IN)
  scratchView.setUint32(at + 4, record.ttl)
  scratchView.setUint16(at + 8, record.data.length)
  scratch.set(record.data, at + FIXED_BYTES)
  return { link, skip, wire: latin1(scratch.subarray(0, at + FIXED_BYTES + record.data.length)) }
}

/** Returns the `nameKey` of each CNAME target in an entry. */
export function listCnameTargets({ records, answers }: CacheEntry): readonly string[] {
  return records
    .slice(0, answers)
    .filter(({ wire }) => wire.startsWith(String.fromCharCode(0, TYPE.CNAME)))
    .map(({ wire }) => Uint8Array.from(wire.slice(FIXED_BYTES), (octet) => octet.charCodeAt(0)))
    .map(nameKey)
}

/**
 * Returns true if a parent's answer to a DS query can be passed on. A public parent denies a
 * private domain, or covers it with a wildcard alias.
 */
export function isParentAnswer(entry: CacheEntry): boolean {
  return entry.rcode === RCODE.NOERROR && listCnameTargets(entry).length === 0
}

/** Empty placeholder that replaces an evicted entry. */
export const NO_ENTRY: CacheEntry = {
  rcode: 0,
  isAuthentic: false,
  isUnfinished: false,
  ttl: 0,
  answers: 0,
  authorities: 0,
  rotateFrom: 0,
  rotateCount: 0,
  records: [],
  wireBytes: 0,
  upstream: undefined,
  isFallback: false,
  isDenial: false,
}

/** How to adjust a cache entry's records when writing them to a response. */
export interface EntryWriteOptions {
  /** Seconds since the entry was cached. */
  readonly age: number
  /**
   * Fixed TTL for all records of a stale answer. If undefined, `age` is subtracted from each TTL.
   */
  readonly ttl: number | undefined
  /** Round-robin offset for the address records; any non-negative integer. */
  readonly rotation: number
}

/**
 * Writes cache entries into DNS responses. One instance per thread, because it reuses scratch
 * memory.
 */
export class EntryWriter {
  /** Message offsets of the names in the CNAME chain. */
  readonly #links = new Uint16Array(CNAME_LINKS_MAX + 2)
  /**
   * Free bytes that will remain in the response after the current entry is written. Decreases for
   * each owner name that cannot be compressed, and is negative if the entry does not fit.
   */
  #spare = 0

  /**
   * Appends a cache entry's records as the answer for the name at message offset `owner`. If the
   * last CNAME's target still needs resolving, returns its message offset, otherwise 0. Sets TC and
   * writes nothing if the entry does not fit.
   */
  write(
    message: MessageWriter,
    entry: CacheEntry,
    owner: number,
    options: EntryWriteOptions,
  ): number {
    if (entry.wireBytes > message.freeBytes || owner > POINTER_MAX) {
      message.isTruncated = true
      return 0
    }
    const from = message.at
    this.#spare = message.freeBytes - entry.wireBytes
    this.#links.fill(0)
    this.#links[0] = owner
    let last = 0
    const authorities = entry.isUnfinished ? 0 : entry.authorities
    const total = entry.answers + authorities
    for (let i = 0; i < total; i++) {
      const record = entry.records[rotatedIndex(entry, i, options.rotation)]
      const link = record === undefined ? 0 : this.#writeRecord(message, record, options)
      if (this.#spare < 0) {
        message.at = from
        message.isTruncated = true
        return 0
      }
      if (link > last) last = link
    }
    message.answers += entry.answers
    message.authorities += authorities
    const target = this.#links[last] ?? 0
    return entry.isUnfinished && target <= POINTER_MAX ? target : 0
  }

  /** Appends the authority records of an unfinished entry, once the answer section is complete. */
  writeProofs(message: MessageWriter, entry: CacheEntry, options: EntryWriteOptions): void {
    const proofs = entry.records.slice(entry.answers)
    this.#spare = proofs.reduce((free, { wire }) => free - wire.length, message.freeBytes)
    if (this.#spare < 0) message.isTruncated = true
    if (message.isTruncated) return
    for (const record of proofs) this.#writeRecord(message, record, options)
    message.authorities += proofs.length
  }

  /**
   * Writes a record of a cache entry. For a CNAME, returns its target's position in the CNAME
   * chain, otherwise 0. Leaves `#spare` negative if the record does not fit.
   */
  #writeRecord(
    message: MessageWriter,
    { link, skip, wire }: CachedRecord,
    options: EntryWriteOptions,
  ): number {
    const isInline = link === INLINE_OWNER
    if (!isInline) this.#writeOwner(message, (this.#links[link] ?? 0) + skip)
    if (this.#spare < 0) return 0
    const fixed = message.at + (isInline ? skip : 0)
    const { bytes } = message
    const to = message.start + message.at
    for (let i = 0; i < wire.length; i++) bytes[to + i] = wire.charCodeAt(i)
    message.at += wire.length
    const at = message.start + fixed
    const ttl = options.ttl ?? Math.max(0, message.view.getUint32(at + 4) - options.age)
    message.view.setUint32(at + 4, ttl)
    if (isInline || skip > 0 || message.view.getUint16(at) !== TYPE.CNAME) return 0
    this.#links[link + 1] = fixed + FIXED_BYTES
    return link + 1
  }

  /**
   * Writes a compression pointer to the name at `offset`. If `offset` is too large for a pointer,
   * copies the name instead, space permitting.
   */
  #writeOwner(message: MessageWriter, offset: number): void {
    if (offset <= POINTER_MAX) {
      message.u16(POINTER_FLAG | offset)
      return
    }
    const length = nameLength(message, offset)
    this.#spare -= length - POINTER_BYTES
    if (this.#spare >= 0) message.copy(message.view, message.start + offset, length)
  }
}

/**
 * Returns the encoded length of the name at `offset`, including any trailing compression pointer.
 */
function nameLength({ bytes, start }: MessageWriter, offset: number): number {
  let at = start + offset
  for (;;) {
    const size = bytes[at] ?? 0
    if (size === 0) return at + 1 - start - offset
    if (size >= POINTER_FLAG >> 8) return at + POINTER_BYTES - start - offset
    at += 1 + size
  }
}

function rotatedIndex(
  { rotateFrom, rotateCount }: CacheEntry,
  i: number,
  rotation: number,
): number {
  if (rotateCount < 2 || i < rotateFrom || i >= rotateFrom + rotateCount) return i
  return rotateFrom + ((i - rotateFrom + rotation) % rotateCount)
}
