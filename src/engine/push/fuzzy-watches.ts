import { FUZZY_NAMES_MAX } from '../../core/nacos/grpc/fuzzy.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { ReadConfigs, ReadServices } from '../auth/actions.ts'
import {
  createDelivery,
  type Deliveries,
  type Delivery,
  type PushCallback,
} from '../push-delivery.ts'
import type { MaybePromise } from '../store/store-client.ts'
import type { BackgroundIterator } from './background-iterator.ts'

/** A pattern that selects services or configs by group and name. */
export interface NamePattern {
  /** The pattern's source text. Watches with the same text share one set of matching names. */
  readonly text: string
  matches(group: string, name: string): boolean
}

export interface WatchableName {
  readonly namespace: string
  readonly group: string
  readonly name: string
  /** The full name in the format that clients use. */
  readonly key: string
}

/**
 * An update pushed to a client that watches a name pattern (Nacos fuzzy watch). `changes` maps each
 * name to true if it was added or false if it was removed. An empty map signals the end of the
 * initial sync.
 */
export interface FuzzyWatchUpdate {
  readonly changes: ReadonlyMap<string, boolean>
  /**
   * True for the updates of the initial sync, until the client has acknowledged the empty update
   * that ends it.
   */
  readonly isFirst: boolean
}

export interface FuzzyWatchOptions {
  readonly pattern: NamePattern
  /** The matching names that the client already knows, in the format of `WatchableName.key`. */
  readonly received: ReadonlySet<string>
  /** Whether the client expects an empty update that marks the end of the initial sync. */
  readonly isInitializing: boolean
  readonly push: (update: FuzzyWatchUpdate, end: PushCallback) => void
}

/** The names of one kind, in the namespace of a grant. */
interface NameSource<W extends ReadServices | ReadConfigs> {
  list(grant: Grant<W>): Iterable<WatchableName>
  /** Returns an upper bound for the length of the list, without a scan. */
  count(grant: Grant<W>): number
}

/** A running fuzzy watch. Disposing it ends the watch. */
export interface FuzzyWatch extends Disposable {
  /** Whether more names match than the watch reports. A promise if only a scan can tell. */
  readonly isTruncated: MaybePromise<boolean>
}

/**
 * Maximum number of patterns across all clients, because each new name is matched against all of
 * them.
 */
const PATTERNS_MAX = 200
/**
 * Maximum number of new patterns that one client may add. Joining a pattern that another client
 * already watches does not count.
 */
const CLIENT_PATTERNS_MAX = 50
/** Maximum number of fuzzy watches. Each may hold 0.5 MB of unacknowledged changes. */
const WATCHES_MAX = 5_000

/** The sync state of one client's fuzzy watch. */
interface WatcherState {
  /**
   * The names that the client already knew when it subscribed. Cleared once the initial difference
   * to the current names has been computed.
   */
  received: ReadonlySet<string> | undefined
  readonly pending: Map<string, boolean>
  /** The changes of the last push, until the client acknowledges them. */
  unconfirmed: ReadonlyMap<string, boolean> | undefined
}

/** A background scan of all names for those that match a pattern. */
interface NameScan {
  readonly iterator: Iterator<unknown>
  /** Names added or removed since the scan began, for which the scan's results are stale. */
  readonly changed: Set<string>
  readonly done: PromiseWithResolvers<void>
}

interface WatchedPattern {
  /**
   * The client that first watched the pattern. The pattern counts toward that client's
   * `CLIENT_PATTERNS_MAX`.
   */
  readonly client: string
  readonly pattern: NamePattern
  readonly namespace: string
  readonly keys: Set<string>
  readonly watches: Map<Delivery, WatcherState>
  /** The running scan. New watches get no updates until it ends. */
  scan: NameScan | undefined
  /** True if a matching name has found no room in `keys`. */
  isTruncated: boolean
  /** True if the pattern is new, or if names that were left out may fit by now. */
  needsScan: boolean
}

/**
 * Implements Nacos' fuzzy watch, which notifies clients when names matching a pattern are added or
 * removed. Equal patterns share their state.
 */
export class FuzzyWatches<W extends ReadServices | ReadConfigs> {
  readonly #deliveries: Deliveries
  readonly #background: BackgroundIterator
  readonly #names: NameSource<W>
  readonly #byPattern = new Map<string, WatchedPattern>()
  #size = 0

  constructor(deliveries: Deliveries, background: BackgroundIterator, names: NameSource<W>) {
    this.#deliveries = deliveries
    this.#background = background
    this.#names = names
  }

  get isEmpty(): boolean {
    return this.#byPattern.size === 0
  }

  /** Records whether a name exists and notifies matching watches if that has changed. */
  update({ namespace, group, name, key }: WatchableName, exists: boolean): void {
    for (const watched of this.#byPattern.values()) {
      if (watched.namespace !== namespace) continue
      watched.scan?.changed.add(key)
      if (!watched.pattern.matches(group, name)) continue
      watched.needsScan ||= watched.isTruncated && !exists
      if (recordName(watched, key, exists)) this.#deliveries.offer(watched.watches)
    }
  }

  /** Starts a fuzzy watch. Throws `too_large` if there are too many patterns or watches. */
  watch(
    grant: Grant<W>,
    { pattern, received, isInitializing, push }: FuzzyWatchOptions,
  ): FuzzyWatch {
    if (this.#size >= WATCHES_MAX) {
      throw new CairnError(
        'too_large',
        `the limit of ${WATCHES_MAX} fuzzy watches has been reached`,
      )
    }
    const watched = this.#byPattern.get(pattern.text) ?? this.#add(grant, pattern)
    const pending = new Map<string, boolean>()
    const state: WatcherState = { received, pending, unconfirmed: undefined }
    let isFirst = isInitializing
    const watcher = createDelivery((end) => {
      if (state.received !== undefined || (pending.size === 0 && !isFirst)) return false
      if (!grant.allowsPush) return 'refused'
      const changes = new Map(pending)
      state.unconfirmed = changes
      push({ changes, isFirst }, (outcome) => {
        if (outcome === 'taken') {
          state.unconfirmed = undefined
          if (changes.size === 0) isFirst = false
          for (const [key, exists] of changes) {
            if (pending.get(key) === exists) pending.delete(key)
          }
        }
        end(outcome)
        const hasMore = pending.size > 0 || isFirst
        if (outcome === 'taken' && hasMore) this.#deliveries.offer(new Set([watcher]))
      })
      return true
    })
    watched.watches.set(watcher, state)
    this.#size++
    if (watched.needsScan) watched.scan ??= this.#startScan(watched, grant)
    const { scan } = watched
    if (scan === undefined) {
      compareNames(watched, state)
      this.#deliveries.offer(new Set([watcher]))
    }
    const isTruncated =
      scan !== undefined && this.#names.count(grant) > FUZZY_NAMES_MAX
        ? scan.done.promise.then(() => watched.isTruncated)
        : watched.isTruncated
    return { isTruncated, [Symbol.dispose]: () => this.#end(watched, watcher) }
  }

  #add(grant: Grant<W>, pattern: NamePattern): WatchedPattern {
    if (this.#byPattern.size >= PATTERNS_MAX) {
      throw new CairnError(
        'too_large',
        `the limit of ${PATTERNS_MAX} watched patterns has been reached`,
      )
    }
    const { client, action } = grant
    const { namespace } = action
    if (this.#countOf(client) >= CLIENT_PATTERNS_MAX) {
      const message = `this client has reached the limit of ${CLIENT_PATTERNS_MAX} watched patterns`
      throw new CairnError('too_large', message)
    }
    const watched: WatchedPattern = {
      client,
      pattern,
      namespace,
      keys: new Set(),
      watches: new Map(),
      scan: undefined,
      isTruncated: false,
      needsScan: true,
    }
    this.#byPattern.set(pattern.text, watched)
    return watched
  }

  #countOf(client: string): number {
    return [...this.#byPattern.values()].filter((watched) => watched.client === client).length
  }

  #startScan(watched: WatchedPattern, grant: Grant<W>): NameScan {
    watched.needsScan = false
    watched.isTruncated = false
    const changed = new Set<string>()
    const iterator = this.#scan(watched, this.#names.list(grant), changed)
    this.#background.add(iterator)
    return { iterator, changed, done: Promise.withResolvers() }
  }

  *#scan(
    watched: WatchedPattern,
    names: Iterable<WatchableName>,
    changed: Set<string>,
  ): Generator<void> {
    const { pattern, watches } = watched
    for (const { group, name, key } of names) {
      if (watched.isTruncated) break
      if (!changed.has(key) && pattern.matches(group, name)) recordName(watched, key, true)
      yield
    }
    watched.scan?.done.resolve()
    watched.scan = undefined
    for (const state of watches.values()) compareNames(watched, state)
    this.#deliveries.offer(watches)
  }

  #end({ pattern, watches, scan }: WatchedPattern, watcher: Delivery): void {
    this.#deliveries.end(watcher)
    if (!watches.delete(watcher)) return
    this.#size--
    if (watches.size > 0) return
    this.#byPattern.delete(pattern.text)
    if (scan !== undefined) this.#background.cancel(scan.iterator)
    scan?.done.resolve()
  }
}

/** Adds or removes a matching name, and queues that for the watchers. Returns true on a change. */
function recordName(watched: WatchedPattern, key: string, exists: boolean): boolean {
  const { keys, watches } = watched
  if (keys.has(key) === exists) return false
  if (exists && keys.size >= FUZZY_NAMES_MAX) {
    watched.isTruncated = true
    return false
  }
  if (exists) keys.add(key)
  else keys.delete(key)
  for (const { received, pending, unconfirmed } of watches.values()) {
    if (received !== undefined) continue
    // A name that comes and goes unsent leaves no trace, which bounds what a refused watch holds.
    const isUnsent = pending.has(key) && unconfirmed?.has(key) !== true
    if (isUnsent) pending.delete(key)
    else pending.set(key, exists)
  }
  return true
}

/** Queues the difference between the current names and those that a new watcher already has. */
function compareNames({ keys, isTruncated }: WatchedPattern, state: WatcherState): void {
  const { received, pending } = state
  if (received === undefined) return
  state.received = undefined
  for (const key of keys) if (!received.has(key)) pending.set(key, true)
  // A name that a truncated list lacks may well exist.
  if (isTruncated) return
  for (const key of received) if (!keys.has(key)) pending.set(key, false)
}
