import { RESTART_MS } from '../health/restart.ts'

/**
 * Holds back the falls of instances that may only be restarting, until it is known whether they
 * count as flapping. Each instance has at most one entry, which lasts for `RESTART_MS`.
 */
export class PossibleRestarts<Fall> {
  /** The falls by instance, oldest first. */
  readonly #falls = new Map<string, { readonly fall: Fall; readonly at: number }>()

  recordFall(id: string, fall: Fall, now: number): void {
    this.#falls.getOrInsert(id, { fall, at: now })
  }

  /** Forgets the fall of an instance that is healthy again in time. */
  recordReturn(id: string, now: number): void {
    const entry = this.#falls.get(id)
    if (entry !== undefined && now - entry.at < RESTART_MS) this.#falls.delete(id)
  }

  /** Removes and yields the falls that have lasted too long for a restart. */
  *takeLasting(now: number): Iterable<readonly [id: string, fall: Fall]> {
    for (const [id, { fall, at }] of this.#falls) {
      if (now - at < RESTART_MS) return
      this.#falls.delete(id)
      yield [id, fall]
    }
  }

  clear(): void {
    this.#falls.clear()
  }
}
