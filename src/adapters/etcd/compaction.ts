import { CairnError } from '../../kernel/errors.ts'
import { millis } from '../../kernel/brand.ts'
import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import type { Etcd } from './client.ts'
import { COMPACT } from './proto/kv.ts'

/** Interval at which etcd's used size is checked, in ms. Matches the client's status poll. */
const CHECK_INTERVAL_MS = millis(1_000)
const DEADLINE_MS = 10_000
/** Interval at which a refused compaction is repeated, so that a new permission is noticed. */
const RETRY_MS = 10_000

export interface CompactionDeps {
  readonly client: Etcd
  readonly clock: EngineClock
  readonly telemetry: Pick<Telemetry, 'event'>
  /** Returns the revision of this member's local replica. */
  readonly currentRevision: () => number
  /**
   * Growth of etcd's used size, in bytes, that triggers a compaction. Each compaction keeps the
   * revisions written since the previous one was triggered. The step is at most a quarter of
   * etcd's quota, if etcd reports the quota.
   */
  readonly stepBytes: number
}

/**
 * Compacts etcd's history when it grows quickly. Auto-compaction runs only every ten minutes, so a
 * fast writer could fill etcd first, and a full etcd rejects writes until an operator intervenes.
 */
export class Compaction implements Disposable {
  readonly #deps: CompactionDeps
  #baselineBytes = Infinity
  #lastRevision = 0
  /** The last compaction, if etcd denied the permission. */
  #refused: { readonly revision: number; readonly usedBytes: number; at: number } | undefined
  readonly #timer: Disposable

  constructor(deps: CompactionDeps) {
    this.#deps = deps
    this.#timer = deps.clock.every(CHECK_INTERVAL_MS, () => void this.#check())
  }

  get isRefused(): boolean {
    return this.#refused !== undefined
  }

  [Symbol.dispose](): void {
    this.#timer[Symbol.dispose]()
  }

  async #check(): Promise<void> {
    const { client, clock, currentRevision } = this.#deps
    if (client.status === undefined) return
    const { usedBytes, quotaBytes = 0 } = client.status
    const stepBytes = Math.min(this.#deps.stepBytes, quotaBytes > 0 ? quotaBytes / 4 : Infinity)
    this.#baselineBytes = Math.min(this.#baselineBytes, usedBytes)
    // etcd's auto-compaction or its operator has freed the space.
    if (usedBytes <= (this.#refused?.usedBytes ?? 0) - stepBytes) this.#refused = undefined
    if (usedBytes - this.#baselineBytes >= stepBytes) {
      const compactTo = this.#lastRevision
      this.#baselineBytes = usedBytes
      this.#lastRevision = currentRevision()
      if (compactTo > 0) await this.#compact(compactTo, usedBytes)
    } else if (this.#refused !== undefined && clock.now() - this.#refused.at >= RETRY_MS) {
      this.#refused.at = clock.now()
      await this.#compact(this.#refused.revision, this.#refused.usedBytes)
    }
  }

  async #compact(revision: number, usedBytes: number): Promise<void> {
    const { client, clock, telemetry } = this.#deps
    try {
      await client.call(COMPACT, revision, DEADLINE_MS)
      this.#refused = undefined
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      // Another member compacted first. After other errors, the next round compacts.
      if (error.code === 'not_found') this.#refused = undefined
      if (error.code !== 'permission_denied') return
      if (!this.isRefused) telemetry.event('warn', 'compaction_refused', { message: error.message })
      this.#refused = { revision, usedBytes, at: clock.now() }
    }
  }
}
