import type { FastPath } from '../../../core/dns/answer/fast-path.ts'
import type { DnsClient } from '../../../core/dns/message/client.ts'
import { QueryHandler, DEFERRED, type SingleQuery } from '../query-handler.ts'
import { isSelfQuery } from '../self-query.ts'
import { isReflectionPort, type UdpEngine, type UdpEngineDeps } from '../udp-engine-interface.ts'
import type { BatchSocket } from '../worker-data.ts'
import { SYS, type Libc } from '../../libc/libc.ts'
import { LoopWait } from './loop-wait.ts'
import {
  BATCH_DATAGRAMS,
  IN_PLACE_BYTES,
  ReceiveTable,
  STRIDE,
  type SavedDatagram,
} from './receive-table.ts'
import { SendTable } from './send-table.ts'
import { isWildcard, NativeSockets } from './socket.ts'
import type { UpstreamSockets } from './upstream-sockets.ts'

/**
 * Batches served from one socket before checking other sockets and the event loop. About 1 ms of
 * work.
 */
const BATCHES_PER_POLL = 4
/**
 * Maximum time that the thread sleeps in `poll`. Because sleep is bounded, a much longer gap
 * between wake-ups reveals a process stall.
 */
const POLL_MAX_MS = 250
/**
 * The shortest timeout that DNS clients are assumed to use. After a longer stall, queued queries
 * may already have been retried.
 */
const CLIENT_TIMEOUT_MS = 1_000
/**
 * Maximum number of queued queries per socket that are answered after the process has stalled. The
 * newest are answered and the rest are dropped.
 */
const FRESH_MAX = 512
/**
 * Maximum number of batches read from a socket to discard its backlog after a stall. This is more
 * than a receive buffer holds, so any further datagrams arrived after the stall.
 */
const STALE_BATCHES_MAX = 256
/**
 * Time limit for answering queued queries at shutdown, so that clients that keep sending cannot
 * delay it.
 */
const DRAIN_MAX_MS = 200
const HEADER_BYTES = 12
/** Index of UDP in `PROTOS`. */
const UDP = 0
/** Byte offset of the ARCOUNT field (number of additional records) in the DNS header. */
const ARCOUNT = 10

/** Receives all of an engine's sockets, after one is opened and before one is closed. */
type SocketListener = (sockets: readonly BatchSocket[]) => void

/**
 * DNS-over-UDP server that works in batches: one system call receives up to 64 queries, and another
 * sends their responses. When idle, the thread waits in `poll` for the listening and upstream
 * sockets and for Node's event loop, so timers, TCP and thread messages are still handled.
 */
export class BatchUdpServer implements UdpEngine {
  readonly canAnswerFromAny = true
  readonly #onChange: SocketListener
  /** Sockets inherited from a previous worker or process that `listen` has not claimed yet. */
  #adopted: readonly BatchSocket[] = []
  readonly #libc: Libc
  readonly #deps: UdpEngineDeps
  readonly #handler: QueryHandler
  /** The client that sent the query being answered. */
  readonly #client: DnsClient
  readonly #fast: FastPath
  readonly #sockets: NativeSockets
  readonly #upstreams: UpstreamSockets
  readonly #wait: LoopWait
  readonly #v4: ReceiveTable
  readonly #v6: ReceiveTable
  readonly #send: SendTable
  readonly #v6Address = new Uint8Array(16)
  #open: readonly BatchSocket[] = []
  /** The open sockets, or none after `pause`. */
  #watched: readonly BatchSocket[] = []
  #immediate: NodeJS.Immediate | undefined
  /** The number of responses in the current batch that the metrics omit. */
  #uncounted = 0
  #wokeAt = performance.now()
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
    this.#send = new SendTable(libc, true)
    this.#deps = shared
    const responder = shared.createResponder(this.#send.output)
    this.#client = responder.client
    this.#handler = new QueryHandler({ ...shared, responder, proto: UDP })
    this.#fast = shared.openFastPath(this.#client)
    this.#sockets = new NativeSockets(libc, this.#deps.settings.floatingAddress)
    this.#wait = new LoopWait(libc)
    this.#v4 = new ReceiveTable(libc, false)
    this.#v6 = new ReceiveTable(libc, true)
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
      while (this.#serve(socket) > 0 && performance.now() < deadline);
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
    this.#watched = sockets
    this.#wait.watch([...sockets.map(({ fd }) => fd), this.#upstreams.fd])
  }

  /**
   * Serves the UDP sockets until Node's event loop has other work, then runs again through
   * `setImmediate`. While serving, the pending immediate is unref'd; otherwise libuv would always
   * report that work is due (`loopMs`). It is ref'd again before returning, so that libuv does not
   * sleep while no code watches the UDP sockets.
   */
  readonly #runTick = (): void => {
    if (this.#open.length === 0 && this.#upstreams.isIdle) return
    const next = setImmediate(this.#runTick)
    this.#immediate = next
    next.unref()
    this.#upstreams.needsEventLoop = false
    for (;;) {
      const ms = this.#wait.loopMs
      this.#wait.wait(ms < 0 || ms > POLL_MAX_MS ? POLL_MAX_MS : ms)
      this.#checkStall()
      this.#serveReady()
      if (ms === 0 || this.#wait.isLoopReady || this.#upstreams.needsEventLoop) break
    }
    next.ref()
  }

  /**
   * Checks whether the process has stalled for longer than a DNS client's timeout. If so, drops the
   * oldest queued queries, because their clients have already retried and answering would delay
   * newer queries. Only a stall makes queries that old: a full socket buffer is normally processed
   * in about 20 ms.
   */
  #checkStall(): void {
    const now = performance.now()
    const elapsedMs = now - this.#wokeAt
    this.#wokeAt = now
    if (elapsedMs <= POLL_MAX_MS + CLIENT_TIMEOUT_MS) return
    this.#deps.reader.recordPause()
    for (const socket of this.#watched) this.#answerNewest(socket)
  }

  /**
   * Drains a socket and answers its latest queries newest first, because those clients are still
   * waiting.
   */
  #answerNewest(socket: BatchSocket): void {
    const table = socket.isV6 ? this.#v6 : this.#v4
    const started = performance.now()
    const newest: SavedDatagram[] = []
    let received = 0
    for (
      let k = 0, count = BATCH_DATAGRAMS;
      k < STALE_BATCHES_MAX && count === BATCH_DATAGRAMS;
      k++
    ) {
      count = this.#receive(socket, table)
      for (let i = 0; i < count; i++) {
        if (this.#isQuery(table, i)) newest[received++ % FRESH_MAX] = table.save(i)
      }
    }
    const kept = Math.min(received, FRESH_MAX)
    for (let i = 1; i <= kept; i++) {
      const datagram = newest[(received - i) % FRESH_MAX]
      if (datagram !== undefined) this.#handler.answer(this.#toQuery(socket, datagram, started))
    }
    if (received > kept) this.#deps.counters.add('drop_overload', received - kept)
  }

  #serveReady(): void {
    if (this.#wait.isReady(this.#watched.length)) this.#upstreams.serve()
    for (const [i, socket] of this.#watched.entries()) {
      if (!this.#wait.isReady(i)) continue
      for (let k = 0; k < BATCHES_PER_POLL; k++) if (this.#serve(socket) < BATCH_DATAGRAMS) break
    }
  }

  /** Answers one batch from a socket. Returns the number of datagrams received. */
  #serve(socket: BatchSocket): number {
    const table = socket.isV6 ? this.#v6 : this.#v4
    const count = this.#receive(socket, table)
    if (count === 0) return 0
    const started = performance.now()
    const { reader, counters } = this.#deps
    this.#countNames(table, count, started)
    this.#send.begin()
    this.#uncounted = 0
    reader.enter()
    for (let i = 0; i < count; i++) this.#answer(socket, table, i, started)
    reader.leave()
    this.#flush(socket.fd, table)
    const answers = this.#send.answers - this.#uncounted
    counters.countBatch(UDP, answers, (performance.now() - started) / 1_000)
    return count
  }

  /** Counts queried names. Must run before answering, because responses overwrite the queries. */
  #countNames(table: ReceiveTable, count: number, started: number): void {
    const { names } = this.#deps
    if (names === undefined) return
    const wallMs = performance.timeOrigin + started
    for (
      let i = names.nextSample(0, count, wallMs);
      i >= 0;
      i = names.nextSample(i + 1, count, wallMs)
    ) {
      names.count(table.slots.view, i * STRIDE, table.lengthOf(i))
    }
  }

  /** Receives up to one batch. Returns 0 if the socket is empty or a datagram caused an error. */
  #receive(socket: BatchSocket, table: ReceiveTable): number {
    table.expectInfo(socket.hasInfo)
    const { functions } = this.#libc
    const count = functions.recvmmsg(
      socket.fd,
      table.address,
      BATCH_DATAGRAMS,
      SYS.MSG_DONTWAIT,
      0n,
    )
    return count < 0 ? 0 : count
  }

  #answer(socket: BatchSocket, table: ReceiveTable, i: number, started: number): void {
    if (!this.#isQuery(table, i)) return
    this.#setClient(table, i)
    this.#handler.prepare(started)
    if (this.#answerFast(table, i)) return
    const base = i * STRIDE
    const length = this.#handler.respond(table.slots.view, base, table.lengthOf(i), base)
    if (length > 0) this.#send.add(table, i, length, false)
    if (length > 0 && isSelfQuery(table.slots.view, base, table.lengthOf(i))) this.#uncounted++
    if (length === DEFERRED) this.#handler.defer(this.#toQuery(socket, table.save(i), started))
  }

  /**
   * Tries the fast path, which writes the response over the query. Returns false if the query does
   * not qualify.
   */
  #answerFast(table: ReceiveTable, i: number): boolean {
    const { counters, gate } = this.#deps
    if (!gate.isExempt(this.#client) || counters.isNextLogged()) return false
    const length = table.lengthOf(i)
    const responseLength = this.#fast.respond(table.slots.view, i * STRIDE, length, IN_PLACE_BYTES)
    if (responseLength === 0) return false
    this.#send.add(table, i, responseLength, true)
    counters.countFast(this.#fast.summary, UDP, length, responseLength)
    return true
  }

  /**
   * Returns whether datagram `i` should be answered. Rejects, and counts as dropped, datagrams that
   * are too short, come from a reflection port such as echo, or are responses (QR bit set, RFC 1035
   * §4.1.1).
   */
  #isQuery(table: ReceiveTable, i: number): boolean {
    const { counters } = this.#deps
    const { bytes, view } = table.slots
    if (table.lengthOf(i) < HEADER_BYTES) counters.add('drop_short', 1)
    else if (isReflectionPort(table.portOf(i))) counters.add('drop_source', 1)
    else if ((bytes[i * STRIDE + 2] ?? 0) >= 0x80) counters.add('drop_response', 1)
    else {
      // An impossible ARCOUNT makes a truncated datagram parse as malformed.
      if (table.isTruncated(i)) view.setUint16(i * STRIDE + ARCOUNT, 0xffff)
      return true
    }
    return false
  }

  /** Sets the current client to the sender of datagram `i`. */
  #setClient(table: ReceiveTable, i: number): void {
    if (table.isV6) {
      table.copyV6(i, this.#v6Address)
      this.#client.setV6(this.#v6Address)
    } else {
      this.#client.setV4(table.v4Of(i))
    }
  }

  /**
   * Wraps a saved datagram as a query that is answered on its own, after its batch. No response is
   * sent if the socket has closed by then.
   */
  #toQuery(socket: BatchSocket, datagram: SavedDatagram, started: number): SingleQuery {
    const table = socket.isV6 ? this.#v6 : this.#v4
    let slot = 0
    return {
      message: table.viewRestored(datagram),
      started,
      begin: () => {
        if (!this.#open.includes(socket)) return -1
        slot = table.restore(datagram)
        this.#setClient(table, slot)
        return slot * STRIDE
      },
      end: (length) => {
        if (length <= 0) return
        this.#send.begin()
        this.#send.add(table, slot, length, false)
        this.#flush(socket.fd, table)
      },
    }
  }

  /** Sends the batch's responses and counts those that the kernel rejects as dropped. */
  #flush(fd: number, table: ReceiveTable): void {
    this.#send.seal(table)
    const dropped = this.#send.flush(fd, table, this.#sockets)
    if (dropped > 0) this.#deps.counters.add('drop_send', dropped)
  }
}
