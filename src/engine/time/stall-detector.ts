import { CairnError } from '../../kernel/errors.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type { EngineClock } from '../ports.ts'
import { REQUEST_WAIT_MAX_MS } from '../../core/cluster/timing.ts'

/** The end of the message of a `late` error. */
const LATE_ADVICE = 'nothing was changed, send it again'

const TICK_MS = millis(250)

/** Called with the monotonic ms for which the process was stalled. */
type StallListener = (stalledMs: number) => void

/**
 * Detects process stalls: a stopped process, a frozen host or a long event-loop tick. Writes sent
 * before or during a stall are rejected as `late`, because by the time they are read, the client
 * may have given up and written to another server. To recognize them, stalls are numbered from 1,
 * and each request is tagged with the number of the last stall that ended before it was sent.
 * Only the request's connection can prove that number: TCP retransmits for minutes, and a busy
 * server may read a request arbitrarily late.
 */
export class StallDetector {
  readonly #clock: Pick<EngineClock, 'now' | 'wall' | 'every'>
  readonly #listeners: StallListener[] = []
  #last = 0
  #endedAt = -Infinity
  #tickedAt: number
  /** Time of the timer tick before the last one. */
  #readAt: number
  /**
   * Offset of the wall clock from the monotonic clock. It jumps when a frozen host's clock is
   * corrected.
   */
  #wallOffsetMs: number

  constructor(clock: Pick<EngineClock, 'now' | 'wall' | 'every'>) {
    this.#clock = clock
    this.#tickedAt = this.#readAt = clock.now()
    this.#wallOffsetMs = clock.wall() - this.#tickedAt
  }

  start(): Disposable {
    return this.#clock.every(TICK_MS, () => {
      const now = this.#check()
      this.#readAt = this.#tickedAt
      this.#tickedAt = now
      this.#wallOffsetMs = this.#clock.wall() - now
    })
  }

  /** Adds a listener that is called at the end of each stall, before any other work. */
  onStall(listener: StallListener): void {
    this.#listeners.push(listener)
  }

  /** Tells the listeners of a stall that has just ended. Call it before handling an event. */
  detect(): void {
    this.#check()
  }

  /**
   * Checks for a new process stall and returns the number of stalls since startup, which also
   * identifies the latest stall.
   */
  lastStall(): number {
    this.#check()
    return this.#last
  }

  /** The length of a stall that the listeners have yet to learn of. Reading it has no effect. */
  get unrecordedStallMs(): number | undefined {
    const now = this.#clock.now()
    return this.#pausedMs(now) > REQUEST_WAIT_MAX_MS ? now - this.#tickedAt : undefined
  }

  /** All data that open connections had received by this time has been read. */
  get readAt(): number {
    return this.#readAt
  }

  /** Returns true if the client of a request that has just been read may already have given up. */
  mayBeOverdue(backlogMs: number): boolean {
    return this.#clock.now() > this.#dueAt(backlogMs)
  }

  /**
   * Returns a test for whether the client of a request that has just been read has given it up. A
   * client that leaves at once has not, except just after a stall: it merely does not wait for the
   * response. `backlogMs` is how long the request may have waited in the accept backlog.
   */
  watchRequest(hasLeft: () => boolean, backlogMs = 0): () => boolean {
    const dueAt = this.#dueAt(backlogMs)
    // A frozen host drops packets, so a new connection's client may have waited since the stall.
    const followsStall = this.#readAt - backlogMs - this.#endedAt < REQUEST_WAIT_MAX_MS
    return () => hasLeft() && (followsStall || this.#clock.now() > dueAt)
  }

  #dueAt(backlogMs: number): number {
    return this.#readAt - backlogMs + REQUEST_WAIT_MAX_MS
  }

  /**
   * Records a process stall of unknown length that was detected by other means than the local
   * clocks.
   */
  reportStall(): void {
    this.#end(this.#clock.now())
  }

  #check(): Millis {
    const now = this.#clock.now()
    if (this.#pausedMs(now) > REQUEST_WAIT_MAX_MS) this.#end(now)
    return now
  }

  #pausedMs(now: Millis): number {
    return Math.max(now - this.#readAt, this.#clock.wall() - now - this.#wallOffsetMs)
  }

  #end(now: Millis): void {
    const stalledMs = now - this.#tickedAt
    this.#last++
    this.#endedAt = now
    this.#tickedAt = this.#readAt = now
    this.#wallOffsetMs = this.#clock.wall() - now
    for (const listener of this.#listeners) listener(stalledMs)
  }
}

export function stalledRequestError(): CairnError {
  const cause = 'this server was paused, so the request may be outdated'
  return new CairnError('late', `${cause}: ${LATE_ADVICE}`)
}

export function expiredRequestError(): CairnError {
  const cause = 'the request was queued for too long and could overwrite newer changes'
  return new CairnError('late', `${cause}: ${LATE_ADVICE}`)
}
