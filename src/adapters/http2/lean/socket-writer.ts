import { writeSync } from 'node:fs'
import type { Socket } from 'node:net'
import type { UnsentBytes } from '../unsent-bytes.ts'
import type { ConnectionSocket } from './connection.ts'
import { EMPTY_BUFFER } from './protocol-constants.ts'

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

  write(bytes: Buffer): boolean {
    const socket = this.#socket
    if (!socket.writable) return true
    if (this.#isTls || this.isBlocked) {
      // Copy, because TLS retains the bytes and a small queued write should not pin a whole buffer.
      this.#writeCopy(Buffer.from(bytes))
      return true
    }
    const sent = this.#writeDirectly(bytes)
    if (sent === bytes.length) return true
    socket.write(bytes.subarray(sent))
    if (socket.writableLength === 0) return true
    this.isBlocked = true
    this.#hold(bytes)
    // Node emits `drain` only after exceeding the high-water mark, so use a write callback.
    socket.write(EMPTY_BUFFER, () => {
      this.#release(bytes)
      this.#unblock()
    })
    return false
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
  #writeDirectly(bytes: Buffer): number {
    // The stream can still hold bytes that were written while the socket was blocked.
    if (this.#fd < 0 || this.#socket.writableLength > 0) return 0
    try {
      return writeSync(this.#fd, bytes, 0, bytes.length)
    } catch {
      // The stream waits for a full socket, and reports a broken one.
      return 0
    }
  }

  #writeCopy(bytes: Buffer): void {
    this.#hold(bytes)
    const hasCapacity = this.#socket.write(bytes, () => this.#release(bytes))
    if (hasCapacity || this.isBlocked) return
    this.isBlocked = true
    this.#socket.once('drain', () => this.#unblock())
  }

  #unblock(): void {
    this.isBlocked = false
    this.#onDrain()
  }

  #hold(bytes: Buffer): void {
    this.#unsent.hold(bytes)
    this.unreadBytes += bytes.length
  }

  #release(bytes: Buffer): void {
    this.#unsent.release(bytes)
    this.unreadBytes -= bytes.length
  }
}
