import { POINTER_FLAG, POINTER_MAX, type MessageWriter } from '../message/message-writer.ts'
import { TYPE } from '../protocol.ts'
import {
  CNAME_LINKS_MAX,
  FIXED_BYTES,
  INLINE_OWNER,
  RDLENGTH_AT,
  RECORD,
  TTL_AT,
  type CacheEntry,
} from './cache-entry.ts'
import { NameCompressor } from './name-compressor.ts'
import { findNameEnd } from './suffix-table.ts'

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

/** The types whose RDATA may be compressed (RFC 3597 §4): where their names begin, and how many. */
const COMPRESSIBLE = new Map<number, { readonly offset: number; readonly names: number }>([
  [TYPE.NS, { offset: 0, names: 1 }],
  [TYPE.CNAME, { offset: 0, names: 1 }],
  [TYPE.SOA, { offset: 0, names: 2 }],
  [TYPE.PTR, { offset: 0, names: 1 }],
  [TYPE.MX, { offset: 2, names: 1 }],
])
const NO_NAMES = { offset: 0, names: 0 } as const

/**
 * Writes cache entries into DNS responses. An entry that fits is simply copied. Otherwise, the
 * names in its records are compressed, which costs a search for each. One instance per thread,
 * because it reuses scratch memory. Allocation-free.
 */
export class EntryWriter {
  /** The names of the CNAME chain: their offsets in the message, and in the entry. */
  readonly #links = new Int32Array(CNAME_LINKS_MAX + 2)
  readonly #sources = new Int32Array(CNAME_LINKS_MAX + 2)
  readonly #compressor = new NameCompressor()

  /**
   * Appends a cache entry's records as the answer for the uncompressed name at message offset
   * `owner`. If the last CNAME's target still needs resolving, returns the message offset of that
   * uncompressed name, otherwise 0. If the entry does not fit, sets TC and writes nothing, except
   * for the SRV records that fit: HAProxy uses those, and does not ask again over TCP.
   */
  write(
    message: MessageWriter,
    entry: CacheEntry,
    owner: number,
    options: EntryWriteOptions,
  ): number {
    const { answers, isUnfinished, rotateFrom, rotateCount } = entry
    const authorities = isUnfinished ? 0 : entry.authorities
    const from = message.at
    const isCopied = from + entry.wireBytes <= Math.min(message.limit, POINTER_MAX)
    this.#links[0] = owner
    this.#sources[0] = entry.nameAt
    if (!isCopied) this.#compressor.begin(entry, owner)
    for (let i = 0, next = entry.recordsAt; i < answers + authorities; i++) {
      const size = entry.endOf(entry.fixedOf(next)) - next
      // The addresses have equal sizes.
      const k = i - rotateFrom
      const shift = k >= 0 && k < rotateCount ? ((k + options.rotation) % rotateCount) - k : 0
      const record = next + shift * size
      next += size
      const start = message.at
      if (isCopied) this.#copy(message, entry, record, options)
      else if (!this.#compress(message, entry, record, options)) {
        const isSrv = entry.view.getUint16(entry.fixedOf(record)) === TYPE.SRV
        if (!isSrv) return truncate(message, from)
        message.answers += i
        return truncate(message, start)
      }
    }
    message.answers += answers
    message.authorities += authorities
    const target = isUnfinished ? (this.#links[entry.aliases] ?? 0) : 0
    return target <= POINTER_MAX ? target : 0
  }

  /** Appends the authority records of an unfinished entry, once the answer section is complete. */
  writeProofs(message: MessageWriter, entry: CacheEntry, options: EntryWriteOptions): void {
    if (message.isTruncated) return
    const from = message.at
    for (let i = 0, record = entry.recordsAt; i < entry.answers + entry.authorities; i++) {
      const end = entry.endOf(entry.fixedOf(record))
      if (i >= entry.answers) {
        // The owner of a proof is inline, so its head is not written.
        if (end - record - RECORD.HEAD_BYTES > message.freeBytes)
          return void truncate(message, from)
        this.#copy(message, entry, record, options)
      }
      record = end
    }
    message.authorities += entry.authorities
  }

  /** Appends a record as it is stored. It must fit, and a pointer must reach its owner. */
  #copy(message: MessageWriter, entry: CacheEntry, record: number, how: EntryWriteOptions): void {
    const { view } = entry
    const link = view.getUint8(record + RECORD.LINK)
    const fixed = entry.fixedOf(record)
    const body = record + RECORD.HEAD_BYTES
    if (link !== INLINE_OWNER)
      message.u16(POINTER_FLAG | ((this.#links[link] ?? 0) + view.getUint8(record + RECORD.SKIP)))
    const written = message.at + fixed - body
    message.copy(view, body, entry.endOf(fixed) - body)
    adjustTtl(message, written, how)
    if (view.getUint16(fixed) === TYPE.CNAME) this.#links[link + 1] = written + FIXED_BYTES
  }

  /** Appends a record with compressed names. Returns false if it does not fit. */
  #compress(
    message: MessageWriter,
    entry: CacheEntry,
    record: number,
    how: EntryWriteOptions,
  ): boolean {
    const { view, bytes } = entry
    const link = view.getUint8(record + RECORD.LINK)
    const fixed = entry.fixedOf(record)
    const type = view.getUint16(fixed)
    const { offset, names } = COMPRESSIBLE.get(type) ?? NO_NAMES
    const owner =
      link === INLINE_OWNER
        ? record + RECORD.HEAD_BYTES
        : (this.#sources[link] ?? 0) + view.getUint8(record + RECORD.SKIP)
    if (!this.#compressor.write(message, entry, owner, false)) return false
    const written = message.at
    let at = fixed + FIXED_BYTES + offset
    if (!append(message, view, fixed, at)) return false
    adjustTtl(message, written, how)
    if (type === TYPE.CNAME) {
      this.#links[link + 1] = message.at
      this.#sources[link + 1] = at
    }
    // The resolver reads the end of an unfinished chain from the message.
    const isLiteral = type === TYPE.CNAME && entry.isUnfinished && link + 1 === entry.aliases
    for (let i = 0; i < names; i++, at = findNameEnd(bytes, at))
      if (!this.#compressor.write(message, entry, at, isLiteral)) return false
    if (!append(message, view, at, entry.endOf(fixed))) return false
    const length = message.at - written - FIXED_BYTES
    message.view.setUint16(message.start + written + RDLENGTH_AT, length)
    return true
  }
}

/** Copies `source[from, end)` to the message. Returns false if that does not fit. */
function append(message: MessageWriter, source: DataView, from: number, end: number): boolean {
  if (end - from > message.freeBytes) return false
  message.copy(source, from, end - from)
  return true
}

/** Adjusts the TTL of the record whose fixed fields are at message offset `fixed`. */
function adjustTtl({ view, start }: MessageWriter, fixed: number, how: EntryWriteOptions): void {
  const at = start + fixed + TTL_AT
  view.setInt32(at, how.ttl ?? Math.max(0, view.getInt32(at) - how.age))
}

/** Takes back what was written since message offset `from`, and sets TC. */
function truncate(message: MessageWriter, from: number): 0 {
  message.at = from
  message.isTruncated = true
  return 0
}
