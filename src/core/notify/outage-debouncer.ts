/** An outage or recovery must last this long before it is reported. */
const SETTLE_MS = 10_000
/**
 * Upper bound of the delay before an outage or recovery is reported. The delay starts at
 * `SETTLE_MS` and doubles with each repeated outage.
 */
const SETTLE_MAX_MS = 600_000
/** Past outages of a service or cluster member are forgotten after it has been up for this long. */
const RESET_MS = 3_600_000
/**
 * Maximum number of tracked outages, at about 300 bytes each. High enough for a network failure
 * that affects all services.
 */
const TRACKED_MAX = 100_000

/** The state of an outage that is persisted across restarts. */
export interface Outage<About> {
  readonly isDown: boolean
  readonly about: About
  /**
   * True if the last notification reported an outage, false if it reported a recovery or none was
   * sent.
   */
  readonly isToldDown: boolean
  /** Number of outages reported so far. */
  readonly times: number
}

interface TrackedOutage<About> extends Outage<About> {
  /** Time at which the current state began. */
  readonly since: number
  /** True if this outage is to be reported, although an earlier one has had no recovery. */
  readonly isRenewed?: boolean
}

/** A change to down or up that has lasted long enough to be reported. */
export interface OutageTransition<About> {
  readonly isDown: boolean
  readonly about: About
}

/**
 * Called with each changed outage so that it can be persisted. Undefined means that it was removed.
 */
type Persist<About> = (about: About, outage: Outage<About> | undefined) => void

/** Debounces outages and recoveries, to decide which are worth a notification. */
export class Outages<About> {
  readonly #outages = new Map<string, TrackedOutage<About>>()
  readonly #persist: Persist<About>

  constructor(persist: Persist<About> = () => undefined) {
    this.#persist = persist
  }

  /** Restores an outage that was persisted before a restart. */
  restore(id: string, { isDown, about, isToldDown, times }: Outage<About>, now: number): void {
    this.#outages.set(id, { isDown, about, isToldDown, times, since: now })
  }

  /** Returns true if the service or cluster member with this ID is down or was down recently. */
  has(id: string): boolean {
    return this.#outages.has(id)
  }

  /**
   * Records whether a service or cluster member is currently down. `about` describes it, and is
   * returned by `takeDue` when the change is due to be reported.
   */
  observe(id: string, isDown: boolean, about: About, now: number): void {
    const outage = this.#outages.get(id)
    if (isDown === (outage?.isDown ?? false)) return
    const { isToldDown = false, times = 0 } = outage ?? {}
    this.#put(id, { isDown, since: now, about, isToldDown, times })
    const [oldest = id] = this.#outages.keys()
    if (this.#outages.size > TRACKED_MAX) this.#remove(oldest)
  }

  /** Changes the description of an ongoing outage. Does nothing if there is none. */
  amend(id: string, change: (about: About) => About): void {
    const outage = this.#outages.get(id)
    if (outage?.isDown !== true) return
    const about = change(outage.about)
    if (about !== outage.about) this.#put(id, { ...outage, about })
  }

  /** Yields the outages that were reported and are still ongoing. */
  *down(): Iterable<About> {
    for (const { isDown, isToldDown, about } of this.#outages.values()) {
      if (isDown && isToldDown) yield about
    }
  }

  /** Returns true if the last notification about this ID reported an outage. */
  isToldDown(id: string): boolean {
    return this.#outages.get(id)?.isToldDown === true
  }

  /**
   * Returns up to `max` transitions that have lasted long enough. Each is returned only once. A
   * transition waits for as long as `isHeld` returns true for it.
   */
  takeDue(
    now: number,
    max: number = Infinity,
    isHeld?: (transition: OutageTransition<About>) => boolean,
  ): readonly OutageTransition<About>[] {
    const transitions: OutageTransition<About>[] = []
    for (const [id, outage] of this.#outages) {
      if (transitions.length >= max) break
      const { isDown, since, about, times } = outage
      if (isDown !== outage.isToldDown || outage.isRenewed === true) {
        if (now - since < settleMsOf(outage) || isHeld?.(outage) === true) continue
        this.#put(id, {
          isDown,
          since,
          about,
          isToldDown: isDown,
          times: isDown ? times + 1 : times,
        })
        transitions.push({ isDown, about })
      } else if (!isDown && (times === 0 || now - since >= RESET_MS)) this.#remove(id)
    }
    return transitions
  }

  /** Counts the current outage as the first. A reported one still gets its recovery. */
  renew(id: string, about: About, now: number): void {
    if (!this.isToldDown(id)) return this.#remove(id)
    this.#put(id, { isDown: true, since: now, about, isToldDown: true, times: 0, isRenewed: true })
  }

  /** Drops an outage without a notification, so that the next one counts as the first. */
  forget(id: string): void {
    this.#remove(id)
  }

  clear(): void {
    for (const id of this.#outages.keys()) this.#remove(id)
  }

  #put(id: string, outage: TrackedOutage<About>): void {
    this.#outages.set(id, outage)
    this.#persist(outage.about, outage)
  }

  #remove(id: string): void {
    const outage = this.#outages.get(id)
    this.#outages.delete(id)
    if (outage !== undefined) this.#persist(outage.about, undefined)
  }
}

/**
 * Returns how long an outage or recovery must last before it is reported: 10 s for the first
 * outage, doubling with each further outage.
 */
function settleMsOf({ times, isDown }: TrackedOutage<unknown>): number {
  const before = isDown ? times : times - 1
  return Math.min(SETTLE_MAX_MS, SETTLE_MS * 2 ** Math.min(before, 10))
}
