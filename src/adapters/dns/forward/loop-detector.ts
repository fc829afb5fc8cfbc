import {
  Resolution,
  type ResolutionSettings,
  type ResolutionOutcome,
} from '../../../core/dns/forward/resolution.ts'
import type { LoopProbe } from '../../../core/dns/forward/loop-probe.ts'
import type { ForwardRoutes } from '../../../core/dns/forward/routes.ts'
import type { Upstream } from '../../../core/dns/forward/upstream.ts'
import type { Rng } from '../../../kernel/rng.ts'
import { ResolutionDriver, type ResolutionDriverDeps } from './resolution-driver.ts'

/**
 * Interval between probes for forwarding loops. Repeating them finds loops that were configured
 * after startup.
 */
const PROBE_INTERVAL_MS = 600_000
/** Delay before the next probe after a loop was found or an upstream did not respond. */
const PROBE_RETRY_MS = 30_000

export interface LoopDetectorDeps extends ResolutionDriverDeps {
  readonly probe: LoopProbe
  readonly resolution: ResolutionSettings
  readonly rng: Rng
  readonly onLoop: (upstream: Upstream, isLooping: boolean) => void
}

/**
 * Detects forwarding loops by querying each upstream for a name that only this server can answer.
 */
export class LoopDetector {
  readonly #deps: LoopDetectorDeps
  readonly #drivers = new Set<ResolutionDriver>()
  #timer: NodeJS.Timeout | undefined
  #shouldRetry = false

  constructor(deps: LoopDetectorDeps) {
    this.#deps = deps
  }

  /** Probes all upstreams now and periodically afterwards. */
  watch(routes: ForwardRoutes): void {
    this.close()
    this.#shouldRetry = false
    for (const { suffix, upstreams } of routes.all) {
      for (const upstream of upstreams) this.#probe(suffix, upstream)
    }
    const dueAt = this.#deps.now() + PROBE_INTERVAL_MS
    this.#timer = setInterval(() => {
      // Without client queries, only a probe can show that a silent upstream is back.
      const hasSilent = routes.all.some(({ upstreams }) =>
        upstreams.some(({ isSilent }) => isSilent),
      )
      if (this.#shouldRetry || hasSilent || this.#deps.now() >= dueAt) this.watch(routes)
    }, PROBE_RETRY_MS)
    this.#timer.unref()
  }

  close(): void {
    clearInterval(this.#timer)
    for (const driver of this.#drivers) driver.close()
    this.#drivers.clear()
  }

  #probe(suffix: Uint8Array, upstream: Upstream): void {
    const { probe, resolution: settings, rng, now, count } = this.#deps
    // A resolution skips looping upstreams, so clear the flag in order to probe this one.
    upstream.isLooping = false
    const route = { suffix, upstreams: [upstream], isInBailiwick: () => true }
    const question = probe.questionFor(suffix)
    const resolution = new Resolution({ question, route, settings, rng }, now())
    const driver = new ResolutionDriver(resolution, { now, count }, (outcome) => {
      this.#drivers.delete(driver)
      this.#onProbeResult(upstream, outcome)
    })
    this.#drivers.add(driver)
    driver.start()
  }

  #onProbeResult(upstream: Upstream, outcome: ResolutionOutcome): void {
    const isLooping = outcome.kind === 'answer' && this.#deps.probe.isProof(outcome.entry)
    if (isLooping || outcome.kind === 'failure') this.#shouldRetry = true
    upstream.isLooping = isLooping
    this.#deps.onLoop(upstream, isLooping)
  }
}
