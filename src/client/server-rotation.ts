import { requestUrl } from './http.ts'
import { RequestTimeout } from './timeouts.ts'
import type { ClientSettings } from './options.ts'
import {
  formatServer,
  parseServers,
  redactCredentials,
  type NacosServerAddress,
} from './servers.ts'
import type { ClientRuntime } from './runtime.ts'

/**
 * How long the server list fetched from the Nacos address server (the `endpoint` option) is cached.
 */
const LIST_TTL_MS = 30_000
/**
 * Timeouts for the first fetch of the server list from the Nacos address server, and for later
 * refreshes. The refresh timeout is short so that an unresponsive address server cannot make a
 * connection attempt time out.
 */
const FETCH_TIMEOUT_MS = 4_000
const REFRESH_TIMEOUT_MS = 500

/** Tells a connection which server to try. */
export type ServerSource = Pick<ServerRotation, 'size' | 'lastTried' | 'next' | 'prefer'>

/**
 * Selects registry servers in round-robin order. If a Nacos address server is configured (the
 * `endpoint` option), refreshes the server list from it.
 */
export class ServerRotation {
  readonly #settings: ClientSettings
  readonly #runtime: ClientRuntime
  #servers: readonly NacosServerAddress[]
  #next: number
  #tried: string | undefined
  #fetchedAt = -Infinity

  constructor(settings: ClientSettings, runtime: ClientRuntime) {
    this.#settings = settings
    this.#runtime = runtime
    this.#servers = settings.servers
    this.#next = runtime.firstServerIndex(this.#servers.length)
  }

  get size(): number {
    return this.#servers.length
  }

  /** The `host:port` of the server that `next` returned last. */
  get lastTried(): string | undefined {
    return this.#tried
  }

  /**
   * Returns the next server to try. Rejects if the server list comes from a Nacos address server
   * that has not supplied any server yet.
   */
  async next(signal: AbortSignal): Promise<NacosServerAddress> {
    await this.#refresh(signal)
    const server = this.#servers[this.#next % this.#servers.length]
    this.#next += 1
    if (server === undefined) {
      throw new Error(`${redactCredentials(this.#settings.endpoint ?? '')} returned no servers`)
    }
    this.#tried = formatServer(server)
    return server
  }

  /**
   * Handles a server's request to go elsewhere. Makes `host` the next server to try, if it is given
   * and in the list.
   */
  prefer(host: string | undefined): void {
    const index = this.#servers.findIndex((server) => server.host === host)
    if (index >= 0) this.#next = index
  }

  /**
   * Refreshes the server list from the Nacos address server, if one is configured. The old list is
   * kept if the request fails or returns no servers.
   */
  async #refresh(signal: AbortSignal): Promise<void> {
    const { endpoint } = this.#settings
    if (endpoint === undefined || this.#runtime.now() - this.#fetchedAt < LIST_TTL_MS) return
    const hasList = this.#servers.length > 0
    if (hasList) this.#fetchedAt = this.#runtime.now()
    try {
      const url = new URL(endpoint)
      const requestTimeout = new RequestTimeout(
        this.#runtime,
        hasList ? REFRESH_TIMEOUT_MS : FETCH_TIMEOUT_MS,
      )
      const { status, text } = await requestTimeout.run(
        (signal) => requestUrl(url, {}, signal),
        signal,
      )
      if (status !== 200) {
        throw new Error(`${redactCredentials(endpoint)} returned HTTP ${status}`)
      }
      const { servers } = parseServers(text.split(/\s+/))
      if (servers.length === 0) return
      const isNew = servers.map(formatServer).join() !== this.#servers.map(formatServer).join()
      if (isNew) this.#next = this.#runtime.firstServerIndex(servers.length)
      this.#servers = servers
      this.#fetchedAt = this.#runtime.now()
    } catch (error) {
      if (this.#servers.length === 0) throw error
    }
  }
}
