import type { MessageWriter } from '../message/message-writer.ts'
import {
  readTsig,
  timeOctets,
  TSIG_ERROR,
  tsigBytes,
  TsigSigner,
  unsignedTsig,
  verifyTsig,
  type TsigKey,
  type TsigRecord,
} from './tsig.ts'

/** Returns the current Unix time in seconds. */
export type WallSeconds = () => number

/**
 * Verifies TSIG-signed queries and signs their responses. One instance per thread. Signed queries
 * are rare, so it may allocate.
 */
export class TsigGuard {
  /** The `TSIG_ERROR` from verifying the last signed query. */
  error: number = TSIG_ERROR.NONE
  /** The key that signed the last query. Undefined unless verification succeeded. */
  key: TsigKey | undefined
  /** The key that the last query named, even if verification failed. */
  namedKey: TsigKey | undefined
  /** The TSIG record of the last query. */
  request: TsigRecord | undefined
  readonly #findKey: (name: Uint8Array) => TsigKey | undefined
  readonly #now: WallSeconds

  constructor(findKey: (name: Uint8Array) => TsigKey | undefined, now: WallSeconds) {
    this.#findKey = findKey
    this.#now = now
  }

  get seconds(): number {
    return this.#now()
  }

  /** Clears the state, so that the current query counts as unsigned. */
  reset(): void {
    this.error = TSIG_ERROR.NONE
    this.key = this.namedKey = undefined
    this.request = undefined
  }

  /**
   * Verifies the TSIG record at `at`, setting `error` and `key`. Returns false if the record is
   * malformed; `sign` must not be called then.
   */
  verify(message: Uint8Array, at: number): boolean {
    this.reset()
    const tsig = readTsig(message, at)
    if (tsig === undefined) return false
    const key = (this.namedKey = this.#findKey(tsig.keyName))
    this.request = tsig
    this.error = verifyTsig(message, tsig, key, this.#now())
    if (this.error === TSIG_ERROR.NONE) this.key = key
    return true
  }

  /** Number of bytes that the response must leave free for its TSIG record. */
  get reserved(): number {
    return this.request === undefined ? 0 : tsigBytes(this.request.keyName, this.namedKey?.hash)
  }

  /**
   * Appends a TSIG record to the response if the query had one. The record holds a signature, or
   * only an error code if the query's key or signature was invalid.
   */
  sign(message: MessageWriter): void {
    const request = this.request
    if (request === undefined) return
    const { start, at, view } = message
    const record = this.#recordFor(request, message.bytes.subarray(start, start + at))
    message.bytes.set(record, start + at)
    message.at += record.length
    message.additionals++
    view.setUint16(start + 10, view.getUint16(start + 10) + 1)
  }

  /**
   * Builds the response's TSIG record. A BADTIME response is signed with the client's time and
   * carries the server's time as other data (RFC 8945 §5.2.3, §5.3.2).
   */
  #recordFor(request: TsigRecord, response: Uint8Array): Uint8Array {
    const key = this.namedKey
    const isSigned = this.error === TSIG_ERROR.NONE || this.error === TSIG_ERROR.BADTIME
    if (key === undefined || !isSigned) return unsignedTsig(request, this.error)
    const signer = new TsigSigner(key, request.mac)
    if (this.error === TSIG_ERROR.NONE) return signer.sign(response, { seconds: this.#now() })
    const other = timeOctets(this.#now())
    return signer.sign(response, { seconds: request.seconds, error: this.error, other })
  }
}
