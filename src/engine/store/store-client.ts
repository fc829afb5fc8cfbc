/**
 * The path of a durable write: `write` lets its caller decide on the local state, and commits the
 * result on the condition that those keys are unchanged. In a cluster, etcd replicates the commit
 * through Raft. `#onEvent` then applies it on every member, including this one.
 */
import { ANONYMOUS, type AccountName } from '../../core/auth/ids.ts'
import { CairnError } from '../../kernel/errors.ts'
import { millis } from '../../kernel/brand.ts'
import type { Rng } from '../../kernel/rng.ts'
import { guardWrite, deletionMarkers } from '../../core/store/write-guard.ts'
import { ABSENT, newWriteId, revision as toRevision, type Revision } from '../../core/store/ids.ts'
import type { StoreEntry, StoreEvent, StorePage } from '../../core/store/events.ts'
import {
  isArchived,
  singleKeyRange,
  keysUnder,
  changesLength,
  type EntryChange,
  type WritePrecondition,
  type KeyRange,
  type StoreWrite,
} from '../../core/store/write.ts'
import { stalledRequestError, expiredRequestError } from '../time/stall-detector.ts'
import type { EngineClock, DurableStore, Telemetry } from '../ports.ts'
import { GroupCommit, type CommitOutcome, type Writer } from './group-commit.ts'
import { ReadBarrier } from './read-barrier.ts'
import { UnreadableEntries } from './unreadable-entries.ts'
import { WriteQueues } from './write-queues.ts'
import { REQUEST_WAIT_MAX_MS } from '../../core/cluster/timing.ts'
import { WriteCondition } from './write-condition.ts'

/**
 * The store entries that an operation has decided to write, and the result to return once they are
 * written.
 */
export interface Decision<Outcome> {
  readonly changes: readonly EntryChange[]
  readonly outcome: Outcome
  /**
   * The key that a deletion has found absent, if there are no changes. A cluster records that
   * deletion too, so that a creation which another member has already sent to etcd either fails or
   * is deleted.
   */
  readonly absentKey?: string | undefined
  /**
   * Set if every write under this key prefix also changes the key of the first change, which is
   * never deleted. That key then guards the others, which need no preconditions or markers.
   */
  readonly guardedPrefix?: string | undefined
}

/** The request on whose behalf a write is made. */
export interface WriteContext {
  /** True if the write must not proceed, because its client may have given up. */
  readonly isStale: boolean
  /**
   * The client's address. Empty for writes that the server initiates itself, which never time out.
   */
  readonly address?: string
  /** The client's account. */
  readonly account?: AccountName
  /** Set if the write rests on a judgement of other entries than those that it changes. */
  readonly condition?: WriteCondition | undefined
}

/**
 * Returns a write's account, or the address of an anonymous client. Undefined for internal or
 * unknown writers.
 */
export function authorOf(context: WriteContext | undefined): string | undefined {
  const { account = ANONYMOUS, address } = context ?? {}
  return account === ANONYMOUS ? address || undefined : account
}

export const INTERNAL_WRITE: WriteContext = { isStale: false, address: '' }

/** A result that is available immediately, or once the write is durable. */
export type MaybePromise<Outcome> = Outcome | Promise<Outcome>

/**
 * The write function that `StoreClient.afterSync` passes to its callback. It works like
 * `StoreClient.write`, but does not wait again for this server to catch up with the store.
 */
export type Write = <Outcome>(decide: () => Decision<Outcome>) => MaybePromise<Outcome>

/** Receives the committed entries under a key prefix, in store order. */
export interface EntryConsumer<Read> {
  readonly prefix: string
  /**
   * Decodes an entry, which is skipped if this throws. `isLive` is true for a new write by any
   * member, and false during a full sync.
   */
  read(change: EntryChange, isLive: boolean): Read
  apply(changes: readonly Read[]): void
}

/**
 * Lets cluster members fence off an unreachable member, so that its delayed writes fail. Each write
 * requires the writer's own fencing key to be unchanged, and may update the keys of unreachable
 * members.
 */
export interface WriteFencing {
  /** The store key that other members update to invalidate this member's pending writes. */
  readonly ownKey: string
  /** Returns the fencing entries to add to the next write. */
  next(): readonly EntryChange[]
}

type Apply = (changes: readonly EntryChange[], isLive: boolean) => void

/** How long a write with an unknown outcome is retried before the client gets `timeout`. */
const WRITE_TIMEOUT_MS = millis(5_000)
const RETRY_DELAY_MS = millis(100)
/** Maximum attempts of a conflicting write before the client gets `conflict`. */
const ATTEMPTS_MAX = 20

/**
 * Withdraws a write. Its own preconditions are not enough: a later request that found nothing to
 * change, because it asked for the value from before the write, leaves them true.
 */
const NEVER_MET: WritePrecondition = { key: 'withdrawn', revision: toRevision(1) }

/** Other writers have won every attempt of a write, which may succeed later. */
export class ContentionError extends CairnError {
  constructor() {
    super('conflict', 'the write conflicts with concurrent changes: try again', {
      reason: 'contention',
    })
  }
}

interface Waiter {
  readonly isDone: () => boolean
  readonly resolve: (isDone: boolean) => void
  readonly timer: Disposable
}

export interface StoreClientDeps {
  readonly store: DurableStore
  readonly clock: Pick<EngineClock, 'now' | 'after'>
  readonly rng: Rng
  readonly telemetry: Pick<Telemetry, 'event'>
}

/**
 * This member's client of the durable store. State changes only through the store's change stream,
 * so all members apply the same changes. A write resolves after it has been applied locally.
 */
export class StoreClient implements Disposable {
  readonly #deps: StoreClientDeps
  readonly #consumers: Apply[] = []
  readonly #reloadListeners: (() => void)[] = []
  #isLoaded = false
  readonly #unreadable: UnreadableEntries
  /** The revision of every locally applied entry. */
  readonly #revisions = new Map<string, Revision>()
  /**
   * During a full reload from the store, the keys held locally that the store has not sent again
   * yet. Keys that remain at the end are treated as deleted.
   */
  #unseen: Set<string> | undefined
  #applied: Revision = ABSENT
  readonly #queues = new WriteQueues()
  /**
   * The requesting client of each write in progress, by store key. Keys under `archive/` are not
   * tracked.
   */
  readonly #contexts = new Map<string, WriteContext>()
  /** The arrival times of a standalone server's unfinished client requests, oldest first. */
  readonly #requests = new Map<WriteContext, number>()
  readonly #waiting = new Set<Waiter>()
  #watch: Disposable | undefined
  #fencing: WriteFencing | undefined
  /**
   * Waits until this server has applied all writes acknowledged in the cluster. Undefined on a
   * standalone server, which never lags behind.
   */
  readonly #barrier: ReadBarrier | undefined
  /** Undefined on a standalone server, whose store groups writes itself. */
  readonly #groups: GroupCommit | undefined

  constructor(deps: StoreClientDeps) {
    this.#deps = deps
    this.#unreadable = new UnreadableEntries(deps.telemetry)
    const latestRevision = deps.store.latestRevision?.bind(deps.store)
    // While the copy is being reloaded, it is incomplete at any revision.
    const waitUntilApplied = (revision: Revision): Promise<boolean> =>
      this.#until(() => this.#unseen === undefined && this.#applied >= revision)
    this.#barrier = latestRevision && new ReadBarrier({ latestRevision, waitUntilApplied })
    const commit = this.#commit.bind(this)
    this.#groups = deps.store.isShared === true ? new GroupCommit({ ...deps, commit }) : undefined
  }

  /** Number of entries that were skipped because they could not be decoded. */
  get unreadable(): number {
    return this.#unreadable.size
  }

  /** The revision of the store that this member has applied. */
  get appliedRevision(): Revision {
    return this.#applied
  }

  /** True during a full sync, in which the consumers may hold parts of two states. */
  get isReloading(): boolean {
    return this.#unseen !== undefined
  }

  /** Number of store entries, excluding those under `archive/`. */
  get size(): number {
    return this.#revisions.size
  }

  /** Returns true if the entry exists, even if it could not be decoded. */
  has(key: string): boolean {
    return this.#revisions.has(key)
  }

  /**
   * Returns the request on whose behalf this member is currently writing `key`. Returns undefined
   * if no write to `key` is in progress.
   */
  contextFor(key: string): WriteContext | undefined {
    return this.#contexts.get(key)
  }

  /**
   * Returns the condition that no other member has written `key` from now on. Returns undefined on
   * a standalone server, which has no other members.
   */
  createCondition(key: string): WriteCondition | undefined {
    if (this.#groups === undefined) return undefined
    return new WriteCondition(key, {
      ...this.#deps,
      commit: (write, writer) => this.#commit(write, writer),
      revisionOf: (other) => this.#revisionOf(other),
      until: (isDone) => this.#until(isDone),
    })
  }

  /** Registers a consumer of entries. Call it before `start`. */
  addConsumer<Read>(consumer: EntryConsumer<Read>): void {
    this.#consumers.push((changes, isLive) => {
      const own = changes.filter(({ key }) => key.startsWith(consumer.prefix))
      if (own.length === 0) return
      const read = this.decodeEntries(own, (change) => consumer.read(change, isLive))
      if (read.length > 0) consumer.apply(read)
    })
  }

  /**
   * Calls `listener` after each full sync except the first. A restore causes such a sync. Consumers
   * learn nothing about entries under `archive/` from it, so state derived from those is outdated.
   */
  onReload(listener: () => void): void {
    this.#reloadListeners.push(listener)
  }

  /** Enables write fencing in a cluster. Call it before `start`. */
  setFencing<Read>(fencing: WriteFencing & EntryConsumer<Read>): void {
    this.#fencing = fencing
    this.addConsumer(fencing)
  }

  /** Decodes entries with `read`, skipping those for which it throws. */
  decodeEntries<Entry extends EntryChange, Read>(
    entries: readonly Entry[],
    read: (entry: Entry) => Read,
  ): readonly Read[] {
    return this.#unreadable.decodeAll(entries, read)
  }

  /** Counts an entry of which a consumer can read only a part, until the entry changes. */
  reportUnreadable(key: string, error: CairnError): void {
    this.#unreadable.add(key, error)
  }

  /** Starts watching the store. Resolves when all existing entries have been applied. */
  async start(): Promise<void> {
    await new Promise<void>((resolve) => {
      const onEvent = (event: StoreEvent): void => {
        this.#onEvent(event)
        this.#wake()
        if (event.kind === 'caught_up') resolve()
      }
      this.#watch = this.#deps.store.watch(undefined, onEvent, 'state')
    })
  }

  /**
   * Writes the entries that `decide` returns. If another writer changes them first, calls `decide`
   * again. A standalone server returns immediately if there is nothing to write. The errors
   * `unavailable`, `overloaded` and `late` mean that nothing was written; `timeout` means that the
   * outcome is unknown.
   */
  write<Outcome>(context: WriteContext, decide: () => Decision<Outcome>): MaybePromise<Outcome> {
    return this.afterSync(context, (write) => write(decide))
  }

  /**
   * Waits until this server has applied every write acknowledged so far, then calls `run`. A
   * standalone server waits only for overdue requests. Any state that decides the response, such as
   * whether a record already exists, must be read inside `run`, because a write detects conflicts
   * only on the keys that it changes.
   */
  afterSync<Result>(
    context: WriteContext,
    run: (write: Write) => MaybePromise<Result>,
  ): MaybePromise<Result> {
    const { clock, store } = this.#deps
    const mayGiveUp = store.isShared === true && context.address !== ''
    const until = mayGiveUp ? clock.now() + REQUEST_WAIT_MAX_MS : Infinity
    // A decision made before a stall may conflict with other members' writes. So may one that
    // waited for the store while its client gave up and wrote elsewhere.
    const inTime = <Value>(action: () => Value): Value => {
      if (context.isStale) throw stalledRequestError()
      if (clock.now() > until) throw expiredRequestError()
      return action()
    }
    const write: Write = (decide) =>
      this.#decide(context, until, () => {
        const decision = inTime(decide)
        const { absentKey: key } = decision
        return mayGiveUp && key !== undefined
          ? { ...decision, changes: deletionMarkers([{ key }]) }
          : decision
      })
    if (this.#barrier === undefined) return this.#afterOverdue(context, () => run(write))
    return this.#barrier.wait().then(() => inTime(() => run(write)))
  }

  /**
   * Calls `run` once the requests whose clients may have given up have ended. Otherwise a deletion
   * could find nothing to delete, and be undone by a creation that still waits for a slow disk.
   */
  #afterOverdue<Result>(
    context: WriteContext,
    run: () => MaybePromise<Result>,
  ): MaybePromise<Result> {
    if (context.address === '' || this.#requests.has(context)) return run()
    const now = this.#deps.clock.now()
    const isClear = (): boolean =>
      now - (this.#requests.values().next().value ?? now) <= REQUEST_WAIT_MAX_MS
    const end = (): void => {
      this.#requests.delete(context)
      this.#wake()
    }
    const runIf = (isInTime: boolean): MaybePromise<Result> => {
      if (!isInTime) throw expiredRequestError()
      return run()
    }
    const result = isClear() ? run() : this.#until(isClear).then(runIf)
    if (result instanceof Promise) {
      this.#requests.set(context, now)
      void result.then(end, end)
    }
    return result
  }

  #decide<Outcome>(
    context: WriteContext,
    until: number,
    decideNow: () => Decision<Outcome>,
  ): MaybePromise<Outcome> {
    const first = decideNow()
    const [change] = first.changes
    if (change === undefined) return first.outcome
    return this.#queues.run(change.key, changesLength(first.changes), (hasWaited) =>
      this.#write(hasWaited ? decideNow() : first, decideNow, context, until),
    )
  }

  /**
   * Reads an entry under `archive/` from the store, since such entries are not kept in memory.
   * Returns undefined if it does not exist.
   */
  async find(key: string): Promise<string | undefined> {
    const { entries } = await this.#deps.store.read(singleKeyRange(key))
    return entries[0]?.value
  }

  /** Reads all archive entries under a prefix, in key order. */
  async list(prefix: string): Promise<readonly StoreEntry[]> {
    const all: StoreEntry[] = []
    for await (const entries of this.pages(keysUnder(prefix))) all.push(...entries)
    return all
  }

  /** Yields the entries of a key range, one store page at a time. */
  async *pages(all: KeyRange): AsyncGenerator<readonly StoreEntry[], void> {
    let range: KeyRange | undefined = all
    while (range !== undefined) {
      const { entries, next }: StorePage = await this.#deps.store.read(range)
      yield entries
      range = next === undefined ? undefined : { ...range, from: next }
    }
  }

  [Symbol.dispose](): void {
    this.#watch?.[Symbol.dispose]()
  }

  async #write<Outcome>(
    first: Decision<Outcome>,
    decide: () => Decision<Outcome>,
    context: WriteContext,
    until: number,
  ): Promise<Outcome> {
    const writer = {
      until,
      get isStale(): boolean {
        return context.isStale
      },
    }
    const keys = first.changes.map(({ key }) => key).filter((key) => !isArchived(key))
    for (const key of keys) this.#contexts.set(key, context)
    let decision = first
    try {
      for (let tries = 1; decision.changes.length > 0; tries++) {
        // During a reload, the first key can be newer than the entries that it guards.
        if (decision.guardedPrefix !== undefined && this.isReloading) {
          if (!(await this.#until(() => !this.isReloading))) throw expiredRequestError()
          decision = decide()
          continue
        }
        const write = this.#writeOf(decision)
        const groups = context.condition ?? this.#groups
        const written = await (groups?.commit(write, writer) ?? this.#commit(write, writer))
        if (written !== 'conflict') {
          if (await this.#until(() => this.#applied >= written.revision)) return decision.outcome
          const message = 'the change was stored, but this member has not applied it yet'
          throw new CairnError('timeout', message, { reason: 'not_applied' })
        }
        if (tries >= ATTEMPTS_MAX) throw new ContentionError()
        if (context.isStale) throw stalledRequestError()
        if (this.#deps.clock.now() > until) throw expiredRequestError()
        // Wait for the conflicting change to arrive.
        await this.#until(() => !write.expect.every((precondition) => this.#holds(precondition)))
        if (context.address !== '' && this.#isFenced(write)) throw stalledRequestError()
        decision = decide()
      }
      return decision.outcome
    } finally {
      for (const key of keys) this.#contexts.delete(key)
    }
  }

  #writeOf({ changes, absentKey, guardedPrefix: prefix }: Decision<unknown>): StoreWrite {
    const exposed =
      prefix === undefined ? changes : changes.filter(({ key }, i) => !i || !key.startsWith(prefix))
    const guarded = guardWrite(exposed, (key) => this.#revisions.has(key))
    const keys = [...guarded.keys, absentKey, this.#fencing?.ownKey].filter(
      (key) => key !== undefined,
    )
    const expect = keys.map((key) => ({ key, revision: this.#revisionOf(key) }))
    const all = [...changes, ...guarded.markers, ...(this.#fencing?.next() ?? [])]
    return { id: newWriteId(this.#deps.rng), expect, changes: all }
  }

  /**
   * Returns true if another member has invalidated the write by updating this member's fencing key.
   * See `WriteFencing`.
   */
  #isFenced({ expect }: StoreWrite): boolean {
    return expect.some(
      (precondition) => precondition.key === this.#fencing?.ownKey && !this.#holds(precondition),
    )
  }

  #holds({ key, revision }: WritePrecondition): boolean {
    return this.#revisionOf(key) === revision
  }

  #revisionOf(key: string): Revision {
    return isArchived(key) ? ABSENT : (this.#revisions.get(key) ?? ABSENT)
  }

  /**
   * Commits a write, retrying after a timeout. An attempt that timed out may still have succeeded,
   * so later errors are retried too, until the store reports success or a conflict or time runs
   * out. A stale or overdue write is withdrawn, which ends as a conflict unless it has been stored.
   */
  async #commit(write: StoreWrite, writer: Writer): Promise<CommitOutcome> {
    const { store, clock } = this.#deps
    const until = clock.now() + WRITE_TIMEOUT_MS
    let timeout: CairnError | undefined
    for (;;) {
      try {
        if (clock.now() <= writer.until && !writer.isStale) return await store.commit(write)
        if (timeout === undefined) return 'conflict'
        return await store.commit({ ...write, expect: [NEVER_MET] })
      } catch (error) {
        if (!(error instanceof CairnError)) throw error
        if (error.code === 'timeout') timeout = error
        if (timeout === undefined) throw error
        if (clock.now() >= until) throw timeout
        await new Promise<void>((resolve) => clock.after(RETRY_DELAY_MS, resolve))
      }
    }
  }

  #onEvent(event: StoreEvent): void {
    switch (event.kind) {
      case 'start_over':
        this.#unseen = new Set(this.#revisions.keys())
        this.#unreadable.clearArchived()
        // A restored store may be at a lower revision.
        this.#applied = ABSENT
        return
      case 'page':
        for (const { key, revision } of event.entries) this.#recordRevision(key, revision)
        this.#apply(event.entries, false)
        return
      case 'change':
        for (const { key, value } of event.changes) {
          this.#recordRevision(key, value === undefined ? undefined : event.revision)
        }
        this.#apply(event.changes, true)
        this.#applied = event.revision
        return
      case 'caught_up':
        this.#finishSync(event.position.revision)
        return
      case 'damaged':
        throw new CairnError('internal', event.message)
    }
  }

  #recordRevision(key: string, revision: Revision | undefined): void {
    this.#unreadable.clear(key)
    if (isArchived(key)) return
    this.#unseen?.delete(key)
    if (revision === undefined) this.#revisions.delete(key)
    else this.#revisions.set(key, revision)
  }

  #finishSync(revision: Revision): void {
    const isReload = this.#isLoaded && this.#unseen !== undefined
    this.#dropUnseen()
    this.#applied = revision
    this.#isLoaded = true
    if (isReload) for (const listener of this.#reloadListeners) listener()
  }

  #dropUnseen(): void {
    const gone = [...(this.#unseen ?? [])].map((key) => ({ key, value: undefined }))
    this.#unseen = undefined
    for (const { key } of gone) this.#recordRevision(key, undefined)
    this.#apply(gone, false)
  }

  #apply(changes: readonly EntryChange[], isLive: boolean): void {
    for (const apply of this.#consumers) apply(changes, isLive)
  }

  /** Waits until the condition holds. Resolves to false on timeout. */
  #until(isDone: () => boolean): Promise<boolean> {
    if (isDone()) return Promise.resolve(true)
    return new Promise((resolve) => {
      const timer = this.#deps.clock.after(WRITE_TIMEOUT_MS, () => {
        this.#waiting.delete(waiting)
        resolve(false)
      })
      const waiting: Waiter = { isDone, resolve, timer }
      this.#waiting.add(waiting)
    })
  }

  #wake(): void {
    for (const waiting of this.#waiting) {
      if (!waiting.isDone()) continue
      this.#waiting.delete(waiting)
      waiting.timer[Symbol.dispose]()
      waiting.resolve(true)
    }
  }
}
