import { CairnError } from '../../../kernel/errors.ts'
import { POINTER_FLAG, POINTER_MAX } from '../message/message-writer.ts'
import { CLASS, TYPE } from '../protocol.ts'
import type { ZoneRecord } from '../zone-file/diagnostics.ts'
import type { TransferRequest } from './request.ts'
import type { TsigSigner } from './tsig.ts'
import type { WallSeconds } from './tsig-guard.ts'

/** Maximum size of a transfer message, unless a single record is larger. */
const PACKED_MAX = 16_384
const MESSAGE_MAX = 65_535
const LENGTH_BYTES = 2
const HEADER_BYTES = 12
const QNAME = 12
const OPT_BYTES = 11
/**
 * EDNS payload size advertised in transfer responses. It has no effect, because transfers use TCP.
 */
const UDP_SIZE = 1232

const QR = 0x8000
const AA = 0x0400
const COPIED_FLAGS = 0x7900

export interface PackOptions {
  readonly request: TransferRequest
  readonly signer: TsigSigner | undefined
  readonly now: WallSeconds
}

/**
 * Lazily packs records into DNS messages for TCP, each with its two-byte length prefix. Throws
 * `too_large` if a record does not fit in any message.
 */
export function* packMessages(
  records: Iterable<ZoneRecord>,
  options: PackOptions,
): Generator<Uint8Array> {
  const packer = new MessagePacker(options)
  for (const record of records) {
    if (packer.add(record, PACKED_MAX)) continue
    if (!packer.isEmpty) {
      yield packer.finish(0)
      if (packer.add(record, PACKED_MAX)) continue
    }
    if (!packer.add(record, MESSAGE_MAX)) {
      throw new CairnError('too_large', 'a record is too large for a message')
    }
  }
  yield packer.finish(0)
}

/** Packs an error response without records. */
export function packError(rcode: number, options: PackOptions): Uint8Array {
  return new MessagePacker(options).finish(rcode)
}

class MessagePacker {
  readonly #options: PackOptions
  readonly #bytes = new Uint8Array(LENGTH_BYTES + MESSAGE_MAX)
  readonly #view = new DataView(this.#bytes.buffer)
  /** Offset of the end of the question section. */
  readonly #questionEnd: number
  readonly #zoneBytes: number
  #at = 0
  #count = 0
  #isFirst = true
  #owner: Uint8Array | undefined
  #ownerAt = 0

  constructor(options: PackOptions) {
    this.#options = options
    this.#zoneBytes = options.request.zone.length
    this.#questionEnd = HEADER_BYTES + options.request.question.length
    this.#begin()
  }

  get isEmpty(): boolean {
    return this.#count === 0
  }

  /** Appends a record. Returns false if the message would exceed `max` bytes. */
  add({ owner, type, ttl, rdata }: ZoneRecord, max: number): boolean {
    const freeBytes = max - this.#reserved - this.#at
    // Assume an uncompressed owner; compression only saves space.
    if (owner.length + 12 + rdata.length > freeBytes) return false
    this.#addOwner(owner)
    const view = this.#view
    const at = LENGTH_BYTES + this.#at
    view.setUint16(at, type)
    view.setUint16(at + 2, CLASS.IN)
    view.setUint32(at + 4, ttl)
    view.setUint16(at + 8, rdata.length)
    this.#bytes.set(rdata, at + 10)
    this.#at += 10 + rdata.length
    this.#count++
    return true
  }

  /** Returns the finished message and starts the next one. */
  finish(rcode: number): Uint8Array {
    const { request, signer, now } = this.#options
    const view = this.#view
    const isAuthoritative = rcode === 0
    view.setUint16(LENGTH_BYTES, request.id)
    const flags = QR | (request.flags & COPIED_FLAGS) | (isAuthoritative ? AA : 0) | rcode
    view.setUint16(LENGTH_BYTES + 2, flags)
    view.setUint16(LENGTH_BYTES + 4, 1)
    view.setUint16(LENGTH_BYTES + 6, this.#count)
    view.setUint16(LENGTH_BYTES + 8, 0)
    const hasOpt = this.#isFirst && request.hasOpt
    if (hasOpt) this.#addOpt(request.wantsDnssec)
    view.setUint16(LENGTH_BYTES + 10, hasOpt ? 1 : 0)
    if (signer !== undefined) {
      const message = this.#bytes.subarray(LENGTH_BYTES, LENGTH_BYTES + this.#at)
      this.#append(signer.sign(message, { seconds: now() }))
      view.setUint16(LENGTH_BYTES + 10, hasOpt ? 2 : 1)
    }
    view.setUint16(0, this.#at)
    const message = this.#bytes.slice(0, LENGTH_BYTES + this.#at)
    this.#isFirst = false
    this.#begin()
    return message
  }

  /**
   * Starts a message. Each one repeats the question, so that owner names can point to it (RFC 5936
   * §2.2.1).
   */
  #begin(): void {
    this.#bytes.set(this.#options.request.question, LENGTH_BYTES + HEADER_BYTES)
    this.#at = this.#questionEnd
    this.#count = 0
    this.#owner = undefined
  }

  get #reserved(): number {
    const { request, signer } = this.#options
    return (this.#isFirst && request.hasOpt ? OPT_BYTES : 0) + (signer?.reserved ?? 0)
  }

  /**
   * Writes a record's owner name with compression (RFC 1035 §4.1.4). The zone name at its end is
   * replaced by a pointer to the question.
   */
  #addOwner(owner: Uint8Array): void {
    if (this.#owner !== undefined && equalOctets(owner, this.#owner)) {
      this.#addPointer(this.#ownerAt)
      return
    }
    this.#owner = this.#at <= POINTER_MAX ? owner : undefined
    this.#ownerAt = this.#at
    // `subarray` would move the array off V8's heap, which costs more than this copy.
    this.#append(owner.slice(0, owner.length - this.#zoneBytes))
    this.#addPointer(QNAME)
  }

  #addPointer(to: number): void {
    this.#view.setUint16(LENGTH_BYTES + this.#at, POINTER_FLAG | to)
    this.#at += 2
  }

  /** Appends the OPT record (RFC 6891), which only the first message carries (RFC 5936 §2.2.5). */
  #addOpt(wantsDnssec: boolean): void {
    const at = LENGTH_BYTES + this.#at
    this.#bytes.fill(0, at, at + OPT_BYTES)
    this.#view.setUint16(at + 1, TYPE.OPT)
    this.#view.setUint16(at + 3, UDP_SIZE)
    this.#view.setUint16(at + 7, wantsDnssec ? 0x8000 : 0)
    this.#at += OPT_BYTES
  }

  #append(octets: Uint8Array): void {
    this.#bytes.set(octets, LENGTH_BYTES + this.#at)
    this.#at += octets.length
  }
}

export function equalOctets(a: Uint8Array, b: Uint8Array): boolean {
  if (a === b) return true
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}
