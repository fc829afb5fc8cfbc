import { groupedKeyOf } from '../../client/keys.ts'
import { RequestTimeout } from '../../client/timeouts.ts'
import type { Reconnector } from '../../client/reconnector.ts'
import { createNegotiator } from '../../client/transport-negotiation.ts'
import type { ConfigConnection, ConfigKey } from '../../client/transport.ts'
import type { DataId } from '../../core/config/ids.ts'
import type { ConfigName } from '../../core/config/state.ts'
import type { GroupName } from '../../core/registry/ids.ts'
import type { RemoteConfigs } from '../../engine/ports.ts'
import { md5 } from '../../kernel/hash.ts'
import type { NacosConnectionDeps } from './nacos-connection.ts'
import { mapNacosError } from './error-mapping.ts'

/**
 * Number of configs per batch. The configs of a batch are read one by one, and a single request
 * then subscribes to changes of all of them.
 */
const BATCH_SIZE = 100
/**
 * The expected MD5 that makes a compare-and-set publish succeed only if the config does not exist
 * yet. For a missing config, Nacos accepts any MD5, but a remote Cairn server requires `0`.
 */
const ABSENT_MD5 = '0'

interface CachedConfig {
  readonly config: ConfigName
  readonly text: string
}

/** Reads and publishes the configs of one remote namespace over gRPC. Connects on first use. */
export class NacosConfigs implements RemoteConfigs {
  readonly #link: Reconnector<ConfigConnection>
  readonly #timeout: RequestTimeout
  /** Cached config contents. An entry is evicted when the server reports a change. */
  readonly #cache = new Map<string, CachedConfig>()

  constructor({ settings, access, runtime, servers, protocols }: NacosConnectionDeps) {
    this.#timeout = new RequestTimeout(runtime, settings.timeout)
    const transport = protocols.grpc({ settings, access, clock: runtime })
    const changed = (config: ConfigKey): void => void this.#cache.delete(groupedKeyOf(config))
    this.#link = servers.createLink<ConfigConnection>({
      open: createNegotiator([transport], runtime, (_, server, ends, signal) => {
        return transport.openConfigs(server, { ...ends, onChange: changed }, signal)
      }),
      opened: () => this.#listen([...this.#cache.values()]).catch(() => undefined),
      isNeeded: () => this.#cache.size > 0,
      changed: () => undefined,
    })
  }

  read(config: ConfigName): Promise<string | undefined> {
    return this.#request((connection, signal) => connection.get(config, signal))
  }

  publish(config: ConfigName, content: string, before: string | undefined): Promise<boolean> {
    const ifMd5 = before === undefined ? ABSENT_MD5 : md5(before)
    const request = { content, type: undefined, ifMd5 }
    return this.#request((connection, signal) => connection.publish(config, request, signal))
  }

  async readContents(
    group: GroupName,
    names: readonly DataId[],
  ): Promise<ReadonlyMap<DataId, string>> {
    const requested = new Set(names)
    for (const [id, { config }] of this.#cache) {
      if (config.group === group && !requested.has(config.dataId)) this.#cache.delete(id)
    }
    const uncached = names.filter((dataId) => !this.#cache.has(groupedKeyOf({ group, dataId })))
    for (let at = 0; at < uncached.length; at += BATCH_SIZE) {
      const batch: CachedConfig[] = []
      for (const dataId of uncached.slice(at, at + BATCH_SIZE)) {
        const text = await this.read({ group, dataId })
        if (text !== undefined) batch.push({ config: { group, dataId }, text })
      }
      for (const entry of batch) this.#cache.set(groupedKeyOf(entry.config), entry)
      await this.#listen(batch)
    }
    const entries = [...this.#cache.values()].filter(({ config }) => config.group === group)
    return new Map(entries.map(({ config, text }) => [config.dataId, text]))
  }

  [Symbol.dispose](): void {
    this.#link.close()
  }

  /**
   * Registers change listeners. On failure, evicts the configs from the cache so that they are read
   * again.
   */
  async #listen(entries: readonly CachedConfig[]): Promise<void> {
    if (entries.length === 0) return
    const digests = entries.map(({ config, text }) => ({ config, md5: md5(text) }))
    try {
      await this.#request((connection, signal) => connection.listen(digests, signal))
    } catch (error) {
      for (const { config } of entries) this.#cache.delete(groupedKeyOf(config))
      throw error
    }
  }

  async #request<T>(
    run: (connection: ConfigConnection, signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    try {
      const connection = await this.#timeout.run((signal) => this.#link.get(signal))
      return await this.#timeout.run((signal) => run(connection, signal))
    } catch (error) {
      throw mapNacosError(error)
    }
  }
}
