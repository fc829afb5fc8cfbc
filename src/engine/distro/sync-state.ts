import type { DistroDeps } from './record-ages.ts'
import { WARMUP_MS } from '../../core/cluster/timing.ts'

/** The outcome of loading records from peers. */
export interface SnapshotLoadResult {
  /** Whether some peer had all records. */
  readonly isComplete: boolean
  /** Whether some peer had reliable heartbeat information. */
  readonly hasLiveness: boolean
}

/** Tracks whether this member has all Distro records and reliable heartbeat information. */
export class SyncState {
  readonly #deps: Pick<DistroDeps, 'clock' | 'health'>
  /**
   * Missed heartbeats count toward expiry only from this time on. It is a time on the
   * `LeaseExpiry.now` clock, which pauses during process stalls.
   */
  countsFrom: number = Number.NEGATIVE_INFINITY
  #completeAt = Infinity

  constructor(deps: Pick<DistroDeps, 'clock' | 'health'>) {
    this.#deps = deps
  }

  /**
   * Whether this member has a complete set of Distro records. A long process stall resets the flag;
   * a network partition does not.
   */
  get isComplete(): boolean {
    return this.#deps.clock.now() >= this.#completeAt
  }

  /** Whether this member has observed heartbeats long enough to tell which instances are alive. */
  get hasLiveness(): boolean {
    return this.#deps.health.now - this.countsFrom > WARMUP_MS
  }

  onLoaded({ isComplete, hasLiveness }: SnapshotLoadResult): void {
    const { clock, health } = this.#deps
    if (!hasLiveness) this.countsFrom = health.now
    this.#completeAt = Math.min(this.#completeAt, clock.now() + (isComplete ? 0 : WARMUP_MS))
  }

  /** Marks the state as incomplete after a process stall. */
  invalidate(): void {
    this.#completeAt = Infinity
  }
}
