import type { GrpcOptions } from './grpc-options.ts'
import type { TokenProvider } from '../../client/token-provider.ts'
import { ServerRotation } from '../../client/server-rotation.ts'
import { NacosError } from '../../client/errors.ts'
import { HttpClientConnection } from '../../client/http1/connection.ts'
import { RequestTimeout } from '../../client/timeouts.ts'
import { PasswordLogin } from '../../client/login.ts'
import { NODE_RUNTIME } from '../../client/node-runtime.ts'
import { parseClientOptions, type ClientSettings } from '../../client/options.ts'
import type { ConfigKey } from '../../client/transport.ts'
import type { ClientRuntime } from '../../client/runtime.ts'
import { parseConfigGroup, parseDataId } from '../../core/config/ids.ts'
import { PUBLIC_NAMESPACE, type NamespaceId } from '../../core/registry/ids.ts'
import { parseJson } from '../../kernel/json.ts'
import type {
  ConfigMirrorListener,
  RemoteConfigs,
  RemoteConnection,
  RemoteListener,
} from '../../engine/ports.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { ReadCatalog } from './list-corrector.ts'
import { RemoteConfigWatcher } from './config-watcher.ts'
import { NacosConfigs } from './nacos-configs.ts'
import { NacosConnection, type NacosConnectionDeps } from './nacos-connection.ts'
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
  readonly #servers: ServerRotation
  /**
   * The connections that `queryConfig` uses to read remote configs, by namespace. Each is opened on
   * first use.
   */
  readonly #configQueries = new Map<NamespaceId, RemoteConfigs>()
  #isClosed = false
  /** HTTP connection to the server that responded last. */
  #http: HttpClientConnection | undefined

  constructor(
    { url, username, password, ca, grpcPort, grpcTls = 'auto' }: RemoteNacosOptions,
    runtime: ClientRuntime = NODE_RUNTIME,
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
    this.#servers = new ServerRotation(this.#settings, runtime)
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
    try {
      const { status, text } = await new RequestTimeout(this.#runtime, PAGE_TIMEOUT_MS).run(
        async (signal) => {
          this.#http ??= await this.#connectNext(signal)
          return this.#http.request(request, signal, NOT_FOUND_STATUSES)
        },
      )
      if (status !== 200)
        throw new CairnError('not_found', `the remote registry returned HTTP ${status} for ${path}`)
      return parseResponse(text)
    } catch (error) {
      // Try another server next time.
      if (error instanceof NacosError && error.code !== 'DENIED') this.#http = undefined
      throw mapNacosError(error)
    }
  }

  [Symbol.dispose](): void {
    this.#isClosed = true
    this.#http?.close()
    for (const configs of this.#configQueries.values()) configs[Symbol.dispose]()
  }

  #depsFor(namespace: NamespaceId): NacosConnectionDeps {
    const settings = {
      ...this.#settings,
      namespace: namespace === PUBLIC_NAMESPACE ? '' : namespace,
    }
    return { settings, access: this.#access, runtime: this.#runtime }
  }

  async #connectNext(signal: AbortSignal): Promise<HttpClientConnection> {
    const deps = { settings: this.#settings, access: this.#access, clock: this.#runtime }
    return new HttpClientConnection(await this.#servers.next(signal), '', deps, NOOP_LISTENER)
  }
}

const NOOP_LISTENER = { onEnd: (): void => undefined, onRedirect: (): void => undefined }

function parseResponse(text: string): unknown {
  if (text === '') return undefined
  const json = parseJson(text)
  if (json !== undefined) return json
  const start = JSON.stringify(text.slice(0, 80))
  throw new CairnError('internal', `the response is not in the Nacos format: ${start}`)
}
