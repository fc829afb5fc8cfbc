import { md5 } from '../kernel/hash.ts'
import type { ConfigSnapshots } from './config-snapshots.ts'
import { groupedKeyOf } from './keys.ts'
import type { LatestValueIterator } from './latest-value-iterator.ts'
import type { ConfigConnection, ConfigKey } from './transport.ts'
import { RedoTask, type RedoTaskDeps } from './redo-task.ts'

type Content = string | undefined

const RELISTEN_DELAY_MS = 3_000

interface WatchedConfig {
  readonly config: ConfigKey
  readonly readers: Set<LatestValueIterator<Content>>
  /** The task that fetches the config, initially and after each change. */
  readonly read: RedoTask<ConfigConnection>
  /** The last fetched content, or undefined before the first fetch. */
  content: { readonly text: Content } | undefined
}

export interface WatchedConfigsDeps extends RedoTaskDeps<ConfigConnection> {
  readonly copied: ConfigSnapshots
}

/** Tracks the configs that the application watches and delivers their changes. */
export class WatchedConfigs {
  readonly #deps: WatchedConfigsDeps
  readonly #all = new Map<string, WatchedConfig>()
  /**
   * Configs that the server does not yet watch for this client, or watches with an outdated MD5.
   */
  readonly #pendingListen = new Set<WatchedConfig>()
  readonly #listen: RedoTask<ConfigConnection>

  constructor(deps: WatchedConfigsDeps) {
    this.#deps = deps
    this.#listen = new RedoTask(deps, 'listen to configs', (connection, signal) => {
      return this.#send(connection, signal)
    })
  }

  get size(): number {
    return this.#all.size
  }

  /** The `group@@dataId` key of each watched config. */
  get names(): readonly string[] {
    return [...this.#all.keys()]
  }

  /** Restores all config listeners on a new connection. */
  async renew(): Promise<void> {
    for (const watched of this.#all.values())
      if (watched.content !== undefined) this.#pendingListen.add(watched)
    await Promise.all([this.#listen.sync(), ...this.#unread().map(({ read }) => read.sync())])
  }

  /** Refetches a config that the server reported as changed. */
  onChange(config: ConfigKey): void {
    const watched = this.#all.get(groupedKeyOf(config))
    if (watched !== undefined) this.#read(watched).catch(() => undefined)
  }

  /**
   * Watches a config: pushes its current content and every change to the iterator `latest`. Returns
   * a function that stops watching.
   */
  watch(config: ConfigKey, latest: LatestValueIterator<Content>): () => void {
    const existing = this.#all.get(groupedKeyOf(config))
    const watched = existing ?? this.#add(config)
    watched.readers.add(latest)
    if (watched.content !== undefined) latest.push(watched.content.text)
    else if (existing === undefined) this.#loadInitial(watched)
    return () => {
      watched.readers.delete(latest)
      if (watched.readers.size === 0) this.#end(watched)
    }
  }

  close(): void {
    this.#listen.end()
    for (const { read, readers } of this.#all.values()) {
      read.end()
      for (const reader of readers) reader.end()
    }
    this.#all.clear()
  }

  #unread(): readonly WatchedConfig[] {
    return [...this.#all.values()].filter(({ content }) => content === undefined)
  }

  #add(config: ConfigKey): WatchedConfig {
    const read = new RedoTask(this.#deps, `read ${config.dataId}`, async (connection, signal) => {
      const text = await connection.get(config, signal).catch((error: unknown) => {
        this.#deps.copied.noteFailure(config, error)
        throw error
      })
      this.#onFetched(watched, text)
    })
    const watched: WatchedConfig = { config, readers: new Set(), read, content: undefined }
    this.#all.set(groupedKeyOf(config), watched)
    return watched
  }

  /**
   * Fetches a newly watched config, with a timeout. In an outage, the watchers get the snapshot
   * from disk, or the error if there is no snapshot.
   */
  #loadInitial(watched: WatchedConfig): void {
    this.#read(watched).catch((error: unknown) => {
      if (watched.content !== undefined) return
      const snapshot = this.#deps.copied.recover(watched.config, error)
      if (snapshot === undefined) {
        for (const reader of watched.readers) reader.fail(error)
        this.#end(watched)
      } else this.#emit(watched, snapshot)
    })
  }

  #read({ read }: WatchedConfig): Promise<void> {
    return this.#deps.requestTimeout.run((signal) => read.change(signal))
  }

  /**
   * Stores a config's content and pushes it to all iterators that watch the config. Does nothing
   * and returns false if the content is unchanged.
   */
  #emit(watched: WatchedConfig, text: Content): boolean {
    if (watched.content !== undefined && watched.content.text === text) return false
    watched.content = { text }
    for (const reader of watched.readers) reader.push(text)
    return true
  }

  #onFetched(watched: WatchedConfig, text: Content): void {
    const isNew = this.#emit(watched, text)
    this.#deps.copied.save(watched.config, text)
    const listen = (): void => {
      if (watched.readers.size === 0) return
      this.#pendingListen.add(watched)
      this.#listen.change().catch(() => undefined)
    }
    // Delay, so that a server that always reports a change does not cause a busy loop.
    if (isNew) listen()
    else this.#deps.runtime.after(RELISTEN_DELAY_MS, listen)
  }

  async #send(connection: ConfigConnection, signal: AbortSignal): Promise<void> {
    const batch = [...this.#pendingListen].filter(({ readers }) => readers.size > 0)
    this.#pendingListen.clear()
    if (batch.length === 0) return
    const digests = batch.map(({ config, content }) => {
      return { config, md5: content?.text === undefined ? '' : md5(content.text) }
    })
    try {
      await connection.listen(digests, signal)
    } catch (error) {
      for (const watched of batch) this.#pendingListen.add(watched)
      throw error
    }
  }

  #end(watched: WatchedConfig): void {
    watched.read.end()
    this.#pendingListen.delete(watched)
    if (this.#all.get(groupedKeyOf(watched.config)) !== watched) return
    this.#all.delete(groupedKeyOf(watched.config))
    const { connection } = this.#deps.link
    this.#deps.requestTimeout
      .run(async (signal) => connection?.unlisten(watched.config, signal))
      .catch(() => undefined)
  }
}
