import type { Rng } from '../../../kernel/rng.ts'
import { EDE, RCODE } from '../protocol.ts'
import { AttemptSchedule, TIER_PATIENCE_MS } from './attempt-schedule.ts'
import { isParentAnswer, type CacheEntry } from './cache-entry.ts'
import { mayBeCut } from './cut-answers.ts'
import type { ForwardQuestion } from './question.ts'
import { REPLY_READER, type TtlLimits } from './reply-reader.ts'
import {
  RESPONSE_MATCH,
  matchResponse,
  buildUpstreamRequest,
  chooseRequestOptions,
  type UpstreamRequest,
} from './request.ts'
import type { ForwardRoute } from './routes.ts'
import {
  isSecondOpinion,
  orderUpstreams,
  type CaseRandomization,
  type Upstream,
} from './upstream.ts'
import { encodeUpstreamError } from './upstream-error.ts'

/**
 * Deadline for one upstream resolution. Stub resolvers such as glibc's give up after 5 s, so a
 * later answer is useless.
 */
export const RESOLUTION_TIMEOUT_MS = 4_500
/** Deadline for a parent zone's DS record, which leaves time to ask the child instead. */
const PARENT_TIMEOUT_MS = 2_000
/** Deadline if all servers send unknown names back. They have the other names at hand. */
const LOOP_TIMEOUT_MS = 1_000
/** The pauses before the last usable server is asked again, as under a burst or in its restart. */
const REFUSAL_PAUSES_MS = [250, 500, 1_000]
/**
 * After this many received packets that are not a valid response, the query is retried over TCP.
 */
const MISMATCHES_MAX = 5
/** An answer without EDNS lacks the signatures that its client wants, so it is hardly cached. */
const UNSIGNED_LIMITS: TtlLimits = { ttlMax: 1, negativeTtlMax: 1 }

export type UpstreamTransport = 'udp' | 'tcp'

/** A query for the caller to send. `exchange` identifies it in later `receive` and `fail` calls. */
export interface OutgoingQuery {
  readonly exchange: number
  readonly upstream: Upstream
  readonly transport: UpstreamTransport
  readonly packet: Uint8Array
}

export type ResolutionOutcome =
  /** `isUnconfirmed` marks a denial on which the second opinion has not responded. */
  | { readonly kind: 'answer'; readonly entry: CacheEntry; readonly isUnconfirmed?: true }
  | { readonly kind: 'failure'; readonly ede: number }

/**
 * The caller's next step in resolving a question upstream: wait, send a query, or use the outcome.
 * Until the `done` action, the caller must also call `Resolution.wake` at `wakeAt`.
 */
export type ResolutionAction =
  | { readonly kind: 'wait' }
  | { readonly kind: 'ask'; readonly query: OutgoingQuery }
  | { readonly kind: 'done'; readonly outcome: ResolutionOutcome }

export interface ResolutionSettings extends TtlLimits {
  readonly randomizesCase: CaseRandomization
}

/** A query that has been sent. */
export interface SentQuery {
  readonly upstream: Upstream
  readonly request: UpstreamRequest
  readonly sentAt: number
}

export interface ResolutionDeps {
  readonly question: ForwardQuestion
  readonly route: ForwardRoute
  readonly settings: ResolutionSettings
  /** Source of unpredictable random numbers. */
  readonly rng: Rng
  /** A query over UDP that was sent before the resolution existed. It becomes exchange 0. */
  readonly first?: SentQuery | undefined
  /** True for a probe, which also asks a looping upstream. */
  readonly isProbe?: boolean
  /** Called when an attempt times out or fails. */
  readonly onMiss?: ((upstream: Upstream) => void) | undefined
}

interface Exchange extends SentQuery {
  readonly via: UpstreamTransport
  isOpen: boolean
  isTimedOut: boolean
}

const WAIT: ResolutionAction = { kind: 'wait' }

/**
 * State machine that resolves one question through a list of upstream servers, leaving all I/O to
 * the caller. Earlier attempts can still succeed while later ones are running. The first valid
 * response wins, and mismatched packets are ignored.
 */
export class Resolution {
  readonly question: ForwardQuestion
  /** Time at which the caller must call `wake`. */
  wakeAt: number
  /** Number of received packets that were not a valid response. */
  mismatches = 0
  /** True once an attempt has timed out. */
  isOverdue = false
  /** True if `wakeAt` is the end of a pause after a refusal, and not a timeout. */
  isPaused = false
  readonly #deps: ResolutionDeps
  readonly #schedule: AttemptSchedule
  readonly #exchanges: Exchange[] = []
  #deadline: number
  /** Upstreams that have been queried over TCP. Each upstream gets at most one TCP attempt. */
  readonly #overTcp = new Set<Upstream>()
  /** Upstreams that rejected this question with EDNS and are now queried without it. */
  readonly #withoutEdns = new Set<Upstream>()
  /** A fallback's denial, which is used only if no preferred upstream answers. */
  #denial: { readonly entry: CacheEntry; readonly tier: number } | undefined
  /** A private server's NXDOMAIN, which stands unless the second opinion knows the name. */
  #doubted: CacheEntry | undefined
  /** A UDP response that TCP should replace. It is used if the server has no TCP. */
  #udpResponse: { readonly exchange: Exchange; readonly bytes: Uint8Array } | undefined
  /** The looping upstream that is asked, once, because the domain has no working one. */
  readonly #lastResort: Upstream | undefined
  /** The upstream whose refusal may be worth another attempt. */
  #refuser: Upstream | undefined
  #pauses = 0
  #ede: number = EDE.NO_REACHABLE_AUTHORITY

  constructor(deps: ResolutionDeps, now: number) {
    const { question, route, rng, first, isProbe = false } = deps
    const ranked = isProbe ? route.upstreams : orderUpstreams(route.upstreams, rng)
    const order = first === undefined ? ranked : [...new Set([first.upstream, ...ranked])]
    this.question = question
    this.#deps = deps
    this.#schedule = new AttemptSchedule(order)
    this.#lastResort = isProbe ? undefined : findLastResort(route)
    const timeoutMs = question.isParentSide ? PARENT_TIMEOUT_MS : RESOLUTION_TIMEOUT_MS
    this.#deadline = (first?.sentAt ?? now) + (order.length === 0 ? LOOP_TIMEOUT_MS : timeoutMs)
    this.wakeAt = this.#deadline
  }

  start(now: number): ResolutionAction {
    const { first } = this.#deps
    if (first !== undefined) {
      this.#open(first, 'udp', this.#schedule.next(first.sentAt)?.waitMs ?? 0)
      return WAIT
    }
    if (this.#lastResort === undefined) return this.#next(now)
    // Servers that seem down get their turn too, because they may only ignore the probe's name.
    return this.#send(this.#lastResort, 'udp', now, this.#lastResort.timeoutMs(0))
  }

  /** Returns false if the caller can close the socket of an `OutgoingQuery`. */
  isOpen(exchangeId: number): boolean {
    return this.#exchanges[exchangeId]?.isOpen === true
  }

  /**
   * Handles a packet received from an upstream. `exchangeId` is the `exchange` number of the
   * `OutgoingQuery` that it may answer. `bytes` may change after the call.
   */
  receive(exchangeId: number, bytes: Uint8Array, now: number): ResolutionAction {
    const exchange = this.#exchanges[exchangeId]
    if (exchange === undefined || !exchange.isOpen) return WAIT
    const match = matchResponse(exchange.request, bytes)
    if (match === RESPONSE_MATCH.MISMATCH) return this.#discard(exchange, now)
    if (match === RESPONSE_MATCH.HEADER_ONLY_ERROR) return this.#onHeaderOnlyError(exchange, now)
    if (match === RESPONSE_MATCH.HEADER_ONLY_TRUNCATED) return this.#retryOverTcp(exchange, now)
    if (match === RESPONSE_MATCH.OTHER_CASE) {
      if (exchange.via === 'udp') return this.#onCaseMismatch(exchange, now)
      exchange.upstream.markFoldsCase(now)
    }
    return this.#onResponse(exchange, bytes, now)
  }

  /** Handles a network error for the `OutgoingQuery` whose `exchange` number is `exchangeId`. */
  fail(exchangeId: number, now: number): ResolutionAction {
    const exchange = this.#exchanges[exchangeId]
    if (exchange === undefined || !exchange.isOpen) return WAIT
    const action = this.#useUdpResponse(exchange, now)
    if (action !== undefined) return action
    this.#ede = EDE.NETWORK_ERROR
    if (exchange.via === 'udp' && exchange.upstream.answersAnyName)
      this.#refuser = exchange.upstream
    exchange.upstream.timeouts++
    return this.#abandon(exchange, now)
  }

  /** Handles the timeout at `wakeAt` and returns the next action. */
  wake(now: number): ResolutionAction {
    if (this.isPaused && this.#refuser) return this.#askAgain(this.#refuser, now)
    const last = this.#exchanges.at(-1)
    if (last !== undefined && last.isOpen && !last.isTimedOut) {
      if (last.via === 'tcp') last.upstream.recordTcpTimeout(now)
      const action = this.#useUdpResponse(last, now)
      if (action !== undefined) return action
      last.isTimedOut = true
      last.upstream.timeouts++
      this.#deps.onMiss?.(last.upstream)
    }
    this.isOverdue = true
    return this.#next(now)
  }

  /** Makes the next attempt, or ends the resolution if none can change the outcome. */
  #next(now: number): ResolutionAction {
    const isDenied = this.#denial && !this.#schedule.awaitsTierBelow(this.#denial.tier)
    if (isDenied === true || now >= this.#deadline) return this.#giveUp()
    const resumeAt = now + (REFUSAL_PAUSES_MS[this.#pauses] ?? Infinity)
    this.isPaused =
      this.#refuser !== undefined && this.#schedule.isExhausted && resumeAt < this.#deadline
    if (this.isPaused) {
      this.wakeAt = resumeAt
      return WAIT
    }
    const attempt = this.#schedule.next(now)
    if (attempt === undefined) {
      this.wakeAt = this.#deadline
      return this.#exchanges.some(({ isOpen }) => isOpen) ? WAIT : this.#giveUp()
    }
    // Keep the first attempt open for a slow response. A retry replaces the previous retry, which
    // bounds the sockets of a dead name.
    const [, previousRetry] = this.#exchanges.filter(
      ({ upstream, via, isOpen }) => upstream === attempt.upstream && via === 'udp' && isOpen,
    )
    if (previousRetry !== undefined) previousRetry.isOpen = false
    return this.#send(attempt.upstream, 'udp', now, attempt.waitMs)
  }

  #askAgain(upstream: Upstream, now: number): ResolutionAction {
    this.#pauses++
    this.#refuser = undefined
    this.#schedule.readmit(upstream)
    return this.#send(upstream, 'udp', now, upstream.timeoutMs(1))
  }

  #send(
    upstream: Upstream,
    transport: UpstreamTransport,
    now: number,
    waitMs: number,
  ): ResolutionAction {
    const { settings, route, rng } = this.#deps
    const usual = chooseRequestOptions(this.question, upstream, route, settings.randomizesCase, now)
    const options = this.#withoutEdns.has(upstream) ? { ...usual, hasEdns: false } : usual
    const request = buildUpstreamRequest(this.question, options, rng)
    const exchange = this.#exchanges.length
    this.#open({ upstream, request, sentAt: now }, transport, waitMs)
    return { kind: 'ask', query: { exchange, upstream, transport, packet: request.packet } }
  }

  #open({ upstream, request, sentAt }: SentQuery, via: UpstreamTransport, waitMs: number): void {
    if (via === 'tcp') this.#overTcp.add(upstream)
    this.#exchanges.push({ upstream, via, request, sentAt, isOpen: true, isTimedOut: false })
    this.isPaused = false
    this.wakeAt = Math.min(this.#deadline, sentAt + waitMs)
  }

  /** Retries over TCP, which off-path attackers cannot spoof. Takes two more round trips. */
  #retryOverTcp(exchange: Exchange, now: number): ResolutionAction {
    if (exchange.via === 'tcp' || this.#overTcp.has(exchange.upstream)) return WAIT
    return this.#send(exchange.upstream, 'tcp', now, exchange.upstream.timeoutMs(2))
  }

  /**
   * Handles an error response that has no question section, by retrying without EDNS. The original
   * EDNS query stays open, because such an error is matched only by ID and port and may be forged.
   */
  #onHeaderOnlyError(exchange: Exchange, now: number): ResolutionAction {
    if (!exchange.request.hasEdns) return this.#reject(exchange, now)
    return this.#withoutEdns.has(exchange.upstream)
      ? this.#discard(exchange, now)
      : this.#retryWithoutEdns(exchange, now)
  }

  /**
   * Handles a matching response that cannot be read, by retrying without EDNS. The original query
   * stays open, because the response may be forged.
   */
  #onMalformed(exchange: Exchange, now: number): ResolutionAction {
    if (!exchange.request.hasEdns || this.#withoutEdns.has(exchange.upstream))
      return this.#discard(exchange, now)
    this.mismatches++
    return this.#retryWithoutEdns(exchange, now)
  }

  /** Retries without EDNS, at most once per upstream. */
  #retryWithoutEdns(exchange: Exchange, now: number): ResolutionAction {
    if (this.#withoutEdns.has(exchange.upstream)) return WAIT
    this.#withoutEdns.add(exchange.upstream)
    return this.#send(exchange.upstream, exchange.via, now, exchange.upstream.timeoutMs(0))
  }

  #discard(exchange: Exchange, now: number): ResolutionAction {
    this.mismatches++
    return this.mismatches >= MISMATCHES_MAX ? this.#retryOverTcp(exchange, now) : WAIT
  }

  /** Handles a UDP response that matches except for the name's case. */
  #onCaseMismatch(exchange: Exchange, now: number): ResolutionAction {
    this.mismatches++
    exchange.upstream.recordCaseMismatch(now)
    return this.#retryOverTcp(exchange, now)
  }

  #onResponse(exchange: Exchange, bytes: Uint8Array, now: number): ResolutionAction {
    const { reply } = REPLY_READER
    const isTruncated = ((bytes[2] ?? 0) & 2) !== 0
    // A truncated response may be unparsable. One above the advertised size may be fragmented, and
    // fragments are easier to forge.
    const { responseBytesMax } = exchange.request
    const isParsed = reply.parse(bytes)
    if (exchange.via === 'tcp') exchange.upstream.recordTcpResponse()
    const isInDoubt =
      isParsed &&
      mayBeCut(reply, this.question, bytes.length, responseBytesMax) &&
      !exchange.upstream.dropsTcp(now)
    const needsTcp =
      isTruncated ||
      bytes.length > responseBytesMax ||
      (isInDoubt && !this.#overTcp.has(exchange.upstream))
    if (exchange.via === 'udp' && needsTcp) {
      exchange.upstream.recordResponse(now - exchange.sentAt)
      exchange.isOpen = false
      if (!isTruncated) this.#udpResponse = { exchange, bytes: Uint8Array.from(bytes) }
      return this.#retryOverTcp(exchange, now)
    }
    if (!isParsed || (reply.hasMisplacedOpt && exchange.request.hasEdns))
      return this.#onMalformed(exchange, now)
    // A response that is truncated even over TCP cannot be completed by this upstream.
    if (isTruncated) return this.#reject(exchange, now)
    if (exchange.via === 'udp') exchange.upstream.recordResponse(now - exchange.sentAt)
    if (exchange.request.hasEdns && rejectsEdns(reply.rcode)) {
      exchange.isOpen = false
      return this.#retryWithoutEdns(exchange, now)
    }
    if (reply.rcode !== RCODE.NOERROR && reply.rcode !== RCODE.NXDOMAIN)
      this.#ede = encodeUpstreamError(reply.rcode, reply.findExtendedError())
    if (reply.rcode === RCODE.REFUSED && exchange.upstream.answersAnyName)
      this.#refuser = exchange.upstream
    const entry = this.#readEntry(exchange)
    if (entry === undefined) return this.#reject(exchange, now)
    this.#learnEdns(exchange, now)
    return this.#onAnswer(exchange.upstream, entry, now)
  }

  /** Uses a server's UDP response, if the query over TCP that replaced it has failed. */
  #useUdpResponse({ upstream, via }: Exchange, now: number): ResolutionAction | undefined {
    if (via !== 'tcp' || this.#udpResponse?.exchange.upstream !== upstream) return undefined
    const { exchange, bytes } = this.#udpResponse
    this.#udpResponse = undefined
    const { reply } = REPLY_READER
    const isSound = reply.parse(bytes) && !reply.hasMisplacedOpt
    const entry = isSound ? this.#readEntry(exchange) : undefined
    if (entry === undefined) return undefined
    this.#learnEdns(exchange, now)
    return this.#onAnswer(upstream, entry, now)
  }

  #onAnswer(upstream: Upstream, entry: CacheEntry, now: number): ResolutionAction {
    upstream.recordSuccess()
    if (this.#deps.isProbe !== true) upstream.recordAnswered(this.question)
    if (this.#doubted !== undefined) {
      const isConfirmed = entry.rcode === RCODE.NXDOMAIN
      return {
        kind: 'done',
        outcome: { kind: 'answer', entry: isConfirmed ? this.#doubted : entry },
      }
    }
    const second = this.#deps.route.upstreams.find(isSecondOpinion)
    if (
      second !== undefined &&
      upstream.isPrivate &&
      !entry.isFallback &&
      entry.rcode === RCODE.NXDOMAIN
    ) {
      return this.#askSecondOpinion(second, entry, now)
    }
    if (entry.isFallback && entry.isDenial) {
      if (upstream.tier < (this.#denial?.tier ?? Infinity))
        this.#denial = { entry, tier: upstream.tier }
      this.#schedule.exclude(upstream)
      this.#closeAll(upstream)
      return this.#next(now)
    }
    for (const earlier of this.#exchanges) {
      if (earlier.upstream === upstream) break
      if (earlier.upstream.tier === upstream.tier) earlier.upstream.demote()
    }
    return { kind: 'done', outcome: { kind: 'answer', entry } }
  }

  /** Gives a private server's NXDOMAIN a short time to be contradicted by `second` alone. */
  #askSecondOpinion(second: Upstream, denial: CacheEntry, now: number): ResolutionAction {
    this.#doubted = denial
    this.#denial = undefined
    this.#refuser = undefined
    this.#deadline = Math.min(this.#deadline, now + TIER_PATIENCE_MS)
    for (const other of this.#deps.route.upstreams.filter((each) => each !== second)) {
      this.#schedule.exclude(other)
      this.#closeAll(other)
    }
    return second.isDown ? this.#giveUp() : this.#next(now)
  }

  /**
   * Records whether the upstream supports EDNS. Called only after a successful response, because an
   * error may have another cause, such as the query type.
   */
  #learnEdns({ upstream, request }: Exchange, now: number): void {
    if (request.hasEdns) upstream.recordEdnsSuccess()
    else if (this.#withoutEdns.has(upstream)) upstream.recordEdnsFailure(now)
  }

  /** Returns the answer in the response that was parsed last, or undefined if it is unusable. */
  #readEntry({ upstream, request }: Exchange): CacheEntry | undefined {
    const { settings, route } = this.#deps
    const limits = this.question.isDnssec && !request.hasEdns ? UNSIGNED_LIMITS : settings
    const entry = REPLY_READER.read(this.question, route, upstream, limits)
    return entry?.copy(this.question.isParentSide && !isParentAnswer(entry) ? { ttl: 0 } : {})
  }

  /** Handles an unusable response. */
  #reject(exchange: Exchange, now: number): ResolutionAction {
    exchange.upstream[this.#deps.isProbe === true ? 'probeErrors' : 'errors']++
    if (this.#withoutEdns.has(exchange.upstream)) this.#closeAll(exchange.upstream)
    return this.#abandon(exchange, now)
  }

  #abandon(exchange: Exchange, now: number): ResolutionAction {
    exchange.isOpen = false
    this.#schedule.exclude(exchange.upstream)
    this.#deps.onMiss?.(exchange.upstream)
    // The failure of an older attempt must not cut short a newer one that has not timed out.
    const last = this.#exchanges.at(-1)
    if (last !== undefined && last !== exchange && last.isOpen && !last.isTimedOut) return WAIT
    return this.#next(now)
  }

  /** Stops waiting for any outstanding response from an upstream. */
  #closeAll(upstream: Upstream): void {
    for (const exchange of this.#exchanges)
      if (exchange.upstream === upstream) exchange.isOpen = false
  }

  #giveUp(): ResolutionAction {
    if (this.#doubted !== undefined) {
      // This denial is not cached, so that the name resolves once the other server is back.
      const entry = this.#doubted.copy({ ttl: 0 })
      return { kind: 'done', outcome: { kind: 'answer', entry, isUnconfirmed: true } }
    }
    const entry = this.#denial?.entry
    const outcome: ResolutionOutcome =
      entry === undefined ? { kind: 'failure', ede: this.#ede } : { kind: 'answer', entry }
    return { kind: 'done', outcome }
  }
}

/** Returns true if the server may not support EDNS, or this EDNS version (RFC 6891 §7). */
function rejectsEdns(rcode: number): boolean {
  return rcode === RCODE.BADVERS || rcode === RCODE.FORMERR || rcode === RCODE.NOTIMP
}

/**
 * Returns a looping server of a forwarded domain that has no working one. A router knows its own
 * hosts, and sends only other names back. Such a query joins the running lookup, or starts one on
 * another worker. Without retries, a loop therefore costs one packet per worker.
 */
function findLastResort({ suffix, upstreams }: ForwardRoute): Upstream | undefined {
  if (suffix.length === 1 || !upstreams.every(({ isDown }) => isDown)) return undefined
  return upstreams.find(({ failure, isOwn }) => failure === 'looping' && !isOwn)
}
