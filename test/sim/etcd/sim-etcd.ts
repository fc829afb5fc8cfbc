import { COMPACT, RANGE, TXN } from '../../../src/adapters/etcd/proto/kv.ts'
import type {
  TxnCondition,
  KeyValue,
  TxnOperation,
  RangeResponse,
  RangeRequest,
  TxnResponse,
  TxnRequest,
} from '../../../src/adapters/etcd/proto/kv.ts'
import type { EtcdMethod } from '../../../src/adapters/etcd/proto/wire.ts'
import type { WatchEvent } from '../../../src/adapters/etcd/proto/watch.ts'
import { parseEtcdStatus } from '../../../src/adapters/etcd/errors.ts'

const URL = 'sim'

/**
 * An in-memory etcd that reproduces a bug of 3.4.23: compaction also drops deletions at the
 * compaction revision. `onNews` is called for each revision.
 */
export class SimEtcd {
  revision = 1
  compacted = 0
  /**
   * Whether the quota is exhausted. One more transaction is applied but reported as failed; later
   * ones are rejected.
   */
  isFull = false
  #isAlarmed = false
  onNews: () => void = () => {}
  /** Events in order. For compacted revisions, only the last value of each key remains. */
  #log: WatchEvent[] = []

  answer(method: Pick<EtcdMethod<unknown, unknown>, 'path'>, request: unknown): unknown {
    if (method.path === RANGE.path) return this.#range(request as RangeRequest)
    if (method.path === TXN.path) return this.#transact(request as TxnRequest)
    if (method.path === COMPACT.path) return this.compact(request as number)
    throw new Error(`the simulated etcd does not implement ${method.path}`)
  }

  /** Returns the events from a revision on, in order, except compacted ones. */
  eventsFrom(revision: number): readonly WatchEvent[] {
    return this.#log.filter((event) => event.revision >= revision)
  }

  compact(revision: number): void {
    if (revision <= this.compacted || revision > this.revision) throw grpcError(11, 'compacted')
    const last = new Map<string, WatchEvent>()
    for (const event of this.#log) if (event.revision <= revision) last.set(event.key, event)
    this.#log = this.#log.filter((event) => {
      return (
        event.revision > revision || (last.get(event.key) === event && event.value !== undefined)
      )
    })
    this.compacted = revision
  }

  /** Clears the quota alarm, as an operator would after freeing space. */
  disarm(): void {
    this.isFull = this.#isAlarmed = false
  }

  entries(at: number = this.revision): ReadonlyMap<string, KeyValue> {
    const found = new Map<string, KeyValue>()
    for (const { key, value, revision } of this.#log) {
      if (revision > at) break
      if (value === undefined) found.delete(key)
      else found.set(key, { key, value, revision })
    }
    return found
  }

  #range({ from, to, limit = 0, revision: at = this.revision }: RangeRequest): RangeResponse {
    if (at < this.compacted || at > this.revision) throw grpcError(11, 'required revision')
    const found = [...this.entries(at).values()]
      .filter(({ key }) => (to === undefined ? key === from : key >= from && key < to))
      .toSorted((a, b) => (a.key < b.key ? -1 : 1))
    const entries = limit === 0 ? found : found.slice(0, limit)
    const hasMore = entries.length < found.length
    return { revision: this.revision, entries, hasMore, count: found.length }
  }

  #transact({ compare, success, failure }: TxnRequest): TxnResponse {
    const hasPut = [...success, ...failure].some((one) => 'put' in one)
    if (hasPut && this.#isAlarmed) throw grpcError(8, 'mvcc: database space exceeded')
    const now = this.entries()
    const hasSucceeded = compare.every((one) => holds(one, now.get(one.key)))
    const done = hasSucceeded ? success : failure
    const next = this.revision + 1
    const events = done.flatMap((one) => eventOf(one, now, next))
    if (events.length > 0) {
      this.revision = next
      this.#log.push(...events)
      this.onNews()
    }
    if (hasPut && this.isFull) {
      this.#isAlarmed = true
      throw grpcError(8, 'mvcc: database space exceeded')
    }
    const found = done.map((one) => ('get' in one ? [now.get(one.get) ?? []].flat() : []))
    return { revision: this.revision, hasSucceeded, results: found }
  }
}

function holds(comparison: TxnCondition, entry: KeyValue | undefined): boolean {
  if ('value' in comparison) return entry?.value === comparison.value
  return (entry?.revision ?? 0) === comparison.revision
}

function eventOf(
  operation: TxnOperation,
  now: ReadonlyMap<string, KeyValue>,
  revision: number,
): readonly WatchEvent[] {
  if ('put' in operation) return [{ key: operation.put, value: operation.value, revision }]
  if (!('delete' in operation) || !now.has(operation.delete)) return []
  return [{ key: operation.delete, value: undefined, revision }]
}

/** Creates the error that the client would raise for a gRPC status. */
function grpcError(status: number, text: string): Error {
  const headers = { 'grpc-status': `${status}`, 'grpc-message': `etcdserver: ${text}` }
  return parseEtcdStatus(URL, headers) ?? new Error('no fault')
}
