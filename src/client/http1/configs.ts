import { FIELD_SEPARATOR, RECORD_SEPARATOR } from '../../core/nacos/listen-separators.ts'
import { NacosError } from '../errors.ts'
import { groupedKeyOf } from '../keys.ts'
import { sleepUnlessAborted } from '../timeouts.ts'
import { BaseConnection } from '../base-connection.ts'
import { formatServer, type NacosServerAddress } from '../servers.ts'
import type {
  ConfigConnection,
  ConfigConnectionListener,
  ConfigKey,
  PublishParams,
} from '../transport.ts'
import type { TransportDeps } from '../runtime.ts'
import { HttpClientConnection } from './connection.ts'

const PATH = '/v1/cs/configs'
const CONFIGS_MAX = 3_000
/** Long-poll timeout. The server responds half a second before it expires. */
const LONG_POLL_MS = 30_000
const LONG_POLL_HEADERS = { 'long-pulling-timeout': String(LONG_POLL_MS) }
/**
 * A server briefly rejects reads of a just-published config with HTTP status 409. The client then
 * retries after 200 ms.
 */
const BUSY_STATUS = 409
const BUSY_RETRY_MS = 200

type ListenEntry = Parameters<ConfigConnection['listen']>[0][number]

/** Reads, publishes and long-polls configs over the Nacos 1.x HTTP API. */
export class HttpConfigs extends BaseConnection<HttpClientConnection> implements ConfigConnection {
  readonly #tenant: string
  readonly #listener: ConfigConnectionListener
  readonly #entries = new Map<string, ListenEntry>()
  /** Aborts the pending long polls. */
  #pollAbort = new AbortController()

  constructor(
    server: NacosServerAddress,
    localAddress: string,
    deps: TransportDeps,
    listener: ConfigConnectionListener,
  ) {
    super(new HttpClientConnection(server, localAddress, deps, listener))
    this.#tenant = deps.settings.namespace
    this.#listener = listener
  }

  async get(config: ConfigKey, signal: AbortSignal): Promise<string | undefined> {
    const request = { method: 'GET', path: PATH, query: this.#paramsOf(config) } as const
    for (;;) {
      const { status, text } = await this.inner.request(request, signal, [404, BUSY_STATUS])
      if (status !== BUSY_STATUS) return status === 404 ? undefined : text
      await sleepUnlessAborted(this.inner.clock, BUSY_RETRY_MS, signal)
    }
  }

  async publish(
    config: ConfigKey,
    { content, type, ifMd5 }: PublishParams,
    signal: AbortSignal,
  ): Promise<boolean> {
    const server = formatServer(this.server)
    if (ifMd5 !== undefined) {
      const message = `${server} supports only the Nacos 1.x HTTP API, but "ifMd5" requires gRPC`
      throw new NacosError('INVALID', message, { server })
    }
    const form = { ...this.#paramsOf(config), content, ...(type !== undefined && { type }) }
    const { text } = await this.inner.request({ method: 'POST', path: PATH, form }, signal)
    if (text.trim() === 'true') return true
    throw new NacosError('INVALID', `${server} did not publish ${config.dataId}`, { server })
  }

  async remove(config: ConfigKey, signal: AbortSignal): Promise<void> {
    const request = { method: 'DELETE', path: PATH, query: this.#paramsOf(config) } as const
    const { text } = await this.inner.request(request, signal)
    if (text.trim() === 'true') return
    const server = formatServer(this.server)
    throw new NacosError('INVALID', `${server} did not remove ${config.dataId}`, { server })
  }

  /**
   * Starts listening for changes to the configs. The first poll tells the server to respond
   * immediately, so that the caller sees any rejection. Long polls then continue in the background.
   */
  async listen(configs: readonly ListenEntry[], signal: AbortSignal): Promise<void> {
    for (const entry of configs) this.#entries.set(groupedKeyOf(entry.config), entry)
    for (const batch of toBatches(configs)) {
      await this.#poll(batch, { 'long-pulling-timeout-no-hangup': 'true' }, signal)
    }
    this.#restartPolls()
  }

  unlisten(config: ConfigKey): Promise<void> {
    this.#entries.delete(groupedKeyOf(config))
    return Promise.resolve()
  }

  override close(): void {
    this.#pollAbort.abort()
    super.close()
  }

  /** Restarts the long polls, because pending ones do not cover newly added configs. */
  #restartPolls(): void {
    this.#pollAbort.abort()
    const controller = new AbortController()
    this.#pollAbort = controller
    for (const batch of toBatches([...this.#entries.values()])) {
      this.#longPoll(batch, controller.signal).catch((error: unknown) => {
        if (!controller.signal.aborted) this.inner.end(error)
      })
    }
  }

  async #longPoll(batch: readonly ListenEntry[], signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      // A changed config is listened to again after it has been fetched.
      const remaining = batch.filter(
        (entry) => this.#entries.get(groupedKeyOf(entry.config)) === entry,
      )
      if (remaining.length === 0) return
      await this.inner.withTimeout(
        2 * LONG_POLL_MS,
        (within) => this.#poll(remaining, {}, within),
        signal,
      )
    }
  }

  async #poll(
    batch: readonly ListenEntry[],
    headers: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<void> {
    const records = batch.map(({ config: { dataId, group }, md5 }) => {
      const fields = [dataId, group, md5, ...(this.#tenant === '' ? [] : [this.#tenant])]
      return fields.join(FIELD_SEPARATOR) + RECORD_SEPARATOR
    })
    const form = { 'Listening-Configs': records.join('') }
    const request = { method: 'POST', path: `${PATH}/listener`, form } as const
    const { text } = await this.inner.request(
      { ...request, headers: { ...LONG_POLL_HEADERS, ...headers } },
      signal,
    )
    for (const record of decodeURIComponent(text.trim()).split(RECORD_SEPARATOR)) {
      const [dataId = '', group = ''] = record.split(FIELD_SEPARATOR)
      if (this.#entries.delete(groupedKeyOf({ dataId, group })))
        this.#listener.onChange({ dataId, group })
    }
  }

  #paramsOf({ dataId, group }: ConfigKey): Readonly<Record<string, string>> {
    return { dataId, group, ...(this.#tenant !== '' && { tenant: this.#tenant }) }
  }
}

function toBatches(all: readonly ListenEntry[]): readonly (readonly ListenEntry[])[] {
  const count = Math.ceil(all.length / CONFIGS_MAX)
  return Array.from({ length: count }, (_, i) => {
    return all.slice(i * CONFIGS_MAX, (i + 1) * CONFIGS_MAX)
  })
}
