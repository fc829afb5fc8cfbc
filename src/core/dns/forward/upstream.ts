import type { Rng } from '../../../kernel/rng.ts'
import { isInternalAddress } from './mixed-list.ts'
import type { ForwardQuestion } from './question.ts'
import type { UpstreamAddress } from './upstream-address.ts'
import type { UpstreamFailure } from './upstream-failure.ts'

/** Round-trip time assumed for an upstream that has not responded yet. */
const INITIAL_RTT_MS = 300
/** Weight of the newest sample in the round-trip time average, as in TCP (RFC 6298). */
const EWMA_WEIGHT = 1 / 8
const RTT_MAX_MS = 1_500
/**
 * Lower bound of an upstream query's timeout. The first attempt waits 1.2 times the average
 * round-trip time, clamped between this value and `TIMEOUT_MAX_MS`.
 */
const TIMEOUT_MIN_MS = 150
const TIMEOUT_MAX_MS = 1_500
const TIMEOUT_FACTOR = 1.2
/** How long case randomization stays off for an upstream that does not preserve case. */
const CASE_RETEST_MS = 3_600_000
/**
 * How long EDNS stays off for an upstream that rejects it. Short, because DNSSEC signatures require
 * EDNS.
 */
const EDNS_RETEST_MS = 300_000
/**
 * EDNS is turned off for an upstream after it has rejected this many consecutive questions with
 * EDNS but answered them without it.
 */
const EDNS_FAILURES_MAX = 3
/**
 * After this many UDP responses with altered letter case, an upstream is assumed not to preserve
 * case. A single such response over TCP has the same effect.
 */
const CASE_MISMATCHES_MAX = 3
/**
 * One in this many queries goes first to an upstream other than the fastest, so that an upstream
 * that used to be slow is measured again.
 */
const EXPLORE_ONE_IN = 32
/**
 * A server is cut off if names that used to resolve fail in this many domains in a row. The probe
 * alone misses a validating server, which denies new names from its cached proofs (RFC 8198).
 */
const LOST_DOMAINS_MIN = 3

/**
 * Whether the letter case of query names is randomized (0x20). `auto` does so only for the public
 * servers of the default route. Internal servers, such as that of Kubernetes, copy the spelling
 * into their records, and programs then take each spelling for another host.
 */
export type CaseRandomization = boolean | 'auto'

/**
 * An upstream name server of one route, with its observed latency, availability and capabilities.
 * Times are in ms on the caller's clock.
 */
export class Upstream {
  readonly address: string
  readonly port: number
  /** Whether to trust this server's AD bit. */
  readonly isTrusted: boolean
  /** True if the address is outside the loopback, private and shared networks. */
  readonly isPublic: boolean
  /** Identifies the server in cache entries. It is unique within a worker, and 0 until set. */
  id = 0
  /** A server is a fallback for those with a lower tier. Within a tier, the fastest is used. */
  tier = 0
  /** True if the address is one on which Cairn itself listens. */
  isOwn = false
  /** Set by a failed probe. A usable response clears any failure except a loop. */
  failure: UpstreamFailure | undefined
  /** True if the server gave no usable response to the last query for the probe's own name. */
  rejectsProbeName = false
  /** True if the last probe found that the server has stopped resolving new names. */
  hasLostNewNames = false
  /** The latest questions of clients that the server answered, and failed to answer. */
  lastAnswered: ForwardQuestion | undefined
  lastMissed: ForwardQuestion | undefined
  /** Number of usable responses. */
  successes = 0
  /**
   * Number of queries that the upstream responded to. `errors` counts unusable responses, and
   * `timeouts` missing ones.
   */
  answers = 0
  errors = 0
  timeouts = 0
  /** Unusable responses to probes, which a working server may give. They are not in `errors`. */
  probeErrors = 0
  /**
   * Moving average of the round-trip times of actual responses, in ms. Timeouts do not affect it.
   * Undefined until the first response.
   */
  measuredRttMs: number | undefined
  /** The domains in which a name that used to resolve has failed since the last answer. */
  readonly #lostDomains = new Set<string>()
  #ewmaMs = INITIAL_RTT_MS
  #noEdnsUntil = 0
  #ednsFailures = 0
  #foldsCaseUntil = 0
  #caseMismatches = 0

  constructor({ address, port }: UpstreamAddress, isTrusted: boolean) {
    this.address = address
    this.port = port
    this.isTrusted = isTrusted
    this.isPublic = !isInternalAddress(address)
  }

  /**
   * Estimated round-trip time in ms, used to rank upstreams and set timeouts. An exponentially
   * weighted moving average that `demote` also increases.
   */
  get ewmaMs(): number {
    return this.#ewmaMs
  }

  timeoutMs(round: number): number {
    const first = Math.max(TIMEOUT_MIN_MS, this.#ewmaMs * TIMEOUT_FACTOR)
    return Math.min(TIMEOUT_MAX_MS, first * 2 ** round)
  }

  get isDown(): boolean {
    return this.failure !== undefined
  }

  get hasLostDomains(): boolean {
    return this.#lostDomains.size === LOST_DOMAINS_MIN
  }

  /** True if a refusal suggests overload, because the server has been answering any name. */
  get isUsuallyWilling(): boolean {
    return this.successes > 0 && !this.isDown && !this.rejectsProbeName
  }

  recordResponse(roundTripMs: number): void {
    this.answers++
    this.measuredRttMs = updateEwma(this.measuredRttMs ?? roundTripMs, roundTripMs)
    this.#ewmaMs = updateEwma(this.#ewmaMs, Math.min(roundTripMs, RTT_MAX_MS))
  }

  /** Records a usable response. */
  recordSuccess(): void {
    this.successes++
    if (this.failure === undefined || this.failure === 'looping') return
    this.failure = undefined
    this.#ewmaMs = Math.min(this.#ewmaMs, this.measuredRttMs ?? INITIAL_RTT_MS)
  }

  /** Records that the server has answered the question of a client. */
  recordAnswered(question: ForwardQuestion): void {
    this.lastAnswered = question
    if (this.#lostDomains.size > 0) this.#lostDomains.clear()
  }

  /** Records the failure of a name that used to resolve. */
  recordLostDomain(domain: string): void {
    if (this.#lostDomains.size < LOST_DOMAINS_MIN) this.#lostDomains.add(domain)
  }

  /**
   * Lowers the rank of a server that missed a question which another server answered. A question
   * that nobody answers says nothing about a server.
   */
  demote(): void {
    const slower = Math.max(this.#ewmaMs * 1.5, updateEwma(this.#ewmaMs, TIMEOUT_MIN_MS))
    this.#ewmaMs = Math.min(RTT_MAX_MS, slower)
  }

  hasEdns(now: number): boolean {
    return now >= this.#noEdnsUntil
  }

  recordEdnsSuccess(): void {
    this.#ednsFailures = 0
  }

  /**
   * Records that the upstream rejected a question with EDNS but answered it without EDNS. Turns
   * EDNS off only after this happens several times, because a single rejection may be forged.
   */
  recordEdnsFailure(now: number): void {
    if (++this.#ednsFailures < EDNS_FAILURES_MAX) return
    this.#ednsFailures = 0
    this.#noEdnsUntil = now + EDNS_RETEST_MS
  }

  preservesCase(now: number): boolean {
    return now >= this.#foldsCaseUntil
  }

  /**
   * Records that the upstream does not preserve letter case, as proven by a TCP response or by
   * repeated UDP mismatches.
   */
  markFoldsCase(now: number): void {
    this.#foldsCaseUntil = now + CASE_RETEST_MS
  }

  /**
   * Records a UDP response whose letter case differs from the query's. Turns case randomization off
   * only after several such responses. One may be forged, but an attacker is unlikely to guess the
   * ID and port repeatedly.
   */
  recordCaseMismatch(now: number): void {
    if (++this.#caseMismatches < CASE_MISMATCHES_MAX) return
    this.#caseMismatches = 0
    this.markFoldsCase(now)
  }
}

/**
 * Returns true if one of a route's servers seems to have lost its uplink. It is reported, but not
 * treated as down, because it still answers its internal and cached names. Lost domains count only
 * until any server answers, because clients may never ask a fallback again.
 */
export function isCutOff(upstream: Upstream, all: readonly Upstream[]): boolean {
  return upstream.hasLostNewNames || all.every(({ hasLostDomains }) => hasLostDomains)
}

function updateEwma(average: number, sample: number): number {
  return average + (sample - average) * EWMA_WEIGHT
}

/**
 * Returns the upstreams in the order to query them: by tier, and then usually fastest first. Omits
 * upstreams that forward queries back to this server.
 */
export function orderUpstreams(upstreams: readonly Upstream[], rng: Rng): readonly Upstream[] {
  const usable = upstreams.some(isLooping)
    ? upstreams.filter((each) => !isLooping(each))
    : upstreams
  if (usable.length < 2) return usable
  const ordered = usable.toSorted((a, b) => rank(a) - rank(b))
  if (rng.u32() % EXPLORE_ONE_IN === 0) {
    ordered.unshift(...ordered.splice(1 + (rng.u32() % (ordered.length - 1)), 1))
  }
  return ordered.toSorted((a, b) => a.tier - b.tier)
}

function isLooping({ failure }: Upstream): boolean {
  return failure === 'looping'
}

function rank({ ewmaMs, isDown }: Upstream): number {
  return ewmaMs + (isDown ? 2 * RTT_MAX_MS : 0)
}
