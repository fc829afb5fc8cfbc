import { CairnError } from '../../kernel/errors.ts'
import type { StoreId } from '../../core/store/ids.ts'
import { WatchChangeAssembler } from './change-assembler.ts'
import type { WatchHandle } from './channel.ts'
import type { Etcd } from './client.ts'
import { ALL_CAIRN_KEYS, STORE_KEY } from './keys.ts'
import type { EtcdWatchResponse } from './proto/watch.ts'

/** Buffered characters above which the watch stream is paused. */
const BUFFERED_SIZE_MAX = 8 * 2 ** 20

/** Buffers the changes that etcd streams after a given revision. */
export class EtcdWatch {
  readonly #store: StoreId
  readonly #changes: WatchChangeAssembler
  #stream: WatchHandle | undefined
  #more = Promise.withResolvers<void>()
  /** The error that ended the watch, if any. */
  error: CairnError | undefined
  hasEnded = false
  /** True if the watch has ended only because the client has moved to another etcd. */
  hasMoved = false
  /** True if changes that the replica lacks are no longer available, so it must be reloaded. */
  needsReload = false

  private constructor(store: StoreId, from: number) {
    this.#store = store
    this.#changes = new WatchChangeAssembler(store, from)
  }

  /**
   * Opens an etcd watch for the changes after revision `from`. The watch starts at `from` itself,
   * not one later, because etcd before 3.4.34 and 3.5.16 silently omits a compacted deletion at the
   * start revision.
   */
  static async open(etcd: Etcd, store: StoreId, from: number): Promise<EtcdWatch> {
    const watch = new EtcdWatch(store, from)
    watch.#stream = await etcd.watch(
      { ...ALL_CAIRN_KEYS, revision: from },
      {
        onResponse: (response) => watch.#onResponse(response),
        onEnd: (error) => watch.end(error),
        onMove: () => watch.#onMove(),
      },
    )
    return watch
  }

  take(): ReturnType<WatchChangeAssembler['take']> {
    this.#more = Promise.withResolvers()
    const changes = this.#changes.take()
    this.#stream?.resume()
    return changes
  }

  /** Resolves when more changes are available or the watch ends. */
  async more(): Promise<void> {
    if (!this.hasEnded) await this.#more.promise
  }

  end(error?: CairnError): void {
    if (!this.hasEnded) this.error = error
    this.hasEnded = true
    this.#more.resolve()
    this.#stream?.close()
  }

  /** Ends the watch and marks the replica for a full reload. */
  requestReload(): void {
    this.needsReload = true
    this.end()
  }

  #onMove(): void {
    if (this.hasEnded) return
    this.hasMoved = true
    this.end()
  }

  #onResponse(response: EtcdWatchResponse): void {
    if (response.compactRevision > 0) return this.requestReload()
    const isStoreReplaced = response.events.some(({ key, value }) => {
      return key === STORE_KEY && value !== this.#store
    })
    if (isStoreReplaced) return this.end()
    if (response.ended !== undefined) return this.end(new CairnError('unavailable', response.ended))
    this.#changes.add(response)
    if (this.#changes.size > BUFFERED_SIZE_MAX) this.#stream?.pause()
    this.#more.resolve()
  }
}
