import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'

/** Traffic counters of one flood source. */
export interface FloodStats {
  sent: number
  /** Complete responses, with records and without TC. */
  full: number
  /** Empty answers with TC=1. */
  truncated: number
  /** Responses with a nonzero RCODE. */
  errors: number
  /** Query bytes sent. `answered` counts response bytes. */
  asked: number
  answered: number
}

const HEADER_BYTES = 12
const TURN_MS = 5
/** How long to wait for the last responses. */
const TAIL_MS = 300

/** A UDP client bound to its own address in 127.0.0.0/8. */
export class FloodSource implements AsyncDisposable {
  readonly seen: FloodStats = { sent: 0, full: 0, truncated: 0, errors: 0, asked: 0, answered: 0 }
  readonly #socket: Socket
  readonly #port: number

  private constructor(socket: Socket, port: number) {
    this.#socket = socket
    this.#port = port
    socket.setRecvBufferSize(1 << 20)
    socket.on('message', (message) => this.#record(message))
    socket.on('error', () => undefined)
  }

  static async open(address: string, port: number): Promise<FloodSource> {
    const socket = createSocket('udp4')
    socket.bind(0, address)
    await once(socket, 'listening')
    return new FloodSource(socket, port)
  }

  /** Sends `perSecond` messages per second for `ms`. `message` builds each message. */
  async flood(
    perSecond: number,
    ms: number,
    message: (i: number) => Uint8Array,
  ): Promise<FloodStats> {
    const { seen } = this
    const started = performance.now()
    for (let elapsed = 0; elapsed < ms; elapsed = performance.now() - started) {
      const due = Math.min(elapsed, ms) * (perSecond / 1_000)
      while (seen.sent < due) this.#send(message(seen.sent))
      await sleep(TURN_MS)
    }
    await sleep(TAIL_MS)
    return seen
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#socket.close()
    await once(this.#socket, 'close')
  }

  #send(message: Uint8Array): void {
    this.seen.sent++
    this.seen.asked += message.length
    this.#socket.send(message, this.#port, '127.0.0.1')
  }

  #record(message: Buffer): void {
    const { seen } = this
    seen.answered += message.length
    if (message.length < HEADER_BYTES) return
    const flags = message.readUInt16BE(2)
    if ((flags & 15) !== 0) seen.errors++
    else if ((flags & 0x200) !== 0) seen.truncated++
    else seen.full++
  }
}
