import { LOCALITY_SCOPE } from '../../core/dns/selection/selection.ts'
import type { Responder } from '../../core/dns/answer/responder.ts'
import type { ResponseSummary } from '../../core/dns/answer/response-summary.ts'
import {
  countResponse,
  observeDurations,
  observeSizes,
  scalarSlot,
  type Proto,
  type Scalar,
} from '../../core/dns/counters.ts'
import { COOKIE_STATUS } from '../../core/dns/cookie/cookies.ts'
import { ECS_STATE } from '../../core/dns/locality/client-subnet.ts'
import type { QueryMeasurement, QueryLogWriter } from '../../core/dns/query-log/ring.ts'
import { RCODE, RCODES_COUNTED, TYPES_COUNTED, TYPE } from '../../core/dns/protocol.ts'
import { TSIG_ERROR } from '../../core/dns/transfer/tsig.ts'

const OTHER_TYPE = TYPES_COUNTED.length - 1
const OTHER_RCODE = RCODES_COUNTED.length - 1

/** Maps a numeric DNS record type below 512 to its index in `TYPES_COUNTED`. */
const TYPE_INDEX = new Uint8Array(512).fill(OTHER_TYPE)
for (const [name, number] of Object.entries(TYPE)) {
  const index = TYPES_COUNTED.indexOf(name)
  if (index >= 0 && number < TYPE_INDEX.length) TYPE_INDEX[number] = index
}

/** Maps a numeric DNS response code to its index in `RCODES_COUNTED`. */
const RCODE_INDEX = new Uint8Array(32).fill(OTHER_RCODE)
for (const [name, number] of Object.entries(RCODE)) {
  const index = RCODES_COUNTED.indexOf(name)
  if (index >= 0) RCODE_INDEX[number] = index
}

/** Counter names indexed by a query's DNS cookie status (`COOKIE_STATUS`). */
const COOKIE_SCALAR: readonly (Scalar | undefined)[] = [
  undefined,
  'cookie_client_only',
  'cookie_valid',
  'cookie_unknown',
]

/**
 * Maps the `LOCALITY_SCOPE` of an answer, such as limited to instances in the client's area, to the
 * array index of its counter.
 */
const AREA_SLOTS: readonly number[] = [
  0,
  scalarSlot('area_local'),
  scalarSlot('area_beyond'),
  scalarSlot('area_none'),
]

/**
 * Maps the treatment of a query's EDNS Client Subnet option (`ECS_STATE`), such as used or
 * untrusted, to the array index of its counter.
 */
const SUBNET_SLOTS: readonly number[] = [
  0,
  scalarSlot('ecs_untrusted'),
  scalarSlot('ecs_opt_out'),
  scalarSlot('ecs_used'),
  scalarSlot('ecs_malformed'),
]

/**
 * One DNS worker's metrics counters. They are elements of a typed array, so counting a response
 * costs only about ten additions.
 */
export class AnswerCounters {
  readonly #slots: Float64Array
  #queryLog: QueryLogWriter | undefined
  readonly #truncated = scalarSlot('truncated')
  readonly #noData = scalarSlot('no_data')
  readonly #failOpen = scalarSlot('fail_open')
  /** True if the next response has been sampled for the query log. */
  #isSampled = false

  constructor(slots: Float64Array) {
    this.#slots = slots
  }

  /** Sets the log that receives a sample of the responses in full detail. */
  setQueryLog(queryLog: QueryLogWriter | undefined): void {
    this.#queryLog = queryLog
  }

  add(scalar: Scalar, by: number): void {
    this.#increment(scalarSlot(scalar), by)
  }

  set(scalar: Scalar, value: number): void {
    this.#slots[scalarSlot(scalar)] = value
  }

  /**
   * Counts a response that the fast path produced. Its latency is recorded separately by
   * `countBatch`.
   */
  countFast(
    fast: ResponseSummary,
    proto: Proto,
    requestBytes: number,
    responseBytes: number,
  ): void {
    const { type, rcode } = fast
    const index = TYPE_INDEX[type] ?? OTHER_TYPE
    countResponse(this.#slots, proto, index, RCODE_INDEX[rcode] ?? OTHER_RCODE)
    observeSizes(this.#slots, proto, requestBytes, responseBytes)
    if (fast.isTruncated) this.#increment(this.#truncated, 1)
    else if (rcode === 0 && fast.answers === 0) this.#increment(this.#noData, 1)
    if (fast.isFailOpen) this.#increment(this.#failOpen, 1)
  }

  /** Records the latency of a batch. Each of the `count` responses waited for the whole batch. */
  countBatch(proto: Proto, count: number, seconds: number): void {
    if (count > 0) observeDurations(this.#slots, proto, seconds, count)
  }

  /**
   * Returns whether the next response is sampled for the query log. Such a query must bypass the
   * fast path, which cannot log.
   */
  isNextLogged(): boolean {
    if (this.#queryLog === undefined) return false
    this.#isSampled ||= this.#queryLog.shouldSample()
    return this.#isSampled
  }

  /**
   * Counts the response that `responder` has just written. `seconds` is its latency for the query
   * log, and 0 within a batch.
   */
  count(
    responder: Responder,
    proto: Proto,
    requestBytes: number,
    responseBytes: number,
    seconds: number,
  ): void {
    const { query, message, rcode, isFailOpen } = responder
    const type = TYPE_INDEX[query.type] ?? OTHER_TYPE
    countResponse(this.#slots, proto, type, RCODE_INDEX[rcode] ?? OTHER_RCODE)
    observeSizes(this.#slots, proto, requestBytes, responseBytes)
    if (responder.isSlipped) this.add('rate_slipped', 1)
    const cookie = COOKIE_SCALAR[responder.rrl?.cookie ?? COOKIE_STATUS.ABSENT]
    if (cookie !== undefined) this.add(cookie, 1)
    if (message.isTruncated) this.#increment(this.#truncated, 1)
    else if (rcode === 0 && message.answers === 0) this.#increment(this.#noData, 1)
    if (isFailOpen) this.#increment(this.#failOpen, 1)
    const { choice, subnet } = responder.selection
    if (choice.scope !== LOCALITY_SCOPE.ANY) this.#increment(AREA_SLOTS[choice.scope] ?? 0, 1)
    if (subnet.state !== ECS_STATE.ABSENT) this.#increment(SUBNET_SLOTS[subnet.state] ?? 0, 1)
    if (this.#queryLog !== undefined) {
      this.#log(this.#queryLog, responder, { seconds, bytes: responseBytes, proto })
    }
    if (query.type === TYPE.AXFR || query.type === TYPE.IXFR) this.#countTransfer(responder)
    if (responder.tsig.error !== TSIG_ERROR.NONE) this.#countTsig(responder.tsig.error)
  }

  #log(
    log: QueryLogWriter,
    responder: Responder,
    measured: Omit<QueryMeasurement, 'wallMs'>,
  ): void {
    const isSampled = this.#isSampled || log.shouldSample()
    this.#isSampled = false
    const wallMs = Date.now()
    if (isSampled && !log.write(responder, { ...measured, wallMs })) this.add('log_lost', 1)
  }

  #countTransfer({ query, rcode, client }: Responder): void {
    const kind = query.type === TYPE.AXFR ? 'axfr' : 'ixfr'
    if (rcode === RCODE.REFUSED) this.add(`${kind}_refused`, 1)
    else if (rcode === RCODE.SERVFAIL && client.isTcp) this.add(`${kind}_limited`, 1)
  }

  /** Counts a TSIG error. A truncated signature counts as a bad signature. */
  #countTsig(error: number): void {
    if (error === TSIG_ERROR.BADKEY) this.add('tsig_badkey', 1)
    else if (error === TSIG_ERROR.BADTIME) this.add('tsig_badtime', 1)
    else this.add('tsig_badsig', 1)
  }

  #increment(slot: number, by: number): void {
    this.#slots[slot] = (this.#slots[slot] ?? 0) + by
  }
}
