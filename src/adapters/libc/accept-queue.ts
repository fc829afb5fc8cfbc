import { Socket, type Server } from 'node:net'
import { SYS } from './libc.ts'
import { descriptorOf, type TcpInfoReader } from './tcp-info.ts'

/** A queue that has dropped a connection, and has not been empty since, stays lossy this long. */
const LOSSY_MS = 5_000

interface AcceptBatch {
  readonly until: number
  readonly max: number
  readonly discards: boolean
}

/** The connection that was last in the queue at a sample. */
interface QueueMark {
  /** The number of connections that will have been accepted when this one is. */
  readonly position: number
  readonly at: number
}

/**
 * Measures the age of a listener's accept queue. The kernel tells only its length, but connections
 * leave in order, so the number of accepted connections shows which sample's last one still waits.
 */
export class AcceptQueue {
  readonly listener: Server
  readonly #kernel: TcpInfoReader
  /** Oldest first. Their positions differ, so the queue's capacity limits their number. */
  readonly #marks: QueueMark[] = []
  #accepted = 0
  /** The number of open connections that `takeOld` has accepted. */
  #handedOver = 0
  #acceptedUntil = -Infinity
  #droppedAt = -Infinity

  constructor(listener: Server, kernel: TcpInfoReader) {
    this.listener = listener
    this.#kernel = kernel
    listener.on('drop', () => this.#accepted++)
    listener.prependListener('connection', (socket: Socket) => {
      // An HTTP server also gets the connections of the listeners on further addresses.
      if (Reflect.get(socket, 'server') === listener) this.#accepted++
    })
  }

  /** Every client that connected before this time has been accepted. */
  get acceptedUntil(): number {
    return this.#acceptedUntil
  }

  /** Returns how long the oldest connection has waited, or Infinity while some are dropped. */
  sample(now: number): number {
    const info = this.#kernel.read(descriptorOf(this.listener))
    if (info === undefined) return 0
    if (info.queueLength === 0) {
      this.#marks.length = 0
      this.#acceptedUntil = now
      this.#droppedAt = -Infinity
      return 0
    }
    if (info.queueLength >= info.queueCapacity) this.#droppedAt = now
    const position = this.#accepted + info.queueLength
    if (position > (this.#marks.at(-1)?.position ?? 0)) this.#marks.push({ position, at: now })
    const waiting = this.#marks.findIndex((mark) => mark.position > this.#accepted)
    const passed = this.#marks.splice(0, waiting).at(-1)
    // After a drop, a client may have tried to connect long before it entered the queue.
    if (passed !== undefined && this.#droppedAt === -Infinity) this.#acceptedUntil = passed.at
    return now - this.#droppedAt < LOSSY_MS ? Infinity : now - (this.#marks[0]?.at ?? now)
  }

  /**
   * Takes the connections that were already queued at the time `until`, and hands up to `max` of
   * them to the listener. With `discards`, it closes those whose clients have left.
   */
  takeOld(now: number, { until, max, discards }: AcceptBatch): void {
    const { accept4, close } = this.#kernel.libc.functions
    const end = this.#marks.findLast(({ at }) => at <= until)?.position ?? 0
    // Node's own count lacks these connections.
    const limit = Math.min(this.#handedOver + max, this.listener.maxConnections || Infinity)
    for (; this.#accepted < end && this.#handedOver < limit; this.#accepted++) {
      const fd = accept4(descriptorOf(this.listener), 0n, 0n, SYS.SOCK_NONBLOCK | SYS.SOCK_CLOEXEC)
      if (fd < 0) return
      if (discards && this.#kernel.read(fd)?.isEstablished !== true) {
        close(fd)
        this.#droppedAt = now
      } else this.#handOver(fd)
    }
  }

  #handOver(fd: number): void {
    const allowHalfOpen = Reflect.get(this.listener, 'allowHalfOpen') === true
    const socket = new Socket({ fd, allowHalfOpen, readable: true, writable: true })
    this.#handedOver++
    socket.once('close', () => this.#handedOver--)
    this.listener.emit('connection', socket.setNoDelay())
  }
}
