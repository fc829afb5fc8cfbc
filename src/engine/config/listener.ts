import type { ConfigRef, ConfigReader } from '../../core/config/state.ts'
import type { Delivery, PushCallback } from '../push-delivery.ts'

/**
 * A config and the MD5 of the content that a client holds. The MD5 is empty if the client has none.
 */
export interface WatchedConfig {
  readonly ref: ConfigRef
  readonly md5: string
}

/** A client's subscription to one config. */
export interface ConfigListener extends Delivery {
  readonly reader: ConfigReader
  readonly watched: WatchedConfig
  /** The MD5 that the client has last reported or fetched. */
  readonly md5: string
  readonly requestedAt: number
}

/**
 * A config listener implemented as a class, so that millions of listeners can share callbacks
 * instead of each holding a closure.
 */
export class CallbackListener<W extends WatchedConfig> implements ConfigListener {
  readonly reader: ConfigReader
  readonly watched: W
  md5: string
  readonly requestedAt: number
  readonly onChange: (watched: W, end: PushCallback) => boolean | 'refused'
  state: Delivery['state'] = 'idle'
  isBehind = false
  lostInRow = 0
  retry: Disposable | undefined

  constructor(
    reader: ConfigReader,
    watched: W,
    requestedAt: number,
    onChange: (watched: W, end: PushCallback) => boolean | 'refused',
  ) {
    this.reader = reader
    this.watched = watched
    this.md5 = watched.md5
    this.requestedAt = requestedAt
    this.onChange = onChange
  }

  send(end: PushCallback): boolean | 'refused' {
    return this.onChange(this.watched, end)
  }
}

/** What a connected listener needs from its owner. One object serves all listeners. */
export interface ListenerOwner {
  isOutdated(listener: ConfigListener): boolean
  countListeners(config: ConfigRef): number
  remove(listener: ConfigListener): void
}

/** The listener of a connected client. Disposing it unsubscribes. */
export class ConnectedListener extends CallbackListener<WatchedConfig> implements Disposable {
  /**
   * True while the client's release has had no other content than the one that the client reported.
   * Later, a matching report proves nothing: Python reports its old MD5 just before each fetch.
   */
  isUntouched = false
  /**
   * True from a notice until the client fetches the config or listens again. If a change is undone,
   * the recorded MD5 looks current, although the client may have fetched the change unseen.
   */
  isNoticeUnanswered = false
  owner: ListenerOwner | undefined

  /** Returns true if the client has neither reported nor fetched the content that it would get. */
  isOutdated(): boolean {
    return this.isNoticeUnanswered || this.owner?.isOutdated(this) === true
  }

  countListeners(): number {
    return this.owner?.countListeners(this.watched.ref) ?? 0
  }

  [Symbol.dispose](): void {
    this.owner?.remove(this)
  }
}

/**
 * A pending config long poll, with one listener per watched config. The poll completes when any of
 * the configs changes. The inherited `send` method completes it with no change, as on a timeout.
 */
export interface LongPoll extends Delivery {
  readonly listeners: readonly ConfigListener[]
  /** When the poll times out, as clock time divided by `TICK_MS`. */
  readonly deadline: number
  /** The poll's estimated memory use. */
  readonly bytes: number
}

/**
 * Estimated memory in bytes per watched config, measured at 500 to 800. Excludes the namespace,
 * group, data ID and MD5, which add two bytes per character.
 */
const CONFIG_BYTES = 700

export function estimatePollBytes(watched: readonly WatchedConfig[]): number {
  let bytes = 0
  for (const { ref, md5 } of watched) {
    const length = ref.namespace.length + ref.group.length + ref.dataId.length + md5.length
    bytes += CONFIG_BYTES + 2 * length
  }
  return bytes
}
