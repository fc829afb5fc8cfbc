import { FRAME_MAX, FRAME_HEADER_SIZE } from './protocol-constants.ts'

/** The destination of one connection's outgoing bytes. */
export interface WriteTarget {
  /** Writes bytes. The caller reuses the buffer afterwards. */
  write(bytes: Buffer): void
}

/** Size of the shared write buffer, enough for two full frames and some short ones. */
const SIZE = 2 * FRAME_MAX + 4_096

/** Maximum number of writes batched per flush. A full batch takes about 0.3 ms. */
const WRITES_MAX = 32

/**
 * Buffer in which all HTTP/2 connections assemble their outgoing frames. Consecutive frames of a
 * connection go out in one write, and all writes run back to back at the end of the event-loop
 * iteration, which is cheaper in the kernel.
 */
export class Http2WriteBuffer {
  readonly #bytes: Buffer = Buffer.allocUnsafeSlow(SIZE)
  #used = 0
  /** The pending writes, each with its target and its start offset in the buffer. */
  #writes: { readonly way: WriteTarget; readonly from: number }[] = []
  readonly #defer: (run: () => void) => unknown
  #isScheduled = false

  /** `defer` must run its callback at the end of the current event-loop iteration. */
  constructor(defer: (run: () => void) => unknown) {
    this.#defer = defer
  }

  put(target: WriteTarget, type: number, flags: number, id: number, payload: Buffer): void {
    const at = this.#writeHeader(target, payload.length, type, flags, id)
    this.#bytes.set(payload, at)
    this.#used = at + payload.length
  }

  /**
   * Appends an HTTP/2 frame whose payload is `value` as a 32-bit integer. `id` is the stream ID.
   */
  putNumber(target: WriteTarget, type: number, id: number, value: number): void {
    this.#used = this.#bytes.writeUInt32BE(value, this.#writeHeader(target, 4, type, 0, id))
  }

  /** Returns true if the last buffered frame is for the given target. */
  has(target: WriteTarget): boolean {
    return this.#writes.at(-1)?.way === target
  }

  /** Schedules a flush at the end of the current event-loop iteration. */
  scheduleFlush(): void {
    if (this.#isScheduled || this.#used === 0) return
    this.#isScheduled = true
    this.#defer(() => {
      this.#isScheduled = false
      this.flush()
    })
  }

  /**
   * Flushes once the last write has the size of a full frame. A sender thus learns that its socket
   * is full before it copies more of a message.
   */
  flushIfLong(): void {
    if (this.#used - (this.#writes.at(-1)?.from ?? 0) >= FRAME_MAX) this.flush()
  }

  /** Writes all buffered frames now. */
  flush(): void {
    const bytes = this.#bytes
    const used = this.#used
    const writes = this.#writes
    this.#used = 0
    this.#writes = []
    for (const [i, { way: target, from }] of writes.entries()) {
      target.write(bytes.subarray(from, writes[i + 1]?.from ?? used))
    }
  }

  /** Writes a frame header and returns the offset of its payload. */
  #writeHeader(
    target: WriteTarget,
    length: number,
    type: number,
    flags: number,
    id: number,
  ): number {
    const isBatchFull = this.#writes.length === WRITES_MAX && !this.has(target)
    if (isBatchFull || this.#used + FRAME_HEADER_SIZE + length > SIZE) this.flush()
    if (!this.has(target)) this.#writes.push({ way: target, from: this.#used })
    const bytes = this.#bytes
    const at = this.#used
    bytes[at] = length >> 16
    bytes[at + 1] = length >> 8
    bytes[at + 2] = length
    bytes[at + 3] = type
    bytes[at + 4] = flags
    return bytes.writeUInt32BE(id, at + 5)
  }
}
