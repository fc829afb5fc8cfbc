import { millis } from '../../kernel/brand.ts'
import type { EngineClock } from '../ports.ts'

/** Changes within this window are sent in one batch. */
const BATCH_MS = 10
/**
 * The window under sustained load. A batch wakes every peer for a commit and a DNS compilation,
 * which costs more than the few changes of a short window. A change and a peer's correction of it
 * can each wait this long.
 */
const SUSTAINED_BATCH_MS = 40
/** The period over which the sustained rate is averaged, so that a short burst is not delayed. */
const BURST_MS = 1_000

/** Schedules the sending of changes to peers, at most once per batch window. */
export class SyncBatcher implements Disposable {
  readonly #clock: EngineClock
  readonly #send: () => void
  #timer: Disposable | undefined
  #dueAt = Number.NEGATIVE_INFINITY
  /** When the next batch would be due if the recent ones had been sent at the sustained rate. */
  #sustainedAt = Number.NEGATIVE_INFINITY

  constructor(clock: EngineClock, send: () => void) {
    this.#clock = clock
    this.#send = send
  }

  /** Schedules a send for a pending change. */
  schedule(): void {
    const waitMs = Math.max(0, this.#dueAt - this.#clock.now())
    this.#timer ??= this.#clock.after(millis(waitMs), () => this.#run())
  }

  /**
   * Sends pending changes now if the window has elapsed. Called before the client gets its
   * response, in case this process dies right after.
   */
  sendIfDue(): void {
    if (this.#timer === undefined || this.#clock.now() < this.#dueAt) return
    this.#timer[Symbol.dispose]()
    this.#run()
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]()
  }

  #run(): void {
    this.#timer = undefined
    const now = this.#clock.now()
    this.#sustainedAt = Math.max(this.#sustainedAt, now - BURST_MS) + SUSTAINED_BATCH_MS
    this.#dueAt = Math.max(now + BATCH_MS, this.#sustainedAt)
    this.#send()
  }
}
