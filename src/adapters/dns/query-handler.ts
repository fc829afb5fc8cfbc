import type { NameCounter } from '../../core/dns/top-names/name-counter.ts'
import { WITHHELD, LIMITED, UPDATE, type Responder } from '../../core/dns/answer/responder.ts'
import type { Proto } from '../../core/dns/counters.ts'
import type { DnsClient } from '../../core/dns/message/client.ts'
import { EDE } from '../../core/dns/protocol.ts'
import type { TableReadGuard } from '../../core/dns/table/memory.ts'
import { clientKeyOf } from './client-address.ts'
import { isSelfQuery } from './self-query.ts'
import type { WorkerForwarding, ResolvedQuestion } from './forward/forwarding.ts'
import type { AnswerCounters } from './answer-counters.ts'

/** Returned instead of a response length when the query must wait before it is answered. */
export const DEFERRED = -3
const UDP = 0
const DOT = 2
/** Read once, because `timeOrigin` is a getter. */
const TIME_ORIGIN = performance.timeOrigin
/**
 * How long a UDP query is held if the roles are unknown. A forwarder that asks all members uses the
 * first response, so an immediate SERVFAIL would beat the answers of the others.
 */
const HOLD_MS = 100
/** Further queries get SERVFAIL at once. */
const HELD_MAX = 1_000
const NO_RESULTS: readonly ResolvedQuestion[] = []

/**
 * A DNS query that is answered on its own, not as part of a batch. It either arrived alone or had
 * to wait for an upstream server.
 */
export interface SingleQuery {
  /** The query bytes, which are valid from `begin` to `end`. */
  readonly message: Uint8Array
  /** Arrival time from `performance.now()`, in ms. */
  readonly started: number
  /**
   * Called before the query is answered. Stores the sender's address in `client` and returns the
   * offset in the output buffer at which to write the response. Returns −1 if no response can be
   * sent, for example because the client has disconnected.
   */
  begin(client: DnsClient): number
  /**
   * Called after the query is answered. A positive `length` is the size of the response to send.
   * Otherwise it is 0 (no response), `TRANSFER` (zone transfer request) or `LIMITED` (rate
   * limited).
   */
  end(length: number): void
}

export interface QueryHandlerDeps {
  readonly proto: Proto
  readonly responder: Responder
  readonly reader: TableReadGuard
  readonly counters: Pick<AnswerCounters, 'count' | 'countBatch' | 'add'>
  /** Forwards non-authoritative queries. If absent, they are refused. */
  readonly forwarding?:
    | Pick<WorkerForwarding, 'prepare' | 'isPending' | 'refresh' | 'postpone'>
    | undefined
  /** Counts queried names. If absent, names are not counted. */
  readonly names?: NameCounter | undefined
}

/**
 * Handles DNS queries on any transport, answering immediately or after forwarding them upstream.
 * There is one per transport and worker.
 */
export class QueryHandler {
  /** True if the message that `respond` has handled last is an update that must wait. */
  isUpdate = false
  readonly #deps: QueryHandlerDeps
  #heldCount = 0
  /** True from the decision of `respond` to hold a query until the call of `defer`. */
  #mustHold = false
  /** True while a query that was held is answered. */
  #isReleasing = false
  /** True if the current query has waited for an upstream server. */
  #hasWaited = false

  constructor(deps: QueryHandlerDeps) {
    this.#deps = deps
  }

  /**
   * Sets the transport, time and forwarding state for the next query. The client's address must
   * already be set. `now` comes from `performance.now()`.
   */
  prepare(now: number, results: readonly ResolvedQuestion[] = NO_RESULTS): void {
    const { proto, responder, forwarding } = this.#deps
    const { client } = responder
    client.isTcp = proto > 0
    client.isEncrypted = proto >= DOT
    client.nowMs = TIME_ORIGIN + now
    this.#hasWaited = results.length > 0
    forwarding?.prepare(client, now, results)
  }

  /**
   * Answers one query of a batch. The caller must have entered the zone table's `TableReadGuard`.
   * Returns the response length, 0 for no response, `TRANSFER` for a zone transfer request,
   * `LIMITED` if rate limited, or `DEFERRED` if the caller must pass the query to `defer`. If
   * `seconds` is omitted, latency is recorded per batch.
   */
  respond(
    packet: DataView,
    base: number,
    length: number,
    start: number,
    seconds?: () => number,
  ): number {
    const { proto, responder, counters, forwarding } = this.#deps
    const result = responder.respond(packet, base, length, start)
    this.isUpdate = result === UPDATE
    if (this.isUpdate) return DEFERRED
    if (result === WITHHELD) return 0
    if (forwarding !== undefined) {
      if (forwarding.isPending) return DEFERRED
      // A popular name may be due for prefetch even if no response is sent.
      forwarding.refresh()
    }
    if (responder.ede === EDE.ROLES_UNKNOWN && result > 0 && proto === UDP) {
      this.#mustHold = !this.#isReleasing && this.#heldCount < HELD_MAX
      if (this.#mustHold) return DEFERRED
    }
    if (isSelfQuery(packet, base, length)) return result
    if (result > 0) {
      const latency = seconds?.()
      counters.count(responder, proto, length, result, latency ?? 0)
      // The time that an upstream server has taken says nothing about Cairn.
      if (latency !== undefined && !this.#hasWaited) counters.countBatch(proto, 1, latency)
    } else if (result === LIMITED) counters.add('drop_rate', 1)
    else if (result === 0) counters.add('drop_response', 1)
    return result
  }

  /**
   * Answers a single query, immediately if possible. No batch may be in progress, because the
   * output buffer is shared. `updateRcode` is the outcome of an update that has waited.
   */
  answer(
    query: SingleQuery,
    results: readonly ResolvedQuestion[] = NO_RESULTS,
    updateRcode?: number,
  ): void {
    const { responder, reader } = this.#deps
    const start = query.begin(responder.client)
    if (start < 0) return
    this.prepare(performance.now(), results)
    const { buffer, byteOffset, byteLength } = query.message
    const packet = new DataView(buffer, byteOffset, byteLength)
    const isNew = results.length === 0 && !this.#isReleasing && updateRcode === undefined
    if (isNew) this.countName(packet, 0, byteLength)
    const seconds = (): number => (performance.now() - query.started) / 1_000
    let length: number
    responder.updateRcode = updateRcode
    reader.enter()
    try {
      length = this.respond(packet, 0, byteLength, start, seconds)
    } finally {
      // The forwarder survives an exception, so later queries must find the guard free.
      reader.leave()
      responder.updateRcode = undefined
    }
    if (length === DEFERRED) this.defer(query, results)
    else query.end(length)
  }

  /**
   * Counts a query's name toward the most-queried-names statistics, if the query is sampled. Call
   * before answering a query that is not part of a batch.
   */
  countName(packet: DataView, start: number, length: number): void {
    const { names, responder } = this.#deps
    if (names?.nextSample(0, 1, responder.client.nowMs) === 0) names.count(packet, start, length)
  }

  /**
   * Answers `query` after a hold, the outcome of its update, or the upstream lookup that it needs.
   * `query` must be the query that `respond` handled last.
   */
  defer(query: SingleQuery, results: readonly ResolvedQuestion[] = NO_RESULTS): void {
    const { responder, forwarding } = this.#deps
    if (this.isUpdate) return responder.updates?.wait((rcode) => this.answer(query, results, rcode))
    if (this.#mustHold) return this.#hold(query, results)
    forwarding?.postpone(clientKeyOf(responder.client), results, (more) => this.answer(query, more))
  }

  #hold(query: SingleQuery, results: readonly ResolvedQuestion[]): void {
    this.#mustHold = false
    this.#heldCount++
    const release = (): void => {
      this.#heldCount--
      this.#isReleasing = true
      this.answer(query, results)
      this.#isReleasing = false
    }
    setTimeout(release, HOLD_MS).unref()
  }
}
