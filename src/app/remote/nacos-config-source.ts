import { undefinedIfDenied, undefinedIfNotFound } from './nacos-session.ts'
import type { RemoteNacos } from '../../adapters/bridge/remote-nacos.ts'
import type { ConfigPublication } from '../../core/config/mutations.ts'
import { parseConfigGroup, parseDataId } from '../../core/config/ids.ts'
import type { ConfigName, ConfigRef } from '../../core/config/state.ts'
import { withMultipartFields } from '../../core/nacos/params.ts'
import { parsePublication } from '../../core/nacos/parse-config.ts'
import { PUBLIC_NAMESPACE, type NamespaceId } from '../../core/registry/ids.ts'
import type { ConfigMirrorListener, ConfigMirrorSource } from '../../engine/ports.ts'
import { tryParse } from '../../kernel/try-parse.ts'
import type { QueryContent } from './encrypted-configs.ts'
import type { NacosReadApi } from './nacos-http.ts'

type RunRequest = <T>(run: (nacos: NacosReadApi) => Promise<T>) => Promise<T>

interface RequestRunners {
  readonly request: RunRequest
  /** Runs a request that the server handles as a config search. */
  readonly search: RunRequest
}

const NO_HEADERS = { betaIps: '', casMd5: '' }

/**
 * Reads configs and their metadata from a remote Nacos and watches them for changes, so that they
 * can be mirrored locally.
 */
export class NacosConfigSource implements ConfigMirrorSource {
  readonly #namespace: NamespaceId
  readonly #tenant: string
  readonly #request: RunRequest
  readonly #search: RunRequest
  readonly #queryContent: QueryContent
  readonly #watcher: ReturnType<RemoteNacos['watchConfigs']>

  constructor(
    server: Pick<RemoteNacos, 'watchConfigs' | 'queryConfig'>,
    { request, search }: RequestRunners,
    namespace: NamespaceId,
    listener: ConfigMirrorListener,
  ) {
    this.#namespace = namespace
    this.#tenant = namespace === PUBLIC_NAMESPACE ? '' : namespace
    this.#request = request
    this.#search = search
    this.#queryContent = (name) => server.queryConfig(namespace, name)
    this.#watcher = server.watchConfigs(namespace, listener)
  }

  async about(): Promise<{ readonly name: string; readonly description: string }> {
    // Without permission to list namespaces, the ID serves as the name.
    const all = (await this.#request((nacos) => nacos.namespaces().catch(undefinedIfDenied))) ?? []
    const entry = all.find((candidate) => candidate['namespace'] === this.#tenant)
    const { namespaceName: name = this.#namespace, namespaceDesc: description = '' } = entry ?? {}
    return { name, description }
  }

  async names(onInvalid?: (group: string, dataId: string) => void): Promise<readonly ConfigName[]> {
    const names = await this.#request((nacos) => nacos.configNames(this.#tenant))
    return names.flatMap(({ group, dataId }) => {
      const name = tryParse(() => ({
        group: parseConfigGroup(group),
        dataId: parseDataId(dataId),
      }))
      if (name === undefined) onInvalid?.(group, dataId)
      return name ?? []
    })
  }

  count(): Promise<number> {
    return this.#search((nacos) => nacos.countConfigs(this.#tenant))
  }

  async read({ group, dataId }: ConfigRef): Promise<ConfigPublication | undefined> {
    const form = await this.#request((nacos) => {
      return nacos
        .config({ tenant: this.#tenant, group, dataId }, this.#queryContent)
        .catch(undefinedIfNotFound)
    })
    if (form === undefined) return undefined
    return parsePublication(withMultipartFields(new Map(), Object.entries(form)), NO_HEADERS)
  }

  watch(configs: Parameters<ConfigMirrorSource['watch']>[0]): Promise<void> {
    return this.#watcher.watch(configs)
  }

  [Symbol.dispose](): void {
    this.#watcher[Symbol.dispose]()
  }
}
