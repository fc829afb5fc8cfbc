import { POINTER_FLAG, POINTER_MAX, type MessageWriter } from '../message/message-writer.ts'
import type { CacheEntry } from './cache-entry.ts'
import { findNameEnd } from './suffix-table.ts'

/** The number of suffixes that later names can point to, which bounds the work for each name. */
const SUFFIXES_MAX = 256
const POINTER_BYTES = 2

/**
 * Writes the names of one cache entry with compression (RFC 1035 §4.1.4). Only suffixes with the
 * same letter case are shared. Names are given as offsets in the entry's bytes. Allocation-free.
 */
export class NameCompressor {
  /** For each known suffix: its offset in the entry, its length, and its offset in the message. */
  readonly #sources = new Int32Array(SUFFIXES_MAX)
  readonly #lengths = new Uint8Array(SUFFIXES_MAX)
  readonly #targets = new Uint16Array(SUFFIXES_MAX)
  #count = 0

  /** Starts an entry whose query name is, uncompressed, at message offset `owner`. */
  begin(entry: CacheEntry, owner: number): void {
    this.#count = 0
    this.#remember(entry.bytes, entry.nameAt, entry.recordsAt, owner)
  }

  /** Appends a name, in full if `isLiteral`. Returns false if it does not fit. */
  write(message: MessageWriter, entry: CacheEntry, from: number, isLiteral: boolean): boolean {
    const { bytes, view } = entry
    const end = findNameEnd(bytes, from)
    let shared = isLiteral ? end : from
    let target = 0
    for (; shared < end; shared += 1 + (bytes[shared] ?? 0)) {
      target = this.#find(bytes, shared, end - shared)
      if (target > 0) break
    }
    if (shared - from + (target > 0 ? POINTER_BYTES : 0) > message.freeBytes) return false
    this.#remember(bytes, from, shared, message.at)
    message.copy(view, from, shared - from)
    if (target > 0) message.u16(POINTER_FLAG | target)
    return true
  }

  /** Notes the suffixes that begin in `[from, until)` of a name written at message offset `to`. */
  #remember(bytes: Uint8Array, from: number, until: number, to: number): void {
    const end = findNameEnd(bytes, from)
    for (let at = from; at < Math.min(until, end - 1); at += 1 + (bytes[at] ?? 0)) {
      if (this.#count === SUFFIXES_MAX || to + at - from > POINTER_MAX) return
      this.#sources[this.#count] = at
      this.#lengths[this.#count] = end - at
      this.#targets[this.#count++] = to + at - from
    }
  }

  /** Returns the message offset of a suffix, or 0. */
  #find(bytes: Uint8Array, at: number, length: number): number {
    for (let i = 0; i < this.#count; i++) {
      if (this.#lengths[i] !== length) continue
      const source = this.#sources[i] ?? 0
      let same = source === at ? length : 0
      while (same < length && bytes[source + same] === bytes[at + same]) same++
      if (same === length) return this.#targets[i] ?? 0
    }
    return 0
  }
}
