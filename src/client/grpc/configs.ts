import { NacosError } from '../errors.ts'
import { sleepUnlessAborted } from '../timeouts.ts'
import { BaseConnection } from '../base-connection.ts'
import { getObjectsField, getStringField, type ResponseFields } from '../json.ts'
import type { NacosServerAddress } from '../servers.ts'
import type {
  ConfigConnection,
  ConfigConnectionListener,
  ConfigKey,
  PublishParams,
} from '../transport.ts'
import { GrpcResponseError } from './response.ts'
import { GrpcClientConnection } from './connection.ts'
import type { ClientClock, TransportDeps } from '../runtime.ts'

/** The Nacos error code for a config that does not exist. */
const NOT_FOUND = 300
/**
 * Matches the temporary error that a server returns for a read of a just-published config. The
 * error code is ambiguous, so the message text is matched.
 */
const BUSY_MESSAGE = /being modified/
const BUSY_RETRY_MS = 200

/** Reads, publishes and listens to configs over gRPC. */
export class GrpcConfigs extends BaseConnection<GrpcClientConnection> implements ConfigConnection {
  readonly #tenant: string
  readonly #listener: ConfigConnectionListener
  readonly #clock: ClientClock

  private constructor(
    connection: GrpcClientConnection,
    { settings, clock }: TransportDeps,
    listener: ConfigConnectionListener,
  ) {
    super(connection)
    this.#tenant = settings.namespace
    this.#clock = clock
    this.#listener = listener
  }

  static async open(
    server: NacosServerAddress,
    deps: TransportDeps,
    listener: ConfigConnectionListener,
    signal: AbortSignal,
  ): Promise<GrpcConfigs> {
    const pushed = (type: string, body: ResponseFields): void => {
      if (type === 'ConfigChangeNotifyRequest') listener.onChange(configOf(body))
    }
    const connection = await GrpcClientConnection.open(
      server,
      'config',
      deps,
      { ...listener, pushed },
      signal,
    )
    return new GrpcConfigs(connection, deps, listener)
  }

  async get(config: ConfigKey, signal: AbortSignal): Promise<string | undefined> {
    for (;;) {
      try {
        const response = await this.inner.request(
          'ConfigQueryRequest',
          this.#paramsOf(config),
          signal,
        )
        return getStringField(response, 'content')
      } catch (error) {
        const rejection = serverErrorOf(error)
        if (rejection?.errorCode === NOT_FOUND) return undefined
        if (!BUSY_MESSAGE.test(rejection?.message ?? '')) throw error
      }
      await sleepUnlessAborted(this.#clock, BUSY_RETRY_MS, signal)
    }
  }

  async publish(
    config: ConfigKey,
    { content, type, ifMd5 }: PublishParams,
    signal: AbortSignal,
  ): Promise<boolean> {
    const additionMap = type === undefined ? {} : { type }
    const body = { ...this.#paramsOf(config), content, casMd5: ifMd5 ?? '', additionMap }
    try {
      await this.inner.request('ConfigPublishRequest', body, signal)
      return true
    } catch (error) {
      if (ifMd5 !== undefined && /md5/i.test(serverErrorOf(error)?.message ?? '')) return false
      throw error
    }
  }

  async remove(config: ConfigKey, signal: AbortSignal): Promise<void> {
    await this.inner.request('ConfigRemoveRequest', this.#paramsOf(config), signal)
  }

  async listen(
    configs: readonly { readonly config: ConfigKey; readonly md5: string }[],
    signal: AbortSignal,
  ): Promise<void> {
    const contexts = configs.map(({ config, md5 }) => ({ ...this.#paramsOf(config), md5 }))
    const response = await this.#listen(contexts, true, signal)
    for (const entry of getObjectsField(response, 'changedConfigs'))
      this.#listener.onChange(configOf(entry))
  }

  async unlisten(config: ConfigKey, signal: AbortSignal): Promise<void> {
    await this.#listen([{ ...this.#paramsOf(config), md5: '' }], false, signal)
  }

  #listen(
    contexts: readonly object[],
    listen: boolean,
    signal: AbortSignal,
  ): Promise<ResponseFields> {
    const body = { listen, configListenContexts: contexts, module: 'config' }
    return this.inner.request('ConfigBatchListenRequest', body, signal)
  }

  #paramsOf({ group, dataId }: ConfigKey): object {
    return { dataId, group, tenant: this.#tenant, module: 'config' }
  }
}

function configOf(body: ResponseFields): ConfigKey {
  return { group: getStringField(body, 'group'), dataId: getStringField(body, 'dataId') }
}

function serverErrorOf(error: unknown): GrpcResponseError | undefined {
  const cause = error instanceof NacosError ? error.cause : undefined
  return cause instanceof GrpcResponseError ? cause : undefined
}
