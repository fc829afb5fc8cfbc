import type { FastPath } from '../../../core/dns/answer/fast-path.ts'
import type { DnsClient } from '../../../core/dns/message/client.ts'
import { SYS, type Libc } from '../../libc/libc.ts'
import { clientKeyOf } from '../client-address.ts'
import type { PolledSockets } from '../forward/exchange.ts'
import { copyResult, type FirstAttempts, type WaiterHandler } from '../forward/first-attempts.ts'
import type { LookupCallback } from '../forward/forwarder.ts'
import type { ResolvedQuestion } from '../forward/forwarding.ts'
import { QueryHandler, DEFERRED, type SingleQuery } from '../query-handler.ts'
import { isSelfQuery } from '../self-query.ts'
import { isReflectionPort, type UdpEngineDeps } from '../udp-engine-interface.ts'
import type { BatchSocket } from '../worker-data.ts'
import {
  BATCH_DATAGRAMS,
  IN_PLACE_BYTES,
  ReceiveTable,
  STRIDE,
  type SavedDatagram,
} from './receive-table.ts'
import { SendTable } from './send-table.ts'
import type { NativeSockets } from './socket.ts'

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
const HEADER_BYTES = 12
/** Index of UDP in `PROTOS`. */
const UDP = 0
/** Byte offset of the ARCOUNT field (number of additional records) in the DNS header. */
const ARCOUNT = 10
/** Read once, because `timeOrigin` is a getter. */
const TIME_ORIGIN = performance.timeOrigin

/** A query that is answered after its batch. */
interface WaitingQuery {
  readonly socket: BatchSocket
  readonly datagram: SavedDatagram
  readonly started: number
}

/** The parts of the engine that answering needs. */
export interface BatchIo {
  readonly libc: Libc
  readonly sockets: NativeSockets
  readonly upstreams: PolledSockets
  readonly isOpen: (socket: BatchSocket) => boolean
}

/**
 * Answers UDP queries in batches: one system call receives up to 64 queries, and another sends
 * their responses. Queries that have waited for a first attempt are answered in batches too.
 */
export class BatchResponder implements WaiterHandler<WaitingQuery> {
  readonly attempts: FirstAttempts<WaitingQuery> | undefined
  /** True if code has run that may have started one of Node's timers. The engine resets it. */
  mayHaveStartedTimers = false
  readonly #deps: UdpEngineDeps
  readonly #libc: Libc
  readonly #sockets: NativeSockets
  readonly #isOpen: BatchIo['isOpen']
  readonly #handler: QueryHandler
  /** The client that sent the query being answered. */
  readonly #client: DnsClient
  readonly #fast: FastPath
  readonly #v4: ReceiveTable
  readonly #v6: ReceiveTable
  readonly #send: SendTable
  readonly #v6Address = new Uint8Array(16)
  /** The memory of queries that have had their answer. */
  readonly #spareDatagrams: SavedDatagram[] = []
  /** The number of responses in the current batch that the metrics omit. */
  #uncounted = 0
  /** The socket for which `answerFetched` has begun a batch. */
  #fetchedFor: BatchSocket | undefined

  constructor(deps: UdpEngineDeps, { libc, sockets, upstreams, isOpen }: BatchIo) {
    this.#deps = deps
    this.#libc = libc
    this.#sockets = sockets
    this.#isOpen = isOpen
    this.#send = new SendTable(libc, true)
    const responder = deps.createResponder(this.#send.output)
    this.#client = responder.client
    this.#handler = new QueryHandler({ ...deps, responder, proto: UDP })
    this.#fast = deps.openFastPath(this.#client)
    this.#v4 = new ReceiveTable(libc, false)
    this.#v6 = new ReceiveTable(libc, true)
    this.attempts = deps.attempts?.openFirstAttempts(upstreams, this)
  }

  /** Answers one batch from a socket. Returns the number of datagrams received. */
  serve(socket: BatchSocket, started: number): number {
    const table = this.#tableOf(socket)
    const count = this.#receive(socket, table)
    if (count === 0) return 0
    const { reader, counters } = this.#deps
    this.#countNames(table, count, started)
    this.#send.begin()
    this.#uncounted = 0
    reader.enter()
    for (let i = 0; i < count; i++) this.#answer(socket, table, i, started)
    reader.leave()
    if (this.#send.answers === 0) return count
    this.#flush(socket.fd, table)
    const answers = this.#send.answers - this.#uncounted
    counters.countBatch(UDP, answers, (performance.now() - started) / 1_000)
    return count
  }

  /**
   * Drains a socket and answers its latest queries newest first, because those clients are still
   * waiting.
   */
  answerNewest(socket: BatchSocket): void {
    const table = this.#tableOf(socket)
    const started = performance.now()
    this.mayHaveStartedTimers = true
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
      if (datagram !== undefined) this.#handler.answer(this.#toQuery({ socket, datagram, started }))
    }
    if (received > kept) this.#deps.counters.add('drop_overload', received - kept)
  }

  /** Adds the response to a batch. Call `flushFetched` before anything else is answered. */
  answerFetched(query: WaitingQuery, results: readonly ResolvedQuestion[], now: number): void {
    const { socket, datagram, started } = query
    if (!this.#isOpen(socket)) return
    if (this.#fetchedFor !== socket || this.#send.answers === BATCH_DATAGRAMS) {
      this.flushFetched()
      this.#send.begin()
      this.#fetchedFor = socket
    }
    const { reader } = this.#deps
    const table = this.#tableOf(socket)
    const i = table.restore(datagram, this.#send.answers)
    this.#setClient(table, i)
    this.#handler.prepare(now, results)
    const seconds = (now - started) / 1_000
    reader.enter()
    try {
      const isAnswered = this.#mayUseFastPath() && this.#answerFast(table, i)
      if (!isAnswered && this.#answerInFull(table, i, seconds) === DEFERRED)
        return this.#handler.defer(this.#toQuery(query), results.map(copyResult))
      this.#spareDatagrams.push(datagram)
    } finally {
      // The forwarder survives an exception, so later queries must find the guard free.
      reader.leave()
    }
  }

  /** Sends the responses that `answerFetched` has collected. */
  flushFetched(): void {
    const socket = this.#fetchedFor
    this.#fetchedFor = undefined
    if (socket !== undefined) this.#flush(socket.fd, this.#tableOf(socket))
  }

  toCallback(query: WaitingQuery): LookupCallback {
    return (result) => this.#handler.answer(this.#toQuery(query), result ? [result] : [])
  }

  /** Counts queried names. Must run before answering, because responses overwrite the queries. */
  #countNames(table: ReceiveTable, count: number, started: number): void {
    const { names } = this.#deps
    if (names === undefined) return
    const wallMs = TIME_ORIGIN + started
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
    table.setReceived(Math.max(0, count))
    return Math.max(0, count)
  }

  #answer(socket: BatchSocket, table: ReceiveTable, i: number, started: number): void {
    if (!this.#isQuery(table, i)) return
    this.#setClient(table, i)
    this.#handler.prepare(started)
    const mayUseFastPath = this.#mayUseFastPath()
    if (mayUseFastPath && this.#answerFast(table, i)) return
    const isPending = mayUseFastPath && this.#fast.beginLookup()
    if (!isPending && this.#answerInFull(table, i) !== DEFERRED) return
    const query = { socket, datagram: table.save(i, this.#spareDatagrams.pop()), started }
    if (this.attempts?.add(query, clientKeyOf(this.#client), started) === true) return
    this.mayHaveStartedTimers = true
    this.#handler.defer(this.#toQuery(query))
  }

  #mayUseFastPath(): boolean {
    const { counters, gate } = this.#deps
    return gate.isExempt(this.#client) && !counters.isNextLogged()
  }

  /**
   * Tries the fast path, which writes the response over the query. Returns false if the query does
   * not qualify.
   */
  #answerFast(table: ReceiveTable, i: number): boolean {
    const length = table.lengthOf(i)
    const responseLength = this.#fast.respond(table.slots.view, i * STRIDE, length, IN_PLACE_BYTES)
    if (responseLength === 0) return false
    this.#send.add(table, i, responseLength, true)
    this.#deps.counters.countFast(this.#fast.summary, UDP, length, responseLength)
    return true
  }

  /** Answers through the general `Responder`, and returns the result of `QueryHandler.respond`. */
  #answerInFull(table: ReceiveTable, i: number, seconds?: number): number {
    this.mayHaveStartedTimers = true
    const elapsed = seconds === undefined ? undefined : (): number => seconds
    const base = i * STRIDE
    const length = this.#handler.respond(table.slots.view, base, table.lengthOf(i), base, elapsed)
    if (length > 0) this.#send.add(table, i, length, false)
    if (length > 0 && isSelfQuery(table.slots.view, base, table.lengthOf(i))) this.#uncounted++
    return length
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
  #toQuery({ socket, datagram, started }: WaitingQuery): SingleQuery {
    const table = this.#tableOf(socket)
    let slot = 0
    return {
      message: table.viewRestored(datagram),
      started,
      begin: () => {
        if (!this.#isOpen(socket)) return -1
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

  #tableOf({ isV6 }: BatchSocket): ReceiveTable {
    return isV6 ? this.#v6 : this.#v4
  }

  /** Sends the batch's responses and counts those that the kernel rejects as dropped. */
  #flush(fd: number, table: ReceiveTable): void {
    this.#send.seal(table)
    const dropped = this.#send.flush(fd, table, this.#sockets)
    if (dropped > 0) this.#deps.counters.add('drop_send', dropped)
  }
}
