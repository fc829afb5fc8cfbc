import type { LoopProbe } from '../../../core/dns/forward/loop-probe.ts'
import {
  failureOf,
  judgeProbe,
  type ProbeFindings,
} from '../../../core/dns/forward/probe-verdict.ts'
import type { ForwardQuestion } from '../../../core/dns/forward/question.ts'
import type { ResolutionOutcome } from '../../../core/dns/forward/resolution.ts'
import type { RouteRule } from '../../../core/dns/forward/routes.ts'
import { isCutOff, type Upstream } from '../../../core/dns/forward/upstream.ts'
import { EDE } from '../../../core/dns/protocol.ts'
import { ResolutionDriver, type ResolutionDriverDeps } from './resolution-driver.ts'

/** Pauses between two probes: of a working server, of one that is down, and while clients fail. */
const WORKING_PAUSE_MS = 60_000
const DOWN_PAUSE_MS = 5_000
const SUSPECT_PAUSE_MS = 1_000

export interface UpstreamMonitorDeps extends ResolutionDriverDeps {
  readonly probe: LoopProbe
  readonly onBug: (error: unknown) => void
  readonly onLoop: (upstream: Upstream, isLooping: boolean) => void
}

/**
 * Probes one upstream of one route, and decides whether it is down. A client's failure only
 * triggers a probe, because the name may be dead and not the server.
 */
export class UpstreamMonitor {
  /** The upstream's route, which changes when the other servers do. */
  route: RouteRule
  readonly #upstream: Upstream
  readonly #deps: UpstreamMonitorDeps
  readonly #drivers = new Set<ResolutionDriver>()
  #timer: NodeJS.Timeout | undefined
  /** When the last probe ended. Undefined while a probe runs. */
  #idleSince: number | undefined
  /** True if a client's query has failed since the last probe began. */
  #isSuspect = false
  #hasResolvedNewNames = false
  #isClosed = false

  constructor(route: RouteRule, upstream: Upstream, deps: UpstreamMonitorDeps) {
    this.route = route
    this.#upstream = upstream
    this.#deps = deps
    this.#schedule(0)
  }

  /** Records that the server did not answer a client's question, and brings the probe forward. */
  recordMiss(question: ForwardQuestion): void {
    this.#upstream.lastMissed = question
    if (this.#isSuspect) return
    this.#isSuspect = true
    if (this.#idleSince !== undefined)
      this.#schedule(this.#idleSince + SUSPECT_PAUSE_MS - this.#deps.now())
  }

  close(): void {
    this.#isClosed = true
    clearTimeout(this.#timer)
    for (const driver of this.#drivers) driver.close()
  }

  get #isCutOff(): boolean {
    return isCutOff(this.#upstream, this.route.upstreams)
  }

  #schedule(waitMs: number): void {
    clearTimeout(this.#timer)
    if (!this.#isClosed) this.#timer = setTimeout(() => void this.#run(), Math.max(0, waitMs))
  }

  async #run(): Promise<void> {
    this.#idleSince = undefined
    this.#isSuspect = false
    await this.#probe().catch(this.#deps.onBug)
    this.#idleSince = this.#deps.now()
    const pauseMs = this.#upstream.isDown || this.#isCutOff ? DOWN_PAUSE_MS : WORKING_PAUSE_MS
    this.#schedule(this.#isSuspect ? SUSPECT_PAUSE_MS : pauseMs)
  }

  async #probe(): Promise<void> {
    const upstream = this.#upstream
    const wasLooping = upstream.failure === 'looping'
    const findings = await this.#gatherFindings(wasLooping)
    const verdict = judgeProbe(findings)
    upstream.failure = failureOf(verdict)
    upstream.hasLostNewNames = verdict === 'cut_off'
    if (verdict === 'working') this.#hasResolvedNewNames = true
    if (wasLooping !== (verdict === 'looping')) this.#deps.onLoop(upstream, !wasLooping)
    if (verdict === 'working' && this.#isCutOff) await this.#retryLostName()
  }

  async #gatherFindings(wasLooping: boolean): Promise<ProbeFindings> {
    const { probe, rng } = this.#deps
    const upstream = this.#upstream
    const { successes, errors, probeErrors, lastAnswered, lastMissed } = upstream
    // No client asks a fallback until it is needed, so it gets a name that another server answered.
    // A public server must not learn internal names that way.
    const lenders = this.route.upstreams.filter((other) => upstream.isPrivate || !other.isPrivate)
    const borrowed = lenders.find((other) => other.lastAnswered)?.lastAnswered
    const known = [lastAnswered ?? borrowed, lastMissed].filter(
      (question) => question !== undefined,
    )
    let repeats: readonly Promise<ResolutionOutcome>[] | undefined
    const outcome = await this.#ask(probe.questionFor(this.route.suffix, rng), () => {
      // A server that knows only internal names fails the probe's name, but not those of clients.
      if (!wasLooping) repeats ??= known.map((question) => this.#ask(question))
    })
    upstream.rejectsProbeName = outcome.kind === 'failure'
    const repeated = outcome.kind === 'failure' ? await Promise.all(repeats ?? []) : []
    return {
      newName: this.#describe(outcome),
      hasResolvedNewNames: this.#hasResolvedNewNames,
      hasRepeated: known.length > 0,
      hasMissedAgain: lastMissed !== undefined && repeated.at(-1)?.kind === 'failure',
      hasAnswered: upstream.successes > successes,
      hasRejected: upstream.errors + upstream.probeErrors > errors + probeErrors,
    }
  }

  #describe(outcome: ResolutionOutcome): ProbeFindings['newName'] {
    if (outcome.kind === 'answer')
      return this.#deps.probe.isProof(outcome.entry) ? 'own_proof' : 'answer'
    return outcome.ede === EDE.NETWORK_ERROR ? 'network_error' : 'no_answer'
  }

  /** Ends the report of a lost uplink as soon as a failed name resolves, even without clients. */
  async #retryLostName(): Promise<void> {
    const { lastMissed } = this.#upstream
    if (lastMissed !== undefined && (await this.#ask(lastMissed)).kind === 'answer')
      this.#upstream.recordAnswered(lastMissed)
  }

  #ask(question: ForwardQuestion, onMiss?: () => void): Promise<ResolutionOutcome> {
    const { promise, resolve } = Promise.withResolvers<ResolutionOutcome>()
    const route = {
      suffix: this.route.suffix,
      upstreams: [this.#upstream],
      isInBailiwick: () => true,
    }
    const task = { question, route, isProbe: true, onMiss }
    const driver = new ResolutionDriver(task, this.#deps, (outcome) => {
      this.#drivers.delete(driver)
      resolve(outcome)
    })
    this.#drivers.add(driver)
    driver.start()
    return promise
  }
}
