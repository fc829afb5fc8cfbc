import { StoreFullError, CairnError } from '../../kernel/errors.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import { revision as toRevision, type Revision } from '../../core/store/ids.ts'
import type { StorePosition, SyncScope, StoreEvent, StorePage } from '../../core/store/events.ts'
import {
  checkWrite,
  isArchived,
  changesLength,
  WRITE_REFUSED,
  type KeyRange,
  type StoreWrite,
} from '../../core/store/write.ts'
import type { StoreStatus } from '../../core/cluster/raft-status.ts'
import type { EngineClock, DurableStore, Telemetry } from '../../engine/ports.ts'
import type { Etcd } from './client.ts'
import { Compaction } from './compaction.ts'
import { EtcdConsistencyCheck } from './consistency-check.ts'
import { isEtcdFull, isEtcdRefusal, storeMismatch } from './errors.ts'
import { STORE_KEY } from './keys.ts'
import { Semaphore } from './semaphore.ts'
import { RANGE } from './proto/kv.ts'
import { readPage } from './read-page.ts'
import type { StoreReplica } from './replica.ts'
import { EtcdReplicator } from './replicator.ts'
import type { WriteMonitor } from './write-monitor.ts'
import { EtcdWriter, type EtcdWriteOutcome } from './writes.ts'

/**
 * How long a member waits at startup for its existing local replica to catch up with etcd. After
 * that, it starts with the data that it has.
 */
const CATCH_UP_TIMEOUT_MS = millis(3_000)
/**
 * Maximum total size, in characters, of the writes that await a response from etcd. Further writes
 * are rejected.
 */
const IN_FLIGHT_SIZE_MAX = 32 * 2 ** 20
/**
 * Fixed overhead, in characters, that each in-flight write counts toward `IN_FLIGHT_SIZE_MAX` in
 * addition to its keys and values.
 */
const WRITE_OVERHEAD = 500
/** How long reads and subscriptions wait for this member's own writes to reach the replica. */
const OWN_WRITE_WAIT_MS = millis(1_000)
/**
 * How long `latestRevision` waits for the local replica to reach etcd's current revision. If
 * another application wrote that revision, the replica never receives it. After this time, the
 * revision of Cairn's last write is therefore used instead.
 */
const WATCH_LAG_MS = millis(50)
/**
 * How long a subscription to all entries waits until the local replica has all config contents.
 * These are stored under `archive/` and replicated last.
 */
const ARCHIVE_WAIT_MS = millis(5_000)
/**
 * Target size in bytes of the old revisions that etcd keeps after a compaction. Up to about twice
 * as much accumulates before the next compaction.
 */
const HISTORY_BYTES = 512 * 2 ** 20
const ARCHIVE_INCOMPLETE =
  'this member is still synchronizing configs: try again later, or use another member'

export interface EtcdStoreOptions {
  readonly client: Etcd
  readonly replica: StoreReplica
  readonly clock: EngineClock
  /** This member's name, which must be unique in the cluster. */
  readonly member: string
  readonly telemetry: Pick<Telemetry, 'event'>
  readonly writeMonitor?: Pick<WriteMonitor, 'observe' | 'probe'>
  readonly historyBytes?: number
  /** The replica stays as it is until this promise resolves. */
  readonly after?: Promise<void> | undefined
}

/**
 * A cluster's durable store. Writes are committed in etcd, and reads are served from this member's
 * local replica.
 */
export class EtcdStore implements DurableStore, Disposable {
  readonly isShared = true
  readonly #client: Etcd
  readonly #replica: StoreReplica
  readonly #clock: EngineClock
  readonly #replicator: EtcdReplicator
  readonly #writer: EtcdWriter
  readonly #writeMonitor: EtcdStoreOptions['writeMonitor']
  readonly #compaction: Compaction
  readonly #consistencyCheck: EtcdConsistencyCheck
  readonly #semaphore: Semaphore
  readonly #inFlight = new Map<StoreWrite['id'], Promise<EtcdWriteOutcome>>()
  /** Whether etcd was full at the last write, so that the condition is logged only once. */
  #isFull = false
  readonly #telemetry: EtcdStoreOptions['telemetry']
  #inFlightSize = 0
  /** This member's last write. Another store, as after a rescue, may have lower revisions. */
  #lastWritten: StorePosition | undefined

  private constructor(options: EtcdStoreOptions) {
    const { client, replica, clock, member, telemetry, historyBytes = HISTORY_BYTES } = options
    const currentRevision = (): number => replica.position?.revision ?? 0
    this.#client = client
    this.#replica = replica
    this.#clock = clock
    this.#telemetry = telemetry
    this.#replicator = new EtcdReplicator(options)
    this.#writer = new EtcdWriter(client, member)
    this.#writeMonitor = options.writeMonitor
    this.#semaphore = new Semaphore(clock)
    this.#compaction = new Compaction({
      client,
      clock,
      telemetry,
      currentRevision,
      stepBytes: historyBytes,
    })
    this.#consistencyCheck = new EtcdConsistencyCheck({
      client,
      replica,
      clock,
      isInSync: () => this.#replicator.isInSync,
      onMismatch: () => {
        telemetry.event('warn', 'changes_missed', { etcd: client.url ?? '' })
        this.#replicator.forceReload()
      },
    })
  }

  /** Opens the store. Without a replica from an earlier run, waits until etcd's data is copied. */
  static async open(options: EtcdStoreOptions): Promise<EtcdStore> {
    const store = new EtcdStore(options)
    if (options.replica.position === undefined) await store.#replicator.caughtUp
    return store
  }

  /** Resolves once the replica has caught up with etcd, or after `CATCH_UP_TIMEOUT_MS`. */
  async catchUp(): Promise<void> {
    const { promise: timeout, resolve } = Promise.withResolvers<void>()
    using _timer = this.#clock.after(CATCH_UP_TIMEOUT_MS, resolve)
    await Promise.race([this.#replicator.caughtUp, timeout])
  }

  watch(
    from: StorePosition | undefined,
    onEvent: (event: StoreEvent) => void | Promise<void>,
    scope: SyncScope = 'all',
  ): Disposable {
    let subscription: Disposable | undefined
    let isDisposed = false
    const begin = async (): Promise<void> => {
      await this.#awaitOwnWrites()
      const isComplete =
        scope === 'state' || (await this.#waitUntil(this.#hasArchive, ARCHIVE_WAIT_MS))
      if (isDisposed) return
      if (isComplete) subscription = this.#replica.watch(from, onEvent, scope)
      else await onEvent({ kind: 'damaged', message: ARCHIVE_INCOMPLETE })
    }
    void begin()
    return {
      [Symbol.dispose]: () => {
        isDisposed = true
        subscription?.[Symbol.dispose]()
      },
    }
  }

  /**
   * Reads a key range from the local replica. Entries under `archive/` that the replica lacks are
   * read from etcd.
   */
  async read(range: KeyRange): Promise<StorePage> {
    await this.#awaitOwnWrites()
    const page = await this.#replica.read(range)
    const { archiveNext, position } = this.#replica
    if (position === undefined || !isArchived(range.from)) return page
    const isComplete =
      archiveNext === undefined || (range.to !== undefined && range.to <= archiveNext)
    const isSingleKey = range.to === `${range.from}\0`
    if (isSingleKey ? page.entries.length === 1 : isComplete) return page
    try {
      return await readPage(this.#client, position.store, range)
    } catch (error) {
      if (isComplete) return page
      throw error
    }
  }

  async commit(write: StoreWrite): Promise<EtcdWriteOutcome> {
    checkWrite(write)
    const pending = this.#inFlight.get(write.id)
    if (pending !== undefined) return pending
    const size = changesLength(write.changes) + WRITE_OVERHEAD
    if (this.#inFlightSize + size > IN_FLIGHT_SIZE_MAX) {
      throw new CairnError('overloaded', 'too many writes are waiting for etcd: try again later')
    }
    const outcome = this.#commit(write)
    this.#inFlight.set(write.id, outcome)
    this.#inFlightSize += size
    try {
      return await outcome
    } finally {
      this.#inFlight.delete(write.id)
      this.#inFlightSize -= size
    }
  }

  async latestRevision(): Promise<Revision> {
    try {
      // A read in flight during a leader election times out, and is safe to repeat.
      const latest = await this.#readLatestRevision().catch((error: unknown) => {
        if (error instanceof CairnError && error.code === 'timeout')
          return this.#readLatestRevision()
        throw error
      })
      return toRevision(latest)
    } catch (error) {
      if (!(error instanceof CairnError) || error.code !== 'timeout')
        return this.#rethrowForClient(error)
      return this.#rethrowForClient(new CairnError('unavailable', error.message, { cause: error }))
    }
  }

  stats(): StoreStatus {
    const { status } = this.#client
    const isReachable = status?.isFull === false && this.#replicator.isInSync
    return {
      isReachable,
      canWrite: isReachable || (this.#replicator.isReconnecting && status?.isFull !== true),
      etcd: status,
      revision: this.#replica.position?.revision ?? 0,
      lastChange: this.#replicator.lastWatched,
      isDataLost: this.#replicator.isDataLost,
      isCompactionRefused: this.#compaction.isRefused,
    }
  }

  [Symbol.dispose](): void {
    this.#consistencyCheck[Symbol.dispose]()
    this.#compaction[Symbol.dispose]()
    this.#replicator[Symbol.dispose]()
    this.#client[Symbol.dispose]()
  }

  async #commit(write: StoreWrite): Promise<EtcdWriteOutcome> {
    const store = this.#replica.position?.store
    if (store === undefined)
      throw new CairnError('unavailable', 'this member has not connected to etcd yet')
    const outcome = await this.#semaphore
      .run(() => {
        const writing = this.#writer.commit(store, write)
        return this.#writeMonitor?.observe(changesLength(write.changes), writing) ?? writing
      })
      .catch((error: unknown) => this.#rethrowForClient(error))
    this.#isFull = false
    if (outcome === 'conflict') this.#consistencyCheck.suspect(write.expect.map(({ key }) => key))
    else if (this.#lastWritten?.store !== store || this.#lastWritten.revision < outcome.revision) {
      this.#lastWritten = { store, revision: outcome.revision }
    }
    return outcome
  }

  async #readLatestRevision(): Promise<number> {
    // Ranges are linearizable by default: etcd confirms its revision with a quorum.
    const { entries, revision } = await this.#client.call(RANGE, { from: STORE_KEY })
    const store = this.#replica.position?.store
    if (store === undefined || entries[0]?.value !== store) throw storeMismatch()
    const isCopied = (): boolean => (this.#replica.position?.revision ?? 0) >= revision
    if (await this.#waitUntil(isCopied, WATCH_LAG_MS)) {
      return Math.min(revision, this.#replicator.lastDelivered)
    }
    // The revision may belong to another program's write, which the watch never delivers.
    return Math.max(await this.#replicator.lastWrite(), this.#replicator.lastDelivered)
  }

  /** Rethrows an error in a form suitable for clients, and logs once if etcd is full. */
  #rethrowForClient(error: unknown): never {
    if (!(error instanceof CairnError)) throw error
    const { message, code } = error
    if (isEtcdFull(error) && !this.#isFull) {
      this.#isFull = true
      this.#telemetry.event('error', 'etcd_full', { message })
    }
    if (isEtcdRefusal(error)) {
      // The refusal may have hit a read, which the monitor does not see.
      this.#writeMonitor?.probe()
      const refusal = `etcd refuses the user in cluster.etcd_user (${message})`
      throw new CairnError('unavailable', refusal, { cause: error, reason: 'write_refused' })
    }
    if (code !== 'unavailable') throw error
    const reason = `${WRITE_REFUSED} (${message})`
    const Failure = isEtcdFull(error) ? StoreFullError : CairnError
    throw new Failure('unavailable', reason, { cause: error, reason: 'write_refused' })
  }

  /**
   * Waits briefly for the replica to get this member's writes, which gives read-your-writes
   * consistency unless etcd is unavailable.
   */
  async #awaitOwnWrites(): Promise<void> {
    const written = this.#lastWritten
    if (written === undefined) return
    await this.#waitUntil(() => {
      const { position } = this.#replica
      return position?.store !== written.store || position.revision >= written.revision
    }, OWN_WRITE_WAIT_MS)
  }

  readonly #hasArchive = (): boolean => this.#replica.archiveNext === undefined

  /** Waits until the replica satisfies a condition. Returns false on timeout. */
  async #waitUntil(condition: () => boolean, ms: Millis): Promise<boolean> {
    if (condition()) return true
    const { promise: timeout, resolve } = Promise.withResolvers<'late'>()
    using _timer = this.#clock.after(ms, () => resolve('late'))
    while (!condition()) {
      if ((await Promise.race([this.#replicator.advanced, timeout])) === 'late') break
    }
    return condition()
  }
}
