import { randomBytes } from 'node:crypto'
import { CairnError } from '../../kernel/errors.ts'
import { revision, storeId, type StoreId } from '../../core/store/ids.ts'
import { syncRanges } from '../../core/store/events.ts'
import { keysUnder, type KeyRange } from '../../core/store/write.ts'
import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import type { Etcd } from './client.ts'
import { ALL_WRITES, emptyStoreId, mayReplaceStore, STORE_KEY } from './keys.ts'
import { RANGE, TXN } from './proto/kv.ts'
import { readPage } from './read-page.ts'
import type { StoreReplica } from './replica.ts'
import { millis } from '../../kernel/brand.ts'
import { EtcdWatch } from './watch.ts'

/** Delay before replication is retried. */
const RETRY_DELAY_MS = 200
const ARCHIVE = keysUnder('archive/')
const ALL: KeyRange = { from: '', to: undefined }

const DATA_LOST =
  'etcd has lost the cluster data, but this member still has a replica: to restore the data, run ' +
  '`cairn backup copy.backup` on this member to save the replica, ' +
  'then `cairn restore copy.backup` to write it to etcd, with --identity if backups are encrypted'

export interface EtcdReplicatorDeps {
  readonly client: Etcd
  readonly replica: StoreReplica
  readonly clock: EngineClock
  readonly telemetry: Pick<Telemetry, 'event'>
  /** Replication begins only after this promise resolves. */
  readonly after?: Promise<void> | undefined
}

/** Replicates all changes committed in etcd to this member's replica, in order. */
export class EtcdReplicator implements Disposable {
  readonly #client: Etcd
  readonly #replica: StoreReplica
  readonly #clock: EngineClock
  readonly #telemetry: Pick<Telemetry, 'event'>
  readonly #caughtUp = Promise.withResolvers<void>()
  #advanced = Promise.withResolvers<void>()
  #isStopped = false
  #isInSync = false
  #isReconnecting = false
  /** True if changes that the replica lacks are no longer available, so it must be reloaded. */
  #needsReload = false
  /**
   * The kind of failure that was last logged: `etcd` if etcd was unreachable, `data` if it lost its
   * data. Cleared when the recovery is logged.
   */
  #loggedFailure: 'etcd' | 'data' | undefined
  #watch: EtcdWatch | undefined
  /** Like `lastDelivered`, but 0 until the watch has brought a change. */
  lastWatched = 0
  #lastDelivered: number

  constructor({ client, replica, clock, telemetry, after }: EtcdReplicatorDeps) {
    this.#client = client
    this.#replica = replica
    this.#clock = clock
    this.#telemetry = telemetry
    this.#lastDelivered = replica.position?.revision ?? 0
    void (after === undefined ? this.#run() : after.then(() => this.#run()))
  }

  /** Resolves when the replica has all changes that existed at server startup. */
  get caughtUp(): Promise<void> {
    return this.#caughtUp.promise
  }

  /** Resolves the next time the replica advances. */
  get advanced(): Promise<void> {
    return this.#advanced.promise
  }

  /** Whether the watch on etcd is believed to be delivering changes. */
  get isInSync(): boolean {
    return this.#isInSync
  }

  /** True from the end of a watch until the next attempt shows whether an etcd can serve it. */
  get isReconnecting(): boolean {
    return this.#isReconnecting
  }

  /**
   * The etcd revision of the latest change passed to the replica's subscribers. The replica's own
   * revision may be higher, because it also counts etcd revisions that no Cairn member wrote.
   */
  get lastDelivered(): number {
    return this.#lastDelivered
  }

  /** Whether etcd lacked the replica's data at the last attempt to replicate. */
  get isDataLost(): boolean {
    return this.#loggedFailure === 'data'
  }

  /** Forces a full reload, for when the replica is found to differ from etcd. */
  forceReload(): void {
    this.#watch?.requestReload()
  }

  [Symbol.dispose](): void {
    this.#isStopped = true
    this.#watch?.end()
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      try {
        await this.#replicate()
        // The next etcd is known to work, so the member stays in sync and need not wait.
        if (this.#watch?.hasMoved === true) continue
      } catch (error) {
        if (!(error instanceof CairnError)) throw error
        if (!this.#isStopped) this.#onFailure(error)
      }
      this.#isReconnecting = this.#isInSync
      this.#isInSync = false
      await sleepOnClock(this.#clock, RETRY_DELAY_MS)
    }
  }

  /**
   * Applies changes from etcd to the replica. Ends when the connection is lost or moves, a restore
   * replaces the data set, or etcd has compacted revisions that the replica still needs.
   */
  async #replicate(): Promise<void> {
    const { store, revision: now } = await this.#readOrCreateStore()
    const last = await this.lastWrite()
    const { position } = this.#replica
    // A replica ahead of etcd means that etcd was restored outside Cairn.
    const hasDiverged = position?.store !== store || position.revision > now
    if (hasDiverged || this.#needsReload) {
      this.#isReconnecting = false
      await this.#load(store, now)
    }
    this.#needsReload = false
    const from = this.#replica.position?.revision ?? 0
    const watch = await EtcdWatch.open(this.#client, store, from)
    this.#watch = watch
    this.#onConnected()
    try {
      await this.#applyWatch(watch, store, last)
    } finally {
      watch.end()
      this.#needsReload = watch.needsReload
    }
  }

  async #applyWatch(watch: EtcdWatch, store: StoreId, last: number): Promise<void> {
    while (!watch.hasEnded) {
      const { changes, revision: at } = watch.take()
      const position = this.#replica.position?.revision ?? 0
      if (at > position) {
        this.#lastDelivered = changes.at(-1)?.change.revision ?? this.#lastDelivered
        await this.#replica.apply(changes, { store, revision: revision(at) })
        this.lastWatched = changes.at(-1)?.change.revision ?? this.lastWatched
        this.#signalAdvance()
      }
      // Fill the archive between changes, so that it and the state are at the same revision.
      else if (this.#replica.archiveNext !== undefined) await this.#fillArchive(store, position)
      else await watch.more()
      if (at >= last) this.#caughtUp.resolve()
    }
    if (watch.error !== undefined) throw watch.error
  }

  /**
   * Returns the ID of Cairn's data set in etcd, creating an empty data set if there is none. Also
   * returns etcd's current revision, which includes all acknowledged writes.
   */
  async #readOrCreateStore(): Promise<{ readonly store: StoreId; readonly revision: number }> {
    const response = await this.#client.call(RANGE, { from: STORE_KEY })
    const [entry] = response.entries
    const store = entry && storeId(entry.value)
    await this.#checkForDataLoss(store)
    if (store !== undefined) return { store, revision: response.revision }
    await createStore(this.#client)
    return this.#readOrCreateStore()
  }

  /**
   * Throws `conflict` if etcd has lost data that the replica still holds. `store` is the store now
   * in etcd.
   */
  async #checkForDataLoss(store: StoreId | undefined): Promise<void> {
    const { position } = this.#replica
    if (position === undefined) return
    if (store !== undefined && mayReplaceStore(store, position.store)) return
    const { entries } = await this.#replica.read(ALL)
    if (entries.length > 0) throw new CairnError('conflict', DATA_LOST)
  }

  /**
   * Returns the revision of Cairn's latest write. etcd's own revision may be later if other
   * applications share it.
   */
  async lastWrite(): Promise<number> {
    const { entries } = await this.#client.call(RANGE, ALL_WRITES)
    return entries.reduce((last, entry) => Math.max(last, entry.revision), 0)
  }

  /**
   * Reloads the replica from etcd as of revision `at`. Entries under `archive/` are copied later.
   */
  async #load(store: StoreId, at: number): Promise<void> {
    let isFirst = true
    for (const range of syncRanges('state')) {
      let remaining: KeyRange | undefined = range
      while (remaining !== undefined) {
        const page = await readPage(this.#client, store, remaining, at)
        await this.#replica.loadPage(page.entries, isFirst)
        isFirst = false
        remaining = page.next === undefined ? undefined : { ...remaining, from: page.next }
      }
    }
    this.#lastDelivered = at
    this.lastWatched = 0
    await this.#replica.finishLoad({ store, revision: revision(at) })
  }

  /**
   * Copies the next page of entries under `archive/` from etcd, as of the replica's revision `at`.
   */
  async #fillArchive(store: StoreId, at: number): Promise<void> {
    const from = this.#replica.archiveNext ?? ''
    const page = await readPage(this.#client, store, { ...ARCHIVE, from }, at)
    await this.#replica.fillArchive(from, page)
    this.#signalAdvance()
  }

  #signalAdvance(): void {
    this.#advanced.resolve()
    this.#advanced = Promise.withResolvers()
  }

  #onFailure({ code, message }: CairnError): void {
    const failure = code === 'conflict' ? 'data' : 'etcd'
    if (this.#loggedFailure === failure) return
    this.#loggedFailure = failure
    if (failure === 'data') this.#telemetry.event('error', 'cluster_data_lost', { message })
    else this.#telemetry.event('warn', 'etcd_lost', { message })
    if (this.#replica.position === undefined)
      this.#telemetry.event('warn', 'replica_missing', {
        message: 'this member answers nothing until it has copied the data from a quorum of etcd',
      })
  }

  #onConnected(): void {
    this.#isInSync = true
    this.#isReconnecting = false
    if (this.#loggedFailure === undefined) return
    this.#loggedFailure = undefined
    this.#telemetry.event('info', 'etcd_connected', { etcd: this.#client.url ?? '' })
  }
}

/** Creates an empty data set in etcd unless there is one. Returns the ID of the data set. */
export async function createStore(client: Etcd): Promise<StoreId> {
  const value = emptyStoreId(randomBytes(4).toString('hex'))
  const { results } = await client.call(TXN, {
    compare: [{ key: STORE_KEY, revision: 0 }],
    success: [{ put: STORE_KEY, value }],
    failure: [{ get: STORE_KEY }],
  })
  return storeId(results[0]?.[0]?.value ?? value)
}

async function sleepOnClock(clock: Pick<EngineClock, 'after'>, ms: number): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>()
  clock.after(millis(ms), resolve)
  await promise
}
