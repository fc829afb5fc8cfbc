/**
 * What a DNS thread knows about one upstream server, and the order in which it asks such servers.
 *
 * A client's failed query never marks a server as down, because the name may be dead and not the
 * server. It only makes `UpstreamMonitor` probe the server sooner. A *probe* asks for a new random
 * name, which no cache can hold. If that fails, it repeats questions that clients have asked.
 * Probes put the server in one of these states:
 *
 * - **Working.** It resolves new names. `failure` is undefined.
 * - **Known names only.** It fails the probe's name but answers clients, as at a site without
 *   outside access. `rejectsProbeName` is true, and the server is not down.
 * - **Cut off.** It used to resolve new names, and now answers only some, as a cache does that has
 *   lost its uplink (`isCutOff`). The status reports that. The server is not down, because it still
 *   answers its internal and cached names.
 * - **Down.** It is silent, unreachable or refuses everything, which `failure` says. It is still
 *   asked, but after the other servers of its tier. The first usable response to anybody ends this
 *   state, without a probe.
 * - **Looping.** It is Cairn itself, or forwards back to Cairn. It is left out of the order. A loop
 *   can produce usable responses, so only a probe ends this state.
 *
 * Independently of its state, a server has a speed (`ewmaMs`), which orders the servers of a tier.
 * If it misses a question that another server of its tier answers, it counts as slower (`demote`).
 * Queries therefore usually leave a failing server before a probe has marked it as down. It still
 * gets a few queries first (`EXPLORE_ONE_IN`). A server that was down regains its measured speed
 * with its first usable response. Any other server regains it gradually, with each response.
 *
 * A server may also have two weaknesses: it rejects EDNS, or it does not preserve letter case. Both
 * features protect against forged responses or are needed for DNSSEC. So one UDP response, which
 * may be forged, never turns a feature off, and a feature that is off is tried again after some
 * time.
 */
import type { Rng } from '../../../kernel/rng.ts'
import { isInternalAddress, isPrivateServer } from './private-servers.ts'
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
/** After this many timeouts over TCP in a row, complete-looking UDP responses are not repeated. */
const TCP_TIMEOUTS_MAX = 3
/** How long that lasts. Short, because such a response may lack instances. */
const TCP_RETEST_MS = 10_000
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
  readonly hasPublicAddress: boolean
  /**
   * True if the server may learn internal names. That holds for some public addresses too, and
   * changes with the host's networks. See `isPrivateServer`.
   */
  isPrivate: boolean
  /** Identifies the server in cache entries. It is unique within a worker, and 0 until set. */
  id = 0
  /** A server is a fallback for those with a lower tier. Within a tier, the fastest is used. */
  tier = 0
  /**
   * True if the server is asked after a private server's NXDOMAIN. It has a public address, but is
   * probably the site's own, and so may know names that a router does not.
   */
  isSecondOpinion = false
  /** True if the address is one on which Cairn itself listens. */
  isOwn = false
  /**
   * Why the server is down, or undefined if it is not. A probe sets it, and an own address starts
   * as `looping`. A usable response clears every value except `looping`.
   */
  failure: UpstreamFailure | undefined
  /** True if the server gave no usable response to the last query for the probe's own name. */
  rejectsProbeName = false
  /** True if the last probe found that the server has stopped resolving new names. */
  hasLostNewNames = false
  /** The latest question of a client that the server answered. A probe repeats it. */
  lastAnswered: ForwardQuestion | undefined
  /** The latest question of a client that the server failed to answer. A probe repeats it too. */
  lastMissed: ForwardQuestion | undefined
  /** The number of responses of any kind. This counter and the next four only grow. */
  answers = 0
  /** The number of usable responses: those with records, or with a proper denial. */
  successes = 0
  /** The number of unusable responses to clients' queries, such as REFUSED or SERVFAIL. */
  errors = 0
  /** The number of unusable responses to probes, which a working server may give. */
  probeErrors = 0
  /** The number of queries that got no response, because of a timeout or a network error. */
  timeouts = 0
  /**
   * Moving average of the round-trip times of actual responses, in ms. Timeouts do not affect it.
   * Undefined until the first response.
   */
  measuredRttMs: number | undefined
  /**
   * The domains in which a name that used to resolve has failed since the server last answered a
   * client. It has at most `LOST_DOMAINS_MIN` entries.
   */
  readonly #lostDomains = new Set<string>()
  #ewmaMs = INITIAL_RTT_MS
  /** Queries go without EDNS until this time. */
  #noEdnsUntil = 0
  /** The consecutive questions that succeeded only without EDNS. Below `EDNS_FAILURES_MAX`. */
  #tcpTimeouts = 0
  #dropsTcpUntil = -Infinity
  #ednsFailures = 0
  /** Queries go without a random letter case until this time. */
  #foldsCaseUntil = 0
  /** The UDP responses with altered case, consecutive or not. Below `CASE_MISMATCHES_MAX`. */
  #caseMismatches = 0

  constructor({ address, port }: UpstreamAddress, isTrusted: boolean) {
    this.address = address
    this.port = port
    this.isTrusted = isTrusted
    this.hasPublicAddress = !isInternalAddress(address)
    this.isPrivate = isPrivateServer(address, [])
  }

  /**
   * Estimated round-trip time in ms, used to rank upstreams and set timeouts. An exponentially
   * weighted moving average that `demote` also increases.
   */
  get ewmaMs(): number {
    return this.#ewmaMs
  }

  /** Returns how long to wait for a response. The time doubles with each round, from round 0. */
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

  /**
   * True if the server is up, and has been answering whatever name it is asked for. If such a
   * server refuses a query, it is probably overloaded, so the query is worth repeating after a
   * pause. The refusal of any other server may be its policy, and is final.
   */
  get answersAnyName(): boolean {
    return this.successes > 0 && !this.isDown && !this.rejectsProbeName
  }

  /** Records the round-trip time of any response, usable or not. */
  recordResponse(roundTripMs: number): void {
    this.answers++
    this.measuredRttMs = updateEwma(this.measuredRttMs ?? roundTripMs, roundTripMs)
    this.#ewmaMs = updateEwma(this.#ewmaMs, Math.min(roundTripMs, RTT_MAX_MS))
  }

  /**
   * Records a usable response. If the server was down, it is up again, and loses the penalties that
   * `demote` has added meanwhile.
   */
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

  /** True if TCP keeps timing out, as behind a firewall that passes only UDP. */
  dropsTcp(now: number): boolean {
    return now < this.#dropsTcpUntil
  }

  recordTcpTimeout(now: number): void {
    if (++this.#tcpTimeouts >= TCP_TIMEOUTS_MAX) this.#dropsTcpUntil = now + TCP_RETEST_MS
  }

  recordTcpResponse(): void {
    this.#tcpTimeouts = 0
    this.#dropsTcpUntil = -Infinity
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
 * Returns true if a server seems to have lost its uplink. `all` are the servers of its route.
 *
 * There are two signs. Either its probe has found that, or every server of the route has lost
 * domains. The second sign needs all servers, because a server forgets its lost domains only when
 * it answers a client. Once the preferred server works again, no client may ask a fallback any
 * more.
 */
export function isCutOff(upstream: Upstream, all: readonly Upstream[]): boolean {
  return upstream.hasLostNewNames || all.every(({ hasLostDomains }) => hasLostDomains)
}

function updateEwma(average: number, sample: number): number {
  return average + (sample - average) * EWMA_WEIGHT
}

/**
 * Returns the upstreams in the order to query them. Looping servers are left out. The tier decides
 * first, even if a server is down. Within a tier, servers that are up come before those that are
 * down, and the fastest first. One query in `EXPLORE_ONE_IN` puts a random other server at the
 * front of its tier, so that a server which used to be slow is measured again.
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

export function isSecondOpinion(upstream: Upstream): boolean {
  return upstream.isSecondOpinion
}

function isLooping({ failure }: Upstream): boolean {
  return failure === 'looping'
}

/** Returns a sort key. The penalty for being down exceeds every round-trip time. */
function rank({ ewmaMs, isDown }: Upstream): number {
  return ewmaMs + (isDown ? 2 * RTT_MAX_MS : 0)
}
