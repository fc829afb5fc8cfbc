import type { InstanceKey } from '../../core/registry/ids.ts'
import {
  encodeInstanceRecord,
  INSTANCE_PREFIX,
  instanceRecordKey,
} from '../../core/registry/storage-format.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import { CHANGES_PER_WRITE_MAX, type EntryChange } from '../../core/store/write.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { EngineClock } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'
import { INTERNAL_WRITE, type StoreClient } from '../store/store-client.ts'

/** How long first check results are collected before they are stored together. */
const BATCH_MS = millis(50)
/** Delay before a failed write is repeated, or a member writes in place of a service's owner. */
const RETRY_MS = millis(5_000)
const BATCH_MAX = CHANGES_PER_WRITE_MAX / 2
/** Maximum characters in a write of several records. */
const BATCH_LENGTH_MAX = 200_000

interface Deps {
  readonly registry: Registry
  readonly durable: StoreClient
  readonly clock: Pick<EngineClock, 'now' | 'after'>
  readonly isOwnedByPeer: (ref: ServiceRef) => boolean
}

interface EndedPending {
  readonly ref: ServiceRef
  readonly key: InstanceKey
  /** When this member learned that the instance is no longer pending. */
  readonly since: number
}

/**
 * Rewrites the record of a persistent instance once it is no longer pending. Check results are not
 * durable, so a restored backup would otherwise make the instance pending again. The service's
 * owner writes first. The other members follow, in case the owner fails to write.
 */
export class PendingRecords implements Disposable {
  readonly #deps: Deps
  /** The store keys of the records that say `pending`. */
  readonly #stored = new Set<string>()
  /** The instances among `#stored` that are no longer pending, by store key. */
  readonly #ended = new Map<string, EndedPending>()
  #timer: { readonly at: number; readonly handle: Disposable } | undefined
  #isRunning = false
  #isWriting = false

  /** Create it before the registry's store consumers, so that it sees each record first. */
  constructor(deps: Deps) {
    this.#deps = deps
    deps.durable.addConsumer({
      prefix: INSTANCE_PREFIX,
      read: (entry) => entry,
      apply: (entries) => {
        for (const entry of entries) this.#onRecord(entry)
      },
    })
    deps.registry.onCommit((changes) => {
      if (this.#stored.size === 0) return
      for (const change of changes) {
        if (change.kind !== 'instance_put' || change.after.kind !== 'persistent') continue
        if (change.after.pending !== true) this.#onEnded(change.ref, change.after.key)
      }
    })
  }

  /** Starts writing. Call it once the saved check results have been loaded. */
  start(): void {
    this.#isRunning = true
    this.#schedule(BATCH_MS)
  }

  [Symbol.dispose](): void {
    this.#isRunning = false
    this.#timer?.handle[Symbol.dispose]()
  }

  #onRecord({ key, value }: EntryChange): void {
    // Quotes inside metadata are escaped, so only the field itself matches.
    if (value?.includes('"pending":true') === true) this.#stored.add(key)
    else if (this.#stored.delete(key)) this.#ended.delete(key)
  }

  #onEnded(ref: ServiceRef, key: InstanceKey): void {
    const record = instanceRecordKey(ref, key)
    if (!this.#stored.has(record) || this.#ended.has(record)) return
    this.#ended.set(record, { ref, key, since: this.#deps.clock.now() })
    this.#schedule(BATCH_MS)
  }

  #schedule(delayMs: number): void {
    const { clock } = this.#deps
    const at = clock.now() + delayMs
    if (!this.#isRunning || this.#isWriting || this.#ended.size === 0) return
    if (this.#timer !== undefined && this.#timer.at <= at) return
    this.#timer?.handle[Symbol.dispose]()
    this.#timer = { at, handle: clock.after(millis(delayMs), () => void this.#write()) }
  }

  async #write(): Promise<void> {
    this.#timer = undefined
    this.#isWriting = true
    let hasWritten = false
    try {
      hasWritten =
        this.#nextBatch().length > 0 &&
        (await this.#deps.durable.write(INTERNAL_WRITE, () => {
          const changes = this.#nextBatch()
          return { changes, outcome: changes.length > 0 }
        }))
    } catch (error) {
      // The store reports its own failures, and the write is repeated.
      if (!(error instanceof CairnError)) throw error
    } finally {
      this.#isWriting = false
    }
    this.#schedule(hasWritten ? BATCH_MS : RETRY_MS)
  }

  #nextBatch(): readonly EntryChange[] {
    const { registry, clock, isOwnedByPeer } = this.#deps
    const changes: EntryChange[] = []
    let length = 0
    for (const [record, { ref, key, since }] of this.#ended) {
      const instance = registry.find(ref, key)
      if (instance === undefined || instance.pending === true) this.#ended.delete(record)
      else if (!isOwnedByPeer(ref) || clock.now() - since >= RETRY_MS) {
        const value = encodeInstanceRecord(instance)
        length += value.length
        if (changes.length === BATCH_MAX || (changes.length > 0 && length > BATCH_LENGTH_MAX)) break
        changes.push({ key: record, value })
      }
    }
    return changes
  }
}
