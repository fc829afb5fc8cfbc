import type { GrpcOptions } from './grpc-options.ts'
import type { TokenProvider } from '../../client/token-provider.ts'
import { responseError } from '../../client/http1/connection.ts'
import { formatServer } from '../../client/servers.ts'
import { RequestTimeout } from '../../client/timeouts.ts'
import { isDenied, PasswordLogin } from '../../client/login.ts'
import { NODE_RUNTIME } from '../../client/node-runtime.ts'
import { parseClientOptions, type ClientSettings } from '../../client/options.ts'
import type { ConfigKey } from '../../client/transport.ts'
import type { ClientRuntime } from '../../client/runtime.ts'
import { parseConfigGroup, parseDataId } from '../../core/config/ids.ts'
import { PUBLIC_NAMESPACE, type NamespaceId } from '../../core/registry/ids.ts'
import { asObject, parseJson } from '../../kernel/json.ts'
import type {
  ConfigMirrorListener,
  RemoteConfigs,
  RemoteConnection,
  RemoteListener,
} from '../../engine/ports.ts'
import { CairnError, ignore } from '../../kernel/errors.ts'
import type { ReadCatalog } from './list-corrector.ts'
import { RemoteConfigWatcher } from './config-watcher.ts'
import { NacosConfigs } from './nacos-configs.ts'
import { NacosConnection, type NacosConnectionDeps } from './nacos-connection.ts'
import { NETWORK_PROTOCOLS, type RemoteProtocols } from './remote-protocols.ts'
import { RemoteServers } from './remote-servers.ts'
import { withProxyNote } from './proxy-note.ts'
import { mapNacosError } from './error-mapping.ts'
import { BRIDGE_APP_NAME } from '../../core/bridge/remote-instance.ts'

/** Timeout for one request. */
const TIMEOUT_MS = 5_000
/**
 * Timeout for fetching one page of a listing from the remote registry. A busy server may need
 * several seconds.
 */
const PAGE_TIMEOUT_MS = 15_000
/** HTTP statuses meaning that the server does not have a route. */
const NOT_FOUND_STATUSES = [404, 410]
/** Nacos reports a service that does not exist with this HTTP status and this result code. */
const NO_SERVICE = { status: 400, code: 21008 }
const STATE_PATH = '/v1/console/server/state'

interface ServerState {
  readonly cairn_outnumbered: string
}

export interface RemoteNacosOptions extends GrpcOptions {
  /** Comma-separated addresses of the remote registry's servers. */
  readonly url: string
  /** User name for the remote registry. Empty means no login. */
  readonly username: string
  readonly password: string
  /** CA certificate of the remote registry, in PEM. Empty means Node.js's default CAs. */
  readonly ca: string
}

/** Client for a remote Nacos registry, holding its server list and login. */
export class RemoteNacos implements Disposable {
  readonly #settings: ClientSettings
  readonly #runtime: ClientRuntime
  readonly #access: TokenProvider
  readonly #servers: RemoteServers
  readonly #protocols: RemoteProtocols
  /**
   * The connections that `queryConfig` uses to read remote configs, by namespace. Each is opened on
   * first use.
   */
  readonly #configQueries = new Map<NamespaceId, RemoteConfigs>()
  #isClosed = false

  constructor(
    { url, username, password, ca, grpcPort, grpcTls = 'auto' }: RemoteNacosOptions,
    runtime: ClientRuntime = NODE_RUNTIME,
    protocols: RemoteProtocols = NETWORK_PROTOCOLS,
  ) {
    const login = username === '' ? {} : { username, password }
    const tls = ca === '' ? {} : { tls: { ca } }
    const settings = parseClientOptions(url, { ...login, ...tls, timeout: TIMEOUT_MS })
    this.#settings = {
      ...settings,
      servers: settings.servers.map((server) => ({ ...server, grpcPort: grpcPort || undefined })),
      tls: { auto: settings.tls, on: settings.tls ?? {}, off: undefined }[grpcTls],
      app: BRIDGE_APP_NAME,
    }
    this.#runtime = runtime
    this.#access = new PasswordLogin(this.#settings, runtime)
    this.#servers = new RemoteServers(this.#settings.servers, runtime)
    this.#protocols = protocols
  }

  connect(
    namespace: NamespaceId,
    listener: RemoteListener,
    readCatalog: ReadCatalog,
  ): RemoteConnection {
    return new NacosConnection(this.#depsFor(namespace), listener, readCatalog)
  }

  openConfigs(namespace: NamespaceId): RemoteConfigs {
    return new NacosConfigs(this.#depsFor(namespace))
  }

  /** Reads the content of a config over gRPC. Returns undefined if the config does not exist. */
  async queryConfig(
    namespace: NamespaceId,
    { group, dataId }: ConfigKey,
  ): Promise<string | undefined> {
    if (this.#isClosed) throw new CairnError('unavailable', 'the connection is closed')
    const configs = this.#configQueries.get(namespace) ?? this.openConfigs(namespace)
    this.#configQueries.set(namespace, configs)
    return configs.read({ group: parseConfigGroup(group), dataId: parseDataId(dataId) })
  }

  /** Watches the configs of a remote namespace for changes. */
  watchConfigs(namespace: NamespaceId, listener: ConfigMirrorListener): RemoteConfigWatcher {
    return new RemoteConfigWatcher(this.#depsFor(namespace), listener)
  }

  /**
   * Sends a GET request to a path under `/nacos` and returns the parsed JSON. Rejects with a
   * `CairnError`.
   */
  async read(path: string, query: Readonly<Record<string, string | number>>): Promise<unknown> {
    const params = Object.entries(query).map(([name, value]) => [name, String(value)])
    const request = { method: 'GET', path, query: Object.fromEntries(params) } as const
    const server = this.#servers.current
    const deps = { settings: this.#settings, access: this.#access, clock: this.#runtime }
    const http = this.#protocols.requests(server, deps)
    const { status, text } = await new RequestTimeout(this.#runtime, PAGE_TIMEOUT_MS)
      .run(async (signal) => {
        const response = await http.request(request, signal, [
          ...NOT_FOUND_STATUSES,
          NO_SERVICE.status,
        ])
        const isRefusal =
          response.status === NO_SERVICE.status &&
          asObject<{ code: number }>(parseJson(response.text)).code !== NO_SERVICE.code
        if (isRefusal) throw responseError(server, response)
        return response
      })
      .catch((error: unknown) => {
        this.#servers.recordRead(server, path, isDenied(error))
        const target = { host: server.host, isTls: this.#settings.httpTls !== undefined }
        throw withProxyNote(mapNacosError(error), target, process.env)
      })
    this.#servers.recordRead(server, path, true)
    if (status !== 200)
      throw new CairnError('not_found', `the remote registry returned HTTP ${status} for ${path}`)
    return parseResponse(text)
  }

  /**
   * Asks a remote Cairn whether it is cut off from most members of its cluster. If so, looks for
   * another server, and returns the reason to doubt this one. Never rejects.
   *
   * Such a member sends its clients away only once, so a bridge that connects later has to ask.
   */
  async checkServer(): Promise<string | undefined> {
    const server = this.#servers.current
    // The other reads report a server that does not respond.
    const state = asObject<ServerState>(await this.read(STATE_PATH, {}).catch(ignore))
    if (state.cairn_outnumbered !== 'true' || server !== this.#servers.current) return undefined
    this.#servers.leave()
    const name = formatServer(server)
    return `${name} cannot reach most members of its cluster, so its data may be old`
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#servers[Symbol.dispose]()
    for (const configs of this.#configQueries.values()) configs[Symbol.dispose]()
  }

  #depsFor(namespace: NamespaceId): NacosConnectionDeps {
    const settings = {
      ...this.#settings,
      namespace: namespace === PUBLIC_NAMESPACE ? '' : namespace,
    }
    return {
      settings,
      access: this.#access,
      runtime: this.#runtime,
      servers: this.#servers,
      protocols: this.#protocols,
    }
  }
}

function parseResponse(text: string): unknown {
  if (text === '') return undefined
  const json = parseJson(text)
  if (json !== undefined) return json
  const start = JSON.stringify(text.slice(0, 80))
  throw new CairnError('internal', `the response is not in the Nacos format: ${start}`)
}
