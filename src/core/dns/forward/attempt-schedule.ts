import type { Upstream } from './upstream.ts'

/**
 * How long a tier's servers are retried before the next tier is asked. A fallback may know other
 * names, so one lost packet must not send a question there.
 */
export const TIER_PATIENCE_MS = 1_200
/** A server that is down gets two round trips, and at least this time, before an untried one. */
const HEAD_START_MS = 50

interface Attempt {
  readonly upstream: Upstream
  readonly waitMs: number
}

/** Decides which upstream gets the next attempt at one question, and how long to wait for it. */
export class AttemptSchedule {
  /** The number of attempts of each upstream that may still answer, in the order to ask them. */
  readonly #tries: Map<Upstream, number>
  /** The highest tier in use. */
  #tier = -1
  #nextTierAt = 0

  constructor(order: readonly Upstream[]) {
    this.#tries = new Map(order.map((upstream) => [upstream, 0]))
  }

  /** Returns the next attempt, or undefined if no upstream is left. Each round waits longer. */
  next(now: number): Attempt | undefined {
    const left = [...this.#tries]
    const hasHope = left.some(
      ([{ tier, isDown }, tries]) => tier <= this.#tier && (tries === 0 || !isDown),
    )
    if (!hasHope || now >= this.#nextTierAt) {
      this.#tier = left.find(([{ tier }]) => tier > this.#tier)?.[0].tier ?? this.#tier
      const hasFallback = left.some(([{ tier }]) => tier > this.#tier)
      this.#nextTierAt = hasFallback ? now + TIER_PATIENCE_MS : Infinity
    }
    const inUse = left.filter(([{ tier }]) => tier <= this.#tier)
    const [chosen] = inUse.toSorted((a, b) => a[1] - b[1])
    if (chosen === undefined) return undefined
    const [upstream, round] = chosen
    this.#tries.set(upstream, round + 1)
    const isBrief = upstream.isDown && this.#tries.values().some((tries) => tries === 0)
    // A slow server gets no more time than a faster one that is still due in this round.
    const due = inUse.filter(([, tries]) => tries === round)
    const waits = [this.#nextTierAt - now, ...due.map(([each]) => each.timeoutMs(round))]
    if (isBrief) waits.push(Math.max(HEAD_START_MS, 2 * (upstream.measuredRttMs ?? Infinity)))
    return { upstream, waitMs: Math.min(...waits) }
  }

  /** Gives an upstream no further attempt. */
  exclude(upstream: Upstream): void {
    this.#tries.delete(upstream)
  }

  /** Undoes `exclude` for an upstream that has had an attempt. */
  readmit(upstream: Upstream): void {
    this.#tries.set(upstream, 1)
  }

  /** True if all remaining servers are down, and each has had an attempt. */
  get isExhausted(): boolean {
    return this.#tries.entries().every(([{ isDown }, tries]) => isDown && tries > 0)
  }

  /**
   * Returns true if a server of a lower tier can be expected to respond. One that is down cannot,
   * nor one that ignores the names that it does not know.
   */
  awaitsTierBelow(tier: number): boolean {
    return this.#tries
      .keys()
      .some((upstream) => upstream.tier < tier && !upstream.isDown && !upstream.rejectsProbeName)
  }
}
