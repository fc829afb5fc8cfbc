import { configPath } from '../../core/config/keys.ts'
import {
  ANY_MD5,
  channelFor,
  FORMAL,
  md5For,
  type ReleaseChannel,
  type Config,
  type ConfigRef,
  type ConfigReader,
} from '../../core/config/state.ts'
import type { NamespaceId } from '../../core/registry/ids.ts'
import { CairnError } from '../../kernel/errors.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type { Grant } from '../auth/authorizer.ts'
import { mayReadConfig, mayStillReadConfig } from '../auth/config-access.ts'
import type { AdminAction, ListenConfigs, ReadConfig, BrowseConfigs } from '../auth/actions.ts'
import { createDelivery, type Deliveries, type PushCallback } from '../push-delivery.ts'
import type { EngineClock } from '../ports.ts'
import {
  estimatePollBytes,
  CallbackListener,
  ConnectedListener,
  type ConfigListener,
  type ListenerOwner,
  type LongPoll,
  type WatchedConfig,
} from './listener.ts'
import { OutdatedPolls, type PollReport } from './outdated-polls.ts'

/** A client and the config versions that it holds. */
export interface ConfigWatchList<W extends WatchedConfig> {
  readonly reader: ConfigReader
  readonly watched: readonly W[]
}

/** A listening client and the version of the config that it holds. */
interface ListenerInfo {
  readonly address: string
  /**
   * The client application's name. Undefined if the listen request did not carry it; the client's
   * connection may then supply it.
   */
  readonly program: string | undefined
  readonly md5: string
  /** The client's tag, or '' if it has none. */
  readonly tag: string
  /** The release that the client would be served now. */
  readonly channel: ReleaseChannel
  /** Whether the client holds the content that it would be served now. */
  readonly isCurrent: boolean
  /** Wall-clock time of the client's last listen request, in seconds. */
  readonly requestedAt: number
  /** True for an HTTP client that has no pending poll, because its last one was outdated. */
  readonly isBetweenPolls?: true
}

/** The number of listeners that a scan examines between two pauses. */
const SCAN_SLICE = 10_000

/** A config that a client listens to, and the version that the client holds. */
export interface ListenedConfig
  extends Omit<ConfigRef, 'namespace'>, Pick<ListenerInfo, 'md5' | 'isCurrent' | 'requestedAt'> {}

/**
 * Long-poll memory counts as nearly full above this fraction of its limit. Listen requests larger
 * than `SHORT_LIST_BYTES` are then rejected.
 */
const NEARLY_FULL = 15 / 16
/**
 * Maximum size of a long poll's encoded config list that is still accepted when long-poll memory is
 * nearly full.
 */
const SHORT_LIST_BYTES = 16 * 1_024

/** Granularity of long-poll deadlines, so that one timer serves all polls. */
const TICK_MS = 100

export interface ConfigListenersDeps {
  readonly clock: Pick<EngineClock, 'now' | 'wall' | 'after'>
  readonly deliveries: Deliveries
  /** Memory limit for all pending long polls. */
  readonly bytesMax: number
  readonly find: (ref: ConfigRef) => Config | undefined
}

/**
 * Notifies clients of config changes. Listeners are indexed by config, so a change visits only its
 * own listeners. A connected client is notified of every change and then fetches the content; a
 * long poll ends at the first change.
 */
export class ConfigListeners {
  readonly #deps: ConfigListenersDeps
  readonly #byConfig = new Map<string, Set<ConfigListener>>()
  readonly #byDeadline = new Map<number, Set<LongPoll>>()
  readonly #outdatedPolls: OutdatedPolls
  #timer: Disposable | undefined
  #watches = 0
  #waiting = 0
  #bytes = 0

  constructor(deps: ConfigListenersDeps) {
    this.#deps = deps
    this.#outdatedPolls = new OutdatedPolls(deps.clock)
  }

  /** The number of config subscriptions held by connected clients. */
  get size(): number {
    return this.#watches
  }

  /** The number of pending long polls. */
  get waiting(): number {
    return this.#waiting
  }

  /** Estimated memory used by all pending long polls. */
  get bytes(): number {
    return this.#bytes
  }

  /** Returns the number of clients listening to a config on this member. */
  countOf(_grant: Grant<BrowseConfigs>, ref: ConfigRef): number {
    return this.#byConfig.get(configPath(ref))?.size ?? 0
  }

  /** Returns the MD5 held by each client listening to the config, keyed by client address. */
  md5ByAddress({ action }: Grant<ReadConfig>): ReadonlyMap<string, string> {
    const listeners = this.#byConfig.get(configPath(action.config)) ?? []
    return new Map(Array.from(listeners, ({ reader, md5 }) => [reader.address, md5]))
  }

  /**
   * Yields the clients listening to the config at `path`. The caller is responsible for
   * authorization.
   */
  *listenersAt(path: string): Iterable<ListenerInfo> {
    for (const listener of this.#byConfig.get(path) ?? []) yield this.#describe(listener)
    for (const report of this.#outdatedPolls.list(path)) {
      const listener = this.#describe(report)
      if (!listener.isCurrent) yield { ...listener, isBetweenPolls: true }
    }
  }

  #describe({ reader, watched, md5, requestedAt }: PollReport): ListenerInfo {
    const { address, program, tag } = reader
    const config = this.#deps.find(watched.ref)
    const channel = config === undefined ? FORMAL : channelFor(config, reader)
    const isCurrent = md5For(config, reader) === md5
    return { address, program, md5, tag, channel, isCurrent, requestedAt }
  }

  /**
   * Yields the configs of a namespace that clients at an address listen to. Also yields undefined
   * at intervals, so that the caller can pause. The caller is responsible for authorization.
   */
  *listenedFrom(namespace: NamespaceId, address: string): Iterable<ListenedConfig | undefined> {
    let examined = 0
    for (const listeners of this.#byConfig.values()) {
      for (const { reader, watched, md5, requestedAt } of listeners) {
        if (++examined % SCAN_SLICE === 0) yield undefined
        const { ref } = watched
        // All listeners in a set have the same config.
        if (ref.namespace !== namespace) break
        if (reader.address !== address) continue
        const isCurrent = !this.#isOutdated(reader, { ref, md5 })
        yield { group: ref.group, dataId: ref.dataId, md5, isCurrent, requestedAt }
      }
    }
  }

  /** Returns the configs that clients at an address listen to. */
  watchedBy(_grant: Grant<AdminAction>, address: string): readonly WatchedConfig[] {
    const all = this.#byConfig.values().flatMap((listeners) => listeners)
    const matching = all.filter(({ reader }) => reader.address === address)
    return matching.map(({ watched, md5 }) => ({ ref: watched.ref, md5 })).toArray()
  }

  /**
   * Subscribes a connected client. Calls `notify` after each change of the client's release, and
   * again while the client does not fetch that release. `previous` is the result of the
   * connection's last `watch` of this config, which the caller is about to dispose of.
   */
  watch(
    grant: Grant<ListenConfigs>,
    reader: ConfigReader,
    watched: WatchedConfig,
    notify: (end: PushCallback) => void,
    previous?: Disposable,
  ): Disposable {
    const listener = new ConnectedListener(reader, watched, this.#nowSeconds(), (_, end) => {
      if (listener.isUntouched && !this.#isOutdated(reader, watched)) return false
      if (!mayStillReadConfig(grant, watched.ref)) return 'refused'
      listener.isUntouched = false
      listener.isNoticeUnanswered = true
      notify(end)
      return true
    })
    listener.isUntouched = !this.#isOutdated(reader, watched)
    listener.owner = this.#owner
    // Clients listen again after each notice. One that never fetches must still use up its tries.
    if (previous instanceof ConnectedListener) listener.lostInRow = previous.lostInRow
    this.#addListener(listener)
    this.#watches++
    // `changed` conceals such a config from the response, so its notice must become pending.
    if (!listener.isUntouched && !mayReadConfig(grant, watched.ref))
      this.#deps.deliveries.offer(new Set([listener]))
    else this.#deps.deliveries.review(listener)
    return listener
  }

  readonly #owner: ListenerOwner = {
    isOutdated: ({ reader, watched, md5 }) => this.#isOutdated(reader, { ref: watched.ref, md5 }),
    countListeners: (ref) => this.#byConfig.get(configPath(ref))?.size ?? 0,
    remove: (listener) => {
      if (this.#removeListener(listener)) this.#watches--
    },
  }

  /** Records that the connection of a result of `watch`, if any, was served this content. */
  recordFetch(listener: Disposable | undefined, { tag }: ConfigReader, md5: string): void {
    // A query for another tag says nothing about the release that the client listens to.
    if (!(listener instanceof ConnectedListener) || tag !== listener.reader.tag) return
    listener.isUntouched &&= md5 === listener.md5
    listener.md5 = md5
    listener.isNoticeUnanswered = false
    this.#deps.deliveries.review(listener)
  }

  /** Returns the readable configs for which the client holds an outdated version. */
  changed<W extends WatchedConfig>(
    grant: Grant<ListenConfigs>,
    { reader, watched }: ConfigWatchList<W>,
  ): readonly W[] {
    return watched.filter(
      (entry) => this.#hasNews(reader, entry) && mayReadConfig(grant, entry.ref),
    )
  }

  /** Records an HTTP poll, with the configs that the `changed` method has returned for it. */
  recordPoll<W extends WatchedConfig>(
    { reader, watched }: ConfigWatchList<W>,
    changed: readonly W[],
  ): void {
    // Nobody waits for the delivery of a config that does not exist.
    const existing = changed.filter(({ ref }) => this.#deps.find(ref) !== undefined)
    this.#outdatedPolls.add(reader, existing, this.#nowSeconds())
    const outdated = new Set(changed)
    for (const entry of watched) {
      if (!outdated.has(entry)) this.#outdatedPolls.settle(reader, entry)
    }
  }

  /** Records that an HTTP client was served a config, for which a poll may have sent it. */
  recordHttpFetch(reader: ConfigReader, ref: ConfigRef): void {
    this.#outdatedPolls.recordFetch(reader, ref)
  }

  /**
   * Starts a long poll. Calls `respond` once, with the first readable config that changes or with
   * undefined after `holdMs`. Configs that are already outdated are not reported, so call the
   * `changed` method first, in the same tick. Throws `overloaded` at the memory limit.
   */
  wait<W extends WatchedConfig>(
    grant: Grant<ListenConfigs>,
    { reader, watched }: ConfigWatchList<W>,
    holdMs: Millis,
    respond: (changed: W | undefined) => void,
  ): Disposable {
    const bytes = estimatePollBytes(watched)
    this.#freeSpace(bytes)
    const end = (changed: W | undefined): false => {
      if (this.#removePoll(poll)) respond(changed)
      return false
    }
    const onChange = (entry: W): false | 'refused' => {
      if (!this.#hasNews(reader, entry)) return false
      return mayStillReadConfig(grant, entry.ref) ? end(entry) : 'refused'
    }
    const requestedAt = this.#nowSeconds()
    const listeners = watched.map(
      (entry) => new CallbackListener(reader, entry, requestedAt, onChange),
    )
    const deadline = Math.ceil((this.#deps.clock.now() + holdMs) / TICK_MS)
    const poll: LongPoll = { ...createDelivery(() => end(undefined)), listeners, deadline, bytes }
    for (const listener of listeners) this.#addListener(listener)
    const bucket = this.#byDeadline.get(deadline) ?? new Set()
    this.#byDeadline.set(deadline, bucket.add(poll))
    this.#waiting++
    this.#bytes += bytes
    this.#scheduleTick()
    return { [Symbol.dispose]: () => void this.#removePoll(poll) }
  }

  /** Returns wall-clock time in whole seconds, because a small integer needs no heap allocation. */
  #nowSeconds(): number {
    return Math.floor(this.#deps.clock.wall() / 1_000)
  }

  #isOutdated(reader: ConfigReader, { ref, md5 }: WatchedConfig): boolean {
    return md5For(this.#deps.find(ref), reader) !== md5
  }

  /** Returns true if there is a version that the client has not fetched. */
  #hasNews(reader: ConfigReader, { ref, md5 }: WatchedConfig): boolean {
    const { seenMd5 } = reader
    return seenMd5 !== ANY_MD5 && md5For(this.#deps.find(ref), reader) !== (seenMd5 ?? md5)
  }

  /** Notifies the listeners of a config that has changed. */
  notifyChange(ref: ConfigRef): void {
    const listeners = this.#byConfig.get(configPath(ref))
    if (listeners !== undefined) this.#deps.deliveries.offer(listeners)
  }

  /** Completes all long polls before shutdown. */
  endAll(): void {
    for (const polls of this.#byDeadline.values()) this.#deps.deliveries.offer(polls)
  }

  /**
   * Throws `overloaded` if a long poll's encoded config list is large and long-poll memory is
   * nearly full. Called before the list is parsed, to save that work.
   */
  checkListSize(bytes: number): void {
    const { bytesMax } = this.#deps
    if (bytes > SHORT_LIST_BYTES && this.#bytes > NEARLY_FULL * bytesMax)
      throw memoryLimitError(bytesMax)
  }

  /**
   * Makes space for a new poll by completing the largest pending one early; that client can poll
   * again. Throws `overloaded` if none is larger than the new poll.
   */
  #freeSpace(bytes: number): void {
    const { bytesMax } = this.#deps
    if (this.#bytes + bytes <= bytesMax) return
    const polls = this.#byDeadline.values().flatMap((bucket) => bucket)
    const largest = polls.reduce<LongPoll | undefined>(
      (a, b) => (a && a.bytes >= b.bytes ? a : b),
      undefined,
    )
    if (largest === undefined || largest.bytes <= bytes) throw memoryLimitError(bytesMax)
    largest.send(() => undefined)
  }

  #addListener(listener: ConfigListener): void {
    const path = configPath(listener.watched.ref)
    const listeners = this.#byConfig.get(path)
    if (listeners === undefined) this.#byConfig.set(path, new Set([listener]))
    else listeners.add(listener)
  }

  #removeListener(listener: ConfigListener): boolean {
    const path = configPath(listener.watched.ref)
    const listeners = this.#byConfig.get(path)
    if (listeners?.delete(listener) !== true) return false
    this.#deps.deliveries.end(listener)
    if (listeners.size === 0) this.#byConfig.delete(path)
    return true
  }

  #removePoll(poll: LongPoll): boolean {
    const bucket = this.#byDeadline.get(poll.deadline)
    if (bucket?.delete(poll) !== true) return false
    if (bucket.size === 0) this.#byDeadline.delete(poll.deadline)
    this.#waiting--
    this.#bytes -= poll.bytes
    for (const listener of poll.listeners) this.#removeListener(listener)
    return true
  }

  #scheduleTick(): void {
    if (this.#timer !== undefined || this.#waiting === 0) return
    const { clock } = this.#deps
    const now = clock.now()
    const tick = Math.floor(now / TICK_MS) + 1
    this.#timer = clock.after(millis(tick * TICK_MS - now), () => {
      this.#timer = undefined
      this.#tick()
      this.#scheduleTick()
    })
  }

  /**
   * Completes the long polls whose deadline has passed. The scan is cheap, because polls are
   * grouped by deadline in steps of `TICK_MS`.
   */
  #tick(): void {
    const now = Math.floor(this.#deps.clock.now() / TICK_MS)
    for (const [deadline, polls] of this.#byDeadline) {
      if (deadline <= now) this.#deps.deliveries.offer(polls)
    }
  }
}

function memoryLimitError(bytesMax: number): CairnError {
  const limit = `${bytesMax} bytes (config.watched_bytes)`
  return new CairnError('overloaded', `config listeners have reached the memory limit of ${limit}`)
}
