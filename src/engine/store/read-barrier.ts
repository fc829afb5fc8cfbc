import { CairnError, ignore } from '../../kernel/errors.ts'
import type { Revision } from '../../core/store/ids.ts'

/** Maximum number of requests that may wait at the read barrier at once. */
const WAITERS_MAX = 10_000

export interface ReadBarrierDeps {
  /** See `DurableStore.latestRevision`. */
  readonly latestRevision: () => Promise<Revision>
  /** Waits until this server has applied the store revision. Resolves to false on timeout. */
  readonly waitUntilApplied: (revision: Revision) => Promise<boolean>
}

/**
 * Waits until the local copy contains every write that any member has acknowledged, like Raft's
 * ReadIndex. Concurrent callers share one round trip to the store.
 */
export class ReadBarrier {
  readonly #deps: ReadBarrierDeps
  /** Resolves when the latest `latestRevision` call has finished. Never rejects. */
  #lastRead: Promise<void> = Promise.resolve()
  /**
   * The queued `latestRevision` call, shared by all new callers of `wait`. They cannot share a call
   * that is already in flight, because its result may miss writes acknowledged after it started.
   */
  #nextBatch: Promise<void> | undefined
  #waiters = 0

  constructor(deps: ReadBarrierDeps) {
    this.#deps = deps
  }

  /**
   * Resolves once this server has applied every write acknowledged before the call. Rejects with
   * `unavailable` or `overloaded`.
   */
  async wait(): Promise<void> {
    if (this.#waiters >= WAITERS_MAX) {
      throw new CairnError('overloaded', 'too many changes are waiting for etcd: try again later')
    }
    this.#waiters++
    try {
      await (this.#nextBatch ??= this.#runBatch())
    } finally {
      this.#waiters--
    }
  }

  async #runBatch(): Promise<void> {
    const read = this.#lastRead.then(() => {
      this.#nextBatch = undefined
      return this.#deps.latestRevision()
    })
    this.#lastRead = read.then(ignore, ignore)
    if (await this.#deps.waitUntilApplied(await read)) return
    throw new CairnError(
      'unavailable',
      'this member is behind the cluster, so nothing was changed: try again, or use another member',
    )
  }
}
