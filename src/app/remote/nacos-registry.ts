import { undefinedIfDenied } from './nacos-session.ts'
import { RemoteNacos, type RemoteNacosOptions } from '../../adapters/bridge/remote-nacos.ts'
import { instanceFromHost } from '../../client/json.ts'
import type { CatalogCounts } from '../../core/bridge/service-count-check.ts'
import { parseDataId, type DataId } from '../../core/config/ids.ts'
import { serviceRefOf } from '../../core/nacos/parse-service.ts'
import {
  parseNamespaceId,
  PUBLIC_NAMESPACE,
  type GroupName,
  type NamespaceId,
} from '../../core/registry/ids.ts'
import { asString } from '../../kernel/json.ts'
import { groupedName, type ServiceRef } from '../../core/registry/state.ts'
import type {
  ConfigMirrorListener,
  ConfigMirrorSource,
  RemoteConfigs,
  RemoteConnection,
  RemoteListener,
  RemoteRegistry,
} from '../../engine/ports.ts'
import { RemoteLoginError } from '../../core/bridge/login-error.ts'
import { CairnError, ignore } from '../../kernel/errors.ts'
import { tryParse } from '../../kernel/try-parse.ts'
import type { RemoteServiceName } from './nacos-forms.ts'
import { isCairn, NAMESPACE_LIST_RESOURCE, openNacos, type NacosReadApi } from './nacos-http.ts'
import { NacosConfigSource } from './nacos-config-source.ts'
import { BRIDGE_APP_NAME, type RemoteServiceRef } from '../../core/bridge/remote-instance.ts'

const NAMESPACES_ADVICE = 'set namespaces = ["public", "ID", ...] in [bridge.NAME]'
const ACCESS_LOST =
  'this user may no longer list namespaces: restore its role in the remote registry'
const LISTING_DENIED =
  `this user may not list namespaces, which requires ${NAMESPACE_LIST_RESOURCE}: ` +
  `check its roles in the remote registry, or ${NAMESPACES_ADVICE}`

/**
 * The remote registry of a bridge, which is a Nacos or another Cairn. Services are listed over HTTP
 * and their instances are subscribed to over gRPC.
 */
export class NacosRegistry implements RemoteRegistry {
  readonly #server: RemoteNacos
  readonly #hasLogin: boolean
  /** Whether the user has ever been allowed to list the namespaces. */
  #hasListedNamespaces = false
  #nacos: Promise<NacosReadApi> | undefined
  #isCairn: Promise<boolean> | undefined
  /** The last config search in the queue. Undefined if no search is running. */
  #lastSearch: Promise<unknown> | undefined

  constructor(options: RemoteNacosOptions) {
    this.#server = new RemoteNacos(options)
    this.#hasLogin = options.username !== ''
  }

  async namespaces(): Promise<readonly NamespaceId[]> {
    const items = await this.#request((nacos) => nacos.namespaces()).catch((error: unknown) => {
      if (!this.#hasLogin || error instanceof RemoteLoginError) throw error
      undefinedIfDenied(error)
      const message = this.#hasListedNamespaces ? ACCESS_LOST : LISTING_DENIED
      throw new CairnError('not_found', message, { cause: error })
    })
    if (items === undefined) {
      throw new CairnError(
        'not_found',
        `the remote registry does not list its namespaces: ${NAMESPACES_ADVICE}`,
      )
    }
    this.#hasListedNamespaces = true
    // Skip namespace IDs that are invalid in Cairn, since Nacos allows longer ones.
    return items.flatMap(({ namespace = '' }) => {
      return tryParse(() => parseNamespaceId(namespace)) ?? []
    })
  }

  async services(
    namespace: NamespaceId,
    onInvalid?: (ref: RemoteServiceRef) => void,
  ): Promise<readonly CatalogCounts[]> {
    const items = await this.#request((nacos) => nacos.nonEmptyServices(idOf(namespace)))
    return items.flatMap(({ instances, healthy, ...name }) => {
      const ref = readName(name)
      if (ref !== undefined) return [{ ref, instances, healthy }]
      const [group = '', ...rest] = name.serviceName.split('@@')
      onInvalid?.({ namespace, group, name: rest.join('@@') })
      return []
    })
  }

  countServices(namespace: NamespaceId): Promise<number> {
    return this.#request((nacos) => nacos.countNonEmptyServices(idOf(namespace)))
  }

  async checkServer(): Promise<string | undefined> {
    const isRemoteCairn = await this.#detectCairn().catch(() => false)
    return isRemoteCairn ? this.#server.checkServer() : undefined
  }

  connect(namespace: NamespaceId, listener: RemoteListener): RemoteConnection {
    return this.#server.connect(namespace, listener, async (ref) => {
      const service = await this.#request((nacos) => nacos.service(remoteNameOf(ref)))
      return (service?.hosts ?? []).map((host) => instanceFromHost(new Map(Object.entries(host))))
    })
  }

  async subscribers(
    ref: ServiceRef,
  ): Promise<readonly { readonly address: string; readonly agent: string }[]> {
    const items = await this.#request((nacos) => nacos.subscribers(remoteNameOf(ref)))
    return items
      .filter(({ app, appName = app }) => appName !== BRIDGE_APP_NAME)
      .map(({ ip, agent }) => ({ address: asString(ip), agent: asString(agent) }))
  }

  mirrorConfigs(namespace: NamespaceId, listener: ConfigMirrorListener): ConfigMirrorSource {
    const runners = { request: this.#request.bind(this), search: this.#search.bind(this) }
    return new NacosConfigSource(this.#server, runners, namespace, listener)
  }

  async configNames(namespace: NamespaceId, group: GroupName): Promise<readonly DataId[]> {
    const items = await this.#search((nacos) => nacos.configs(idOf(namespace), group))
    return items.flatMap(({ dataId }) => tryParse(() => parseDataId(dataId)) ?? [])
  }

  openConfigs(namespace: NamespaceId): RemoteConfigs {
    return this.#server.openConfigs(namespace)
  }

  [Symbol.dispose](): void {
    this.#server[Symbol.dispose]()
  }

  /** Resolves with true if the remote registry is a Cairn. Asks again only after a failure. */
  #detectCairn(): Promise<boolean> {
    this.#isCairn ??= this.#request((nacos) => isCairn(nacos, this.#server))
    return this.#isCairn.catch((error: unknown) => {
      this.#isCairn = undefined
      throw error
    })
  }

  /**
   * Runs config searches one at a time, because Nacos 3 rejects searches once six are pending. If
   * a search times out, the waiting ones fail with it.
   */
  #search<T>(run: (nacos: NacosReadApi) => Promise<T>): Promise<T> {
    const turn = this.#lastSearch?.catch((error: unknown) => {
      if (error instanceof CairnError && error.code === 'timeout') throw error
    })
    const search: Promise<T> = Promise.resolve(turn)
      .then(() => this.#request(run))
      .finally(() => {
        if (this.#lastSearch === search) this.#lastSearch = undefined
      })
    this.#lastSearch = search
    return search
  }

  async #request<T>(run: (nacos: NacosReadApi) => Promise<T>): Promise<T> {
    this.#nacos ??= openNacos(this.#server)
    try {
      return await run(await this.#nacos)
    } catch (error) {
      // Detect the API again, because the next server may run another version.
      this.#nacos = undefined
      throw error
    }
  }
}

function remoteNameOf(ref: ServiceRef): RemoteServiceName {
  return { namespaceId: idOf(ref.namespace), serviceName: groupedName(ref) }
}

function idOf(namespace: NamespaceId): string {
  return namespace === PUBLIC_NAMESPACE ? '' : namespace
}

/** Parses a remote service name. Returns undefined if the name is not valid in Cairn. */
function readName({ namespaceId, serviceName }: RemoteServiceName): ServiceRef | undefined {
  return tryParse(() => serviceRefOf(namespaceId, '', serviceName))
}

/** Returns a stub remote registry on which every operation fails with `reason`. */
export function unavailableRegistry(reason: string): RemoteRegistry {
  const fail = (): Promise<never> => Promise.reject(new CairnError('unavailable', reason))
  return {
    namespaces: fail,
    services: fail,
    countServices: fail,
    subscribers: fail,
    mirrorConfigs: () => ({
      about: fail,
      names: fail,
      count: fail,
      read: fail,
      watch: fail,
      [Symbol.dispose]: ignore,
    }),
    configNames: fail,
    openConfigs: () => ({
      read: fail,
      publish: fail,
      readContents: fail,
      [Symbol.dispose]: ignore,
    }),
    connect(_, listener) {
      queueMicrotask(() => listener.lost(reason))
      const requests = { subscribe: fail, unsubscribe: fail, announce: fail }
      return { ...requests, [Symbol.dispose]: ignore }
    },
    [Symbol.dispose]: ignore,
  }
}
