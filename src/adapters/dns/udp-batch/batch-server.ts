import type { Libc } from '../../libc/libc.ts'
import type { UdpEngine, UdpEngineDeps } from '../udp-engine-interface.ts'
import type { BatchSocket } from '../worker-data.ts'
import { BatchResponder } from './batch-responder.ts'
import { EVENTS_MAX, readLoopTimeout } from './event-set.ts'
import { BATCH_DATAGRAMS } from './receive-table.ts'
import { isWildcard, NativeSockets, SystemError } from './socket.ts'
import type { UpstreamSockets } from './upstream-sockets.ts'

/**
 * Batches served from one socket before checking other sockets and the event loop. About 1 ms of
 * work.
 */
const BATCHES_PER_POLL = 4
/**
 * Maximum time that the thread sleeps in one wait. Because sleep is bounded, a much longer gap
 * between wake-ups reveals a process stall.
 */
const POLL_MAX_MS = 250
/**
 * The shortest timeout that DNS clients are assumed to use. After a longer stall, queued queries
 * may already have been retried.
 */
const CLIENT_TIMEOUT_MS = 1_000
/**
 * Time limit for answering queued queries at shutdown, so that clients that keep sending cannot
 * delay it.
 */
const DRAIN_MAX_MS = 200

/** Receives all of an engine's sockets, after one is opened and before one is closed. */
type SocketListener = (sockets: readonly BatchSocket[]) => void

/**
 * The batched DNS-over-UDP engine: its listening sockets and its loop. When idle, the thread waits
 * in one call for the listening and upstream sockets and for Node's event loop, so timers, TCP and
 * thread messages are still handled.
 */
export class BatchUdpServer implements UdpEngine {
  readonly canAnswerFromAny = true
  readonly #onChange: SocketListener
  /** Sockets inherited from a previous worker or process that `listen` has not claimed yet. */
  #adopted: readonly BatchSocket[] = []
  readonly #libc: Libc
  readonly #deps: UdpEngineDeps
  readonly #responder: BatchResponder
  readonly #sockets: NativeSockets
  readonly #upstreams: UpstreamSockets
  #open: readonly BatchSocket[] = []
  /** The open sockets by descriptor, or none after `pause`. */
  readonly #watched = new Map<number, BatchSocket>()
  #immediate: NodeJS.Immediate | undefined
  #wokeAt = performance.now()
  /** When Node's event loop must run next, if none of its descriptors becomes ready before. */
  #loopDueAt = performance.now()
  /** Total number of datagrams that the kernel dropped on sockets that are now closed. */
  #closedDrops = 0

  constructor(
    shared: UdpEngineDeps,
    libc: Libc,
    upstreams: UpstreamSockets,
    onChange: SocketListener,
  ) {
    this.#upstreams = upstreams
    this.#onChange = onChange
    this.#libc = libc
    this.#deps = shared
    const sockets = (this.#sockets = new NativeSockets(libc, shared.settings.floatingAddress))
    const isOpen = (socket: BatchSocket): boolean => this.#open.includes(socket)
    this.#responder = new BatchResponder(shared, { libc, sockets, upstreams, isOpen })
  }

  /** Takes over open sockets, which `listen` uses instead of opening new ones. */
  adopt(sockets: readonly Pick<BatchSocket, 'fd' | 'address' | 'port'>[]): void {
    for (const { fd, address, port } of sockets) {
      this.#sockets.setBufferSizes(fd, this.#deps.settings.receiveBufferBytes)
      const socket = { fd, address, port, isV6: address.includes(':') }
      this.#adopted = [...this.#adopted, { ...socket, hasInfo: isWildcard(address) }]
    }
  }

  /** Closes the adopted sockets that `listen` has not claimed. */
  closeUnclaimed(): void {
    for (const { address } of this.#adopted) this.close(address)
  }

  async listen(address: string, port: number): Promise<number> {
    const adopted = this.#adopted.find((other) => other.address === address)
    const { receiveBufferBytes } = this.#deps.settings
    const socket = adopted ?? this.#sockets.open(address, port, receiveBufferBytes)
    // The kernel prefers a socket bound to an address over the wildcard, so it must be read too.
    const covered = socket.hasInfo
      ? this.#adopted.filter((other) => other !== socket && other.isV6 === socket.isV6)
      : []
    const served = [socket, ...covered]
    this.#adopted = this.#adopted.filter((other) => !served.includes(other))
    this.#setOpen([...this.#open, ...served])
    return socket.port
  }

  get addresses(): readonly string[] {
    return this.#open.map((socket) => socket.address)
  }

  close(address: string): void {
    const socket = [...this.#open, ...this.#adopted].find((other) => other.address === address)
    if (socket === undefined) return
    this.#adopted = this.#adopted.filter((other) => other !== socket)
    // Notify the main thread first, or it could close a descriptor that has been reused.
    this.#setOpen(this.#open.filter((other) => other !== socket))
    this.#closedDrops += this.#sockets.dropsOf(socket.fd)
    this.#sockets.close(socket.fd)
  }

  async drain(): Promise<void> {
    const deadline = performance.now() + DRAIN_MAX_MS
    for (const socket of this.#open) {
      while (this.#responder.serve(socket, performance.now()) > 0 && performance.now() < deadline);
    }
  }

  pause(): void {
    this.#watch([])
  }

  reportLosses(): void {
    let drops = this.#closedDrops
    for (const { fd } of this.#open) drops += this.#sockets.dropsOf(fd)
    this.#deps.counters.set('drop_buffer', drops)
  }

  #setOpen(sockets: readonly BatchSocket[]): void {
    this.#open = sockets
    this.#onChange([...sockets, ...this.#adopted])
    this.#watch(sockets)
    this.#upstreams.isPolled = sockets.length > 0
    if (this.#immediate !== undefined) clearImmediate(this.#immediate)
    this.#wokeAt = performance.now()
    this.#immediate = setImmediate(this.#runTick)
  }

  #watch(sockets: readonly BatchSocket[]): void {
    const { events } = this.#upstreams
    for (const [fd, socket] of this.#watched) {
      if (sockets.includes(socket)) continue
      events.remove(fd)
      this.#watched.delete(fd)
    }
    for (const socket of sockets) {
      if (this.#watched.has(socket.fd)) continue
      if (!events.add(socket.fd)) throw new SystemError('epoll_ctl', this.#libc.errno())
      this.#watched.set(socket.fd, socket)
    }
  }

  /**
   * Serves the UDP sockets until Node's event loop has other work, then runs again through
   * `setImmediate`. While serving, the pending immediate is unref'd; otherwise libuv would always
   * report that work is due. It is ref'd again before returning, so that libuv does not sleep while
   * no code watches the UDP sockets.
   */
  readonly #runTick = (): void => {
    const isWaiting = !this.#upstreams.isIdle || this.#responder.attempts?.isIdle === false
    if (this.#open.length === 0 && !isWaiting) return
    const next = setImmediate(this.#runTick)
    this.#immediate = next
    next.unref()
    this.#upstreams.needsEventLoop = false
    this.#planLoop()
    while (this.#runPass()) if (this.#responder.mayHaveStartedTimers) this.#planLoop()
    next.ref()
  }

  /** Asks libuv when it must run. That costs two calls, so only new timers are a reason. */
  #planLoop(): void {
    this.#checkStall(performance.now())
    this.#responder.mayHaveStartedTimers = false
    const ms = readLoopTimeout(this.#libc)
    this.#loopDueAt = this.#wokeAt + (ms < 0 || ms > POLL_MAX_MS ? POLL_MAX_MS : ms)
  }

  /** Waits once, and serves what is ready. Returns false if Node's event loop must run. */
  #runPass(): boolean {
    const upstreams = this.#upstreams
    const { events } = upstreams
    const { attempts } = this.#responder
    const dueAt = Math.min(this.#loopDueAt, attempts?.dueAt ?? Infinity)
    const waitMs = upstreams.needsEventLoop ? 0 : Math.max(0, Math.ceil(dueAt - this.#wokeAt))
    const count = events.wait(waitMs)
    const now = performance.now()
    this.#checkStall(now)
    let isLoopDue = now >= this.#loopDueAt
    // Responses come before new queries, which can then use the freed places within the limits.
    for (let i = 0; i < count; i++) {
      const fd = events.fdAt(i)
      if (fd === events.loopFd) isLoopDue = true
      else if (!this.#watched.has(fd) && attempts?.receive(fd, now) !== true) upstreams.serve(fd)
    }
    this.#responder.flushFetched()
    if (attempts !== undefined && now >= attempts.dueAt) attempts.expire(now)
    upstreams.recycle(count >= 0 && count < EVENTS_MAX)
    for (let i = 0; i < count; i++) {
      const socket = this.#watched.get(events.fdAt(i))
      if (socket !== undefined) this.#serve(socket, count === 1 ? now : performance.now())
    }
    return !isLoopDue && !upstreams.needsEventLoop
  }

  #serve(socket: BatchSocket, now: number): void {
    let count = this.#responder.serve(socket, now)
    for (let k = 1; k < BATCHES_PER_POLL && count === BATCH_DATAGRAMS; k++)
      count = this.#responder.serve(socket, performance.now())
  }

  /**
   * Checks whether the process has stalled for longer than a DNS client's timeout. If so, drops the
   * oldest queued queries, because their clients have already retried and answering would delay
   * newer queries. Only a stall makes queries that old: a full socket buffer is normally processed
   * in about 20 ms.
   */
  #checkStall(now: number): void {
    const elapsedMs = now - this.#wokeAt
    this.#wokeAt = now
    if (elapsedMs <= POLL_MAX_MS + CLIENT_TIMEOUT_MS) return
    this.#deps.reader.recordPause()
    for (const socket of this.#watched.values()) this.#responder.answerNewest(socket)
  }
}
