import { writeSync, writevSync } from 'node:fs'
import type { Socket } from 'node:net'
import type { UnsentBytes } from '../../responses/unsent-bytes.ts'
import type { ConnectionSocket } from './connection.ts'
import { FRAME_MAX } from './protocol-constants.ts'

const SHORT_BYTES = 1_024
/**
 * Queued bytes per socket that do not count as unread: one full frame and some short ones. Any
 * client of a long response has that much queued if its network is slower than the server.
 */
const EXEMPT_BYTES = FRAME_MAX + SHORT_BYTES

/** A socket with Node's internal `_handle`, which the public types omit. */
interface SocketInternals extends Pick<Socket, 'writable'> {
  readonly _handle?: { readonly fd?: number } | null
}

/**
 * Writes to a client's socket and tracks backpressure. Data goes straight to the kernel unless the
 * client is not reading.
 */
export class SocketWriter implements ConnectionSocket {
  readonly address: string
  readonly port: number
  unreadBytes = 0
  isBlocked = false
  #queuedBytes = 0
  readonly #socket: Socket
  /** Valid only while the socket is writable. Negative if Node does not reveal it. */
  readonly #fd: number
  readonly #isTls: boolean
  readonly #unsent: UnsentBytes
  readonly #onDrain: () => void

  /** `onDrain` is called when the socket becomes writable again. */
  constructor(socket: Socket, isTls: boolean, unsent: UnsentBytes, onDrain: () => void) {
    this.address = socket.remoteAddress ?? ''
    this.port = socket.remotePort ?? 0
    this.#socket = socket
    const { _handle: handle }: SocketInternals = socket
    this.#fd = handle?.fd ?? -1
    this.#isTls = isTls
    this.#unsent = unsent
    this.#onDrain = onDrain
  }

  write(bytes: Buffer): void {
    if (!this.#socket.writable) return
    const sent = this.#writeDirectly(bytes)
    if (sent < bytes.length) this.#queue(bytes.subarray(sent))
  }

  writeFullFrames(header: Buffer, payloads: readonly Buffer[]): number {
    if (!this.#socket.writable) return 0
    const sent = this.#writeDirectly(payloads.flatMap((payload) => [header, payload]))
    const frameBytes = header.length + FRAME_MAX
    const whole = Math.floor(sent / frameBytes)
    const begun = sent % frameBytes === 0 ? undefined : payloads[whole]
    if (begun === undefined) return whole
    // Only the rest of the begun frame is copied, so a full socket still holds at most one frame.
    this.#queue(Buffer.concat([header, begun]).subarray(sent % frameBytes))
    return whole + 1
  }

  end(): void {
    this.#socket.destroySoon()
  }

  unref(): void {
    this.#socket.unref()
  }

  /**
   * Writes to the file descriptor, because a stream's bookkeeping costs as much as the system call.
   * Returns the number of bytes that the kernel took.
   */
  #writeDirectly(bytes: Buffer | readonly Buffer[]): number {
    // The stream can still hold bytes that were written while the socket was blocked.
    if (this.#isTls || this.#fd < 0 || this.#socket.writableLength > 0) return 0
    try {
      return bytes instanceof Uint8Array
        ? writeSync(this.#fd, bytes, 0, bytes.length)
        : writevSync(this.#fd, bytes)
    } catch {
      // The stream waits for a full socket, and reports a broken one.
      return 0
    }
  }

  /** Hands a copy of the bytes to Node's stream. */
  #queue(bytes: Buffer): void {
    // A long pooled copy would pin those of other clients for as long as this one does not read.
    const copy =
      bytes.length <= SHORT_BYTES
        ? Buffer.allocUnsafe(bytes.length)
        : Buffer.allocUnsafeSlow(bytes.length)
    copy.set(bytes)
    const counted = copy.subarray(Math.max(EXEMPT_BYTES - this.#queuedBytes, 0))
    this.#queuedBytes += copy.length
    this.unreadBytes += counted.length
    this.#unsent.hold(counted)
    // Node emits `drain` only after exceeding the high-water mark, so use a write callback.
    this.#socket.write(copy, () => {
      this.#queuedBytes -= copy.length
      this.unreadBytes -= counted.length
      this.#unsent.release(counted)
      if (!this.isBlocked || this.#queuedBytes > 0) return
      this.isBlocked = false
      this.#onDrain()
    })
    // With TLS, even a write that the kernel takes completes later.
    this.isBlocked ||= this.#isTls
      ? this.#queuedBytes >= FRAME_MAX
      : this.#socket.writableLength > 0
  }
}
