import { parseJsonObject } from '../../core/nacos/json.ts'
import { toError } from '../../kernel/errors.ts'
import { NacosError, type NacosErrorCode } from '../errors.ts'
import { sendNacosRequest, type NacosHttpResponse, type NacosHttpRequest } from '../http.ts'
import { RequestTimeout } from '../timeouts.ts'
import { USER_AGENT } from '../base-connection.ts'
import { formatServer, type NacosServerAddress } from '../servers.ts'
import type { ConnectionListener } from '../transport.ts'
import type { ClientClock, TransportDeps } from '../runtime.ts'

/** Presents HTTP requests to one server as a connection that can be closed. */
export class HttpClientConnection {
  readonly server: NacosServerAddress
  readonly localAddress: string
  readonly clock: ClientClock
  readonly #deps: TransportDeps
  readonly #listener: ConnectionListener
  readonly #closeController = new AbortController()

  constructor(
    server: NacosServerAddress,
    localAddress: string,
    deps: TransportDeps,
    listener: ConnectionListener,
  ) {
    this.server = server
    this.localAddress = localAddress
    this.clock = deps.clock
    this.#deps = deps
    this.#listener = listener
  }

  /**
   * Sends a request with the access token. Rejects with a `NacosError` unless the status is 200 or
   * in `expected`.
   */
  request(
    request: NacosHttpRequest,
    signal: AbortSignal,
    expected: readonly number[] = [],
  ): Promise<NacosHttpResponse> {
    const { access, settings } = this.#deps
    return access.run(this.server, signal, async (token) => {
      const query = { ...request.query, ...(token !== undefined && { accessToken: token }) }
      const headers = { 'user-agent': USER_AGENT, ...request.headers }
      const response = await sendNacosRequest(
        this.server,
        { ...request, query, headers },
        settings.httpTls,
        signal,
      )
      if (response.status === 200 || expected.includes(response.status)) return response
      throw responseError(this.server, response)
    })
  }

  /**
   * Sends a background request, such as a heartbeat, that aborts on timeout or when the connection
   * closes.
   */
  requestInBackground(request: NacosHttpRequest): Promise<NacosHttpResponse> {
    return this.withTimeout(this.#deps.settings.timeout, (signal) => this.request(request, signal))
  }

  /**
   * Runs an operation that aborts after `ms`, when the connection closes or when `signal` aborts.
   */
  withTimeout<T>(
    ms: number,
    run: (signal: AbortSignal) => Promise<T>,
    signal?: AbortSignal,
  ): Promise<T> {
    return new RequestTimeout(this.clock, ms).run(run, this.#closeController.signal, signal)
  }

  get isClosed(): boolean {
    return this.#closeController.signal.aborted
  }

  /** Calls `run` after `ms` unless the connection has closed. A rejection ends the connection. */
  schedule(ms: number, run: () => Promise<void>): () => void {
    return this.clock.after(ms, () => {
      if (!this.isClosed) run().catch((error: unknown) => this.end(error))
    })
  }

  end(cause: unknown): void {
    if (this.isClosed) return
    this.close()
    this.#listener.onEnd(toError(cause))
  }

  close(): void {
    this.#closeController.abort(new NacosError('CLOSED', 'the connection is closed'))
  }
}

/** Returns the error for a response with an unexpected status. */
export function responseError(
  server: NacosServerAddress,
  { status, text }: NacosHttpResponse,
): NacosError {
  const name = formatServer(server)
  const message = parseJsonObject(text)?.get('message')
  const detail = (typeof message === 'string' ? message : text).trim().slice(0, 200)
  return new NacosError(
    codeOf(status),
    `${name} rejected the request: ${detail || `HTTP ${status}`}`,
    {
      server: name,
    },
  )
}

function codeOf(status: number): NacosErrorCode {
  if (status === 401 || status === 403) return 'DENIED'
  return status >= 500 ? 'UNREACHABLE' : 'INVALID'
}
