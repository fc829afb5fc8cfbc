import type { LogFields, LogLevel } from '../../engine/ports.ts'

/** Longest delay of a log event. A killed process loses the events of this interval. */
const BATCH_MS = 50
const BATCH_EVENTS_MAX = 100

interface LogEvent {
  readonly level: LogLevel
  readonly name: string
  readonly fields: LogFields
  /** Wall-clock time. */
  readonly at: number
}

/**
 * Combines the events of a busy log, because each write wakes the reader or another thread, and
 * formatting is cheaper with warm CPU caches. An event that follows a pause is written at once.
 */
export class LogBatcher {
  readonly #write: (events: readonly LogEvent[]) => void
  #held: LogEvent[] = []
  #isBusy = false

  constructor(write: (events: readonly LogEvent[]) => void) {
    this.#write = write
  }

  add(event: LogEvent): void {
    this.#held.push(event)
    if (!this.#isBusy) this.#startBatch()
    else if (this.#held.length >= BATCH_EVENTS_MAX) this.release()
  }

  /** Writes the held events now. */
  release(): void {
    const events = this.#held
    if (events.length === 0) return
    this.#held = []
    this.#write(events)
  }

  #startBatch(): void {
    this.#isBusy = this.#held.length > 0
    // The timer keeps the process alive, because pino closes its stream before a normal exit.
    if (this.#isBusy) setTimeout(() => this.#startBatch(), BATCH_MS)
    this.release()
  }
}
