import { CairnError } from '../../kernel/errors.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { ReadConfigs, ReadServices } from '../auth/actions.ts'
import {
  createDelivery,
  type Deliveries,
  type Delivery,
  type PushCallback,
} from '../push-delivery.ts'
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
/** Maximum number of names matched per pattern, as in Nacos. Further names are not reported. */
const NAMES_MAX = 500

/** The sync state of one client's fuzzy watch. */
interface WatcherState {
  /**
   * The names that the client already knew when it subscribed. Cleared once the initial difference
   * to the current names has been computed.
   */
  received: ReadonlySet<string>
  readonly pending: Map<string, boolean>
}

/** The initial background scan of all names for a new pattern. */
interface InitialScan {
  readonly iterator: Iterator<unknown>
  /** Names added or removed since the scan began, for which the scan's results are stale. */
  readonly changed: Set<string>
}

const NONE: ReadonlySet<string> = new Set()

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
  /** The initial scan, while it is running. Clients get no updates until it ends. */
  scan: InitialScan | undefined
}

/**
 * Implements Nacos' fuzzy watch, which notifies clients when names matching a pattern are added or
 * removed. Equal patterns share their state.
 */
export class FuzzyWatches<W extends ReadServices | ReadConfigs> {
  readonly #deliveries: Deliveries
  readonly #background: BackgroundIterator
  /** Lists all names in the grant's namespace. */
  readonly #list: (grant: Grant<W>) => Iterable<WatchableName>
  readonly #byPattern = new Map<string, WatchedPattern>()
  #size = 0

  constructor(
    deliveries: Deliveries,
    background: BackgroundIterator,
    list: (grant: Grant<W>) => Iterable<WatchableName>,
  ) {
    this.#deliveries = deliveries
    this.#background = background
    this.#list = list
  }

  get isEmpty(): boolean {
    return this.#byPattern.size === 0
  }

  /** Records whether a name exists and notifies matching watches if that has changed. */
  update({ namespace, group, name, key }: WatchableName, exists: boolean): void {
    for (const watched of this.#byPattern.values()) {
      if (watched.namespace !== namespace) continue
      const { pattern, keys, watches, scan } = watched
      scan?.changed.add(key)
      if (keys.has(key) === exists) continue
      if (!pattern.matches(group, name) || (exists && keys.size >= NAMES_MAX)) continue
      if (exists) keys.add(key)
      else keys.delete(key)
      if (scan !== undefined) continue
      for (const { pending } of watches.values()) pending.set(key, exists)
      this.#deliveries.offer(watches)
    }
  }

  /** Starts a fuzzy watch. Throws `too_large` if there are too many patterns or watches. */
  watch(
    grant: Grant<W>,
    { pattern, received, isInitializing, push }: FuzzyWatchOptions,
  ): Disposable {
    if (this.#size >= WATCHES_MAX) {
      throw new CairnError(
        'too_large',
        `the limit of ${WATCHES_MAX} fuzzy watches has been reached`,
      )
    }
    const watched = this.#byPattern.get(pattern.text) ?? this.#add(grant, pattern)
    const pending = new Map<string, boolean>()
    let isFirst = isInitializing
    const watcher = createDelivery((end) => {
      if (pending.size === 0 && !isFirst) return false
      // End the watch once permission is revoked, so updates do not pile up. The client can retry.
      if (!grant.allowsPush) {
        this.#end(watched, watcher)
        return false
      }
      const changes = new Map(pending)
      push({ changes, isFirst }, (outcome) => {
        if (outcome === 'taken') {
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
    const state = { received, pending }
    watched.watches.set(watcher, state)
    this.#size++
    if (watched.scan === undefined) this.#sendInitial(watched, [[watcher, state]])
    return { [Symbol.dispose]: () => this.#end(watched, watcher) }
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
    }
    const changed = new Set<string>()
    watched.scan = { iterator: this.#scan(watched, this.#list(grant), changed), changed }
    this.#background.add(watched.scan.iterator)
    this.#byPattern.set(pattern.text, watched)
    return watched
  }

  #countOf(client: string): number {
    return [...this.#byPattern.values()].filter((watched) => watched.client === client).length
  }

  *#scan(
    watched: WatchedPattern,
    names: Iterable<WatchableName>,
    changed: Set<string>,
  ): Generator<void> {
    const { pattern, keys, watches } = watched
    for (const { group, name, key } of names) {
      if (keys.size >= NAMES_MAX) break
      if (!changed.has(key) && pattern.matches(group, name)) keys.add(key)
      yield
    }
    watched.scan = undefined
    this.#sendInitial(watched, watches)
  }

  /** Sends each watcher the difference between the current names and those that it already has. */
  #sendInitial(
    { keys }: WatchedPattern,
    watches: Iterable<readonly [Delivery, WatcherState]>,
  ): void {
    const watchers = new Set<Delivery>()
    for (const [watcher, state] of watches) {
      const { received, pending } = state
      state.received = NONE
      for (const key of keys) if (!received.has(key)) pending.set(key, true)
      for (const key of received) if (!keys.has(key)) pending.set(key, false)
      watchers.add(watcher)
    }
    this.#deliveries.offer(watchers)
  }

  #end({ pattern, watches, scan }: WatchedPattern, watcher: Delivery): void {
    watcher.state = 'over'
    if (!watches.delete(watcher)) return
    this.#size--
    if (watches.size > 0) return
    this.#byPattern.delete(pattern.text)
    if (scan !== undefined) this.#background.cancel(scan.iterator)
  }
}
