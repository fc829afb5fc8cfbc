import { evictOldest } from '../../kernel/evict-oldest.ts'
import { CairnError } from '../../kernel/errors.ts'
import { revision, type Revision, type StoreId } from '../../core/store/ids.ts'
import type { StoreWrite } from '../../core/store/write.ts'
import type { Etcd } from './client.ts'
import { isEtcdFull, storeMismatch } from './errors.ts'
import { entryKey, idOfWrite, STORE_KEY, writeKey, writeRangeOf } from './keys.ts'
import { RANGE, TXN, type TxnCondition, type KeyValue, type TxnResponse } from './proto/kv.ts'

export type EtcdWriteOutcome = { readonly revision: Revision } | 'conflict'

/**
 * Number of recent write IDs that each member keeps in etcd. They identify a retried write, so that
 * it is not applied twice.
 */
const IDS_MAX = 1_000
/**
 * Maximum number of timed-out writes that are remembered as possibly applied. Far more than can be
 * in flight at once.
 */
const UNCERTAIN_MAX = 10_000

const APPLIED = 'made'
const FENCED = 'refused'

/**
 * Commits one member's writes idempotently. Each is an etcd transaction that also stores the
 * write's ID and succeeds only if that ID is absent.
 */
export class EtcdWriter {
  readonly #client: Etcd
  readonly #member: string
  /** IDs of this member's writes that are stored in etcd, oldest first. Undefined until loaded. */
  #ids: string[] | undefined
  #reading: Promise<string[]> | undefined
  /** Writes whose response was lost, so they may still be applied. */
  readonly #uncertain = new Set<StoreWrite['id']>()

  constructor(client: Etcd, member: string) {
    this.#client = client
    this.#member = member
  }

  async commit(store: StoreId, write: StoreWrite): Promise<EtcdWriteOutcome> {
    const ids = await this.#loadIds()
    const evictedId = ids.length >= IDS_MAX ? ids.shift() : undefined
    let hasSucceeded = false
    try {
      const response = await this.#attempt(store, write, evictedId)
      hasSucceeded = response.hasSucceeded
      if (hasSucceeded) return this.#recordWrite(write, response.revision)
      return await this.#resolveFailure(store, write, response)
    } catch (error) {
      if (error instanceof CairnError && error.code === 'timeout') {
        return await this.#resolveTimeout(write, error)
      }
      throw error
    } finally {
      // The evicted ID may still be in etcd. If not, deleting it again is harmless.
      if (evictedId !== undefined && !hasSucceeded) ids.unshift(evictedId)
    }
  }

  #attempt(store: StoreId, write: StoreWrite, evictedId: string | undefined): Promise<TxnResponse> {
    const marker = writeKey(this.#member, write.id)
    const expected = write.expect.map((condition): TxnCondition => {
      return { key: entryKey(store, condition.key), revision: condition.revision }
    })
    const changes = write.changes.map(({ key, value }) => {
      const name = entryKey(store, key)
      return value === undefined ? { delete: name } : { put: name, value }
    })
    return this.#client.call(TXN, {
      compare: [{ key: STORE_KEY, value: store }, { key: marker, revision: 0 }, ...expected],
      success: [
        { put: marker, value: APPLIED },
        ...changes,
        ...(evictedId === undefined ? [] : [{ delete: writeKey(this.#member, evictedId) }]),
      ],
      failure: [{ get: STORE_KEY }, { get: marker }],
    })
  }

  #recordWrite(write: StoreWrite, at: number): EtcdWriteOutcome {
    this.#uncertain.delete(write.id)
    this.#ids?.push(write.id)
    return { revision: revision(at) }
  }

  /** Determines the outcome of a write whose transaction preconditions failed. */
  async #resolveFailure(
    store: StoreId,
    write: StoreWrite,
    { results }: TxnResponse,
  ): Promise<EtcdWriteOutcome> {
    const [[current] = [], [marker] = []] = results
    if (current?.value !== store) throw storeMismatch()
    if (marker !== undefined) return this.#outcomeOf(write, marker)
    if (!this.#uncertain.has(write.id)) return 'conflict'
    return this.#fence(write)
  }

  /**
   * Prevents a timed-out attempt of a write from being applied later, by storing the write's ID in
   * etcd as rejected. Returns `conflict`, or the write's revision if that attempt was already
   * applied.
   */
  async #fence(write: StoreWrite): Promise<EtcdWriteOutcome> {
    const marker = writeKey(this.#member, write.id)
    const { hasSucceeded, results } = await this.#client.call(TXN, {
      compare: [{ key: marker, revision: 0 }],
      success: [{ put: marker, value: FENCED }],
      failure: [{ get: marker }],
    })
    const [[existing] = []] = results
    if (!hasSucceeded && existing !== undefined) return this.#outcomeOf(write, existing)
    this.#recordWrite(write, 0)
    return 'conflict'
  }

  /**
   * Handles a write that failed with `timeout`. If the cause is that etcd is full, looks up whether
   * the write was applied, since a full etcd still serves reads. Otherwise rethrows the error,
   * because the outcome is unknown.
   */
  async #resolveTimeout(write: StoreWrite, error: CairnError): Promise<EtcdWriteOutcome> {
    const isFirst = !this.#uncertain.has(write.id)
    this.#markUncertain(write)
    if (!isEtcdFull(error)) throw error
    const lookup = this.#client.call(RANGE, { from: writeKey(this.#member, write.id) })
    const [marker] = (await lookup.catch(() => Promise.reject(error))).entries
    if (marker !== undefined) return this.#outcomeOf(write, marker)
    // An earlier attempt may still be in flight.
    if (!isFirst) throw error
    this.#uncertain.delete(write.id)
    throw new CairnError('unavailable', error.message, { cause: error })
  }

  #outcomeOf(write: StoreWrite, { value, revision: at }: KeyValue): EtcdWriteOutcome {
    this.#uncertain.delete(write.id)
    if (this.#ids?.includes(write.id) === false) this.#ids.push(write.id)
    return value === APPLIED ? { revision: revision(at) } : 'conflict'
  }

  #markUncertain({ id }: StoreWrite): void {
    this.#uncertain.add(id)
    evictOldest(this.#uncertain, UNCERTAIN_MAX)
  }

  async #loadIds(): Promise<string[]> {
    if (this.#ids !== undefined) return this.#ids
    this.#reading ??= this.#readIds().finally(() => (this.#reading = undefined))
    const ids = await this.#reading
    return (this.#ids ??= ids)
  }

  /** Reads the write IDs that this member's previous run left in etcd. */
  async #readIds(): Promise<string[]> {
    const { entries } = await this.#client.call(RANGE, writeRangeOf(this.#member))
    const ids = entries.toSorted((a, b) => a.revision - b.revision)
    return ids.flatMap(({ key }) => idOfWrite(key) ?? [])
  }
}
