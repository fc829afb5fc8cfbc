import type { GrpcPayload } from '../../core/nacos/grpc/payload.ts'
import { parseJsonObject } from '../../core/nacos/json.ts'
import { NacosError } from '../errors.ts'
import { sleepUnlessAborted, untilAborted } from '../timeouts.ts'
import { USER_AGENT } from '../base-connection.ts'
import { getStringField, type ResponseFields } from '../json.ts'
import { formatServer, type NacosServerAddress } from '../servers.ts'
import type { ConnectionListener } from '../transport.ts'
import { unreachableError } from '../unreachable.ts'
import type { TransportDeps } from '../runtime.ts'
import { parseGrpcResponse, GrpcResponseError } from './response.ts'
import { GrpcChannel } from './channel.ts'

/** Idle time after which the client sends a health check to the server. */
const IDLE_MS = 5_000
const HEALTH_TIMEOUT_MS = 6_000
const SETUP_POLL_MS = 50

export interface PushListener extends ConnectionListener {
  /** Called for each server push, after the push has been acknowledged. */
  pushed(type: string, body: ResponseFields): void
}

/**
 * A Nacos gRPC connection to one server, with handshake, health checks and push acknowledgement.
 */
export class GrpcClientConnection {
  readonly server: NacosServerAddress
  readonly #deps: TransportDeps
  readonly #listener: PushListener
  #channel: GrpcChannel | undefined
  #lastReceivedAt: number
  #isOpen = false
  #isEnded = false
  #onSetupAck: (() => void) | undefined
  #stopHealthCheck: () => void = () => undefined

  private constructor(server: NacosServerAddress, deps: TransportDeps, listener: PushListener) {
    this.server = server
    this.#deps = deps
    this.#listener = listener
    this.#lastReceivedAt = deps.clock.now()
  }

  /**
   * Connects and performs the Nacos handshake. `module` tells the server whether the connection is
   * for naming or for configs.
   */
  static async open(
    server: NacosServerAddress,
    module: 'naming' | 'config',
    deps: TransportDeps,
    listener: PushListener,
    signal: AbortSignal,
  ): Promise<GrpcClientConnection> {
    const connection = new GrpcClientConnection(server, deps, listener)
    try {
      await connection.#connect(module, signal)
    } catch (error) {
      connection.close()
      if (signal.aborted || error instanceof NacosError) throw error
      throw unreachableError(server, error)
    }
    connection.#isOpen = true
    connection.#checkHealth()
    return connection
  }

  get localAddress(): string {
    return this.#channel?.localAddress ?? ''
  }

  /** Sends a request with the access token. Rejects with a `NacosError`. */
  async request(type: string, body: object, signal: AbortSignal): Promise<ResponseFields> {
    return this.#deps.access.run(this.server, signal, async (token) => {
      try {
        return await this.#request(type, body, signal, token)
      } catch (error) {
        if (signal.aborted) throw signal.reason
        if (!(error instanceof GrpcResponseError)) {
          // End the connection now, so that the caller can switch to another immediately.
          if (this.#channel?.isOpen !== true) this.#end(error)
          throw unreachableError(this.server, error)
        }
        if (error.isAboutConnection) this.#end(error)
        throw error.toNacosError(formatServer(this.server))
      }
    })
  }

  close(): void {
    this.#isEnded = true
    this.#stopHealthCheck()
    this.#channel?.close(new Error('closed by this client'))
  }

  async #connect(module: string, signal: AbortSignal): Promise<void> {
    const { settings } = this.#deps
    const listener = {
      onMessage: (message: GrpcPayload) => this.#onMessage(message),
      onGoaway: (cause: Error) => this.#onGoaway(cause),
      onEnd: (cause: Error) => this.#end(cause),
    }
    this.#channel = await GrpcChannel.open(this.server, settings.tls, listener, signal)
    const check = await this.#request('ServerCheckRequest', {}, signal)
    const setupAck = Promise.withResolvers<void>()
    this.#onSetupAck = setupAck.resolve
    this.#channel.send('ConnectionSetupRequest', {
      clientVersion: USER_AGENT,
      tenant: settings.namespace,
      labels: { source: 'sdk', module, AppName: settings.app ?? 'unknown' },
      abilityTable: {},
      module: 'internal',
    })
    const sendsAck = check.get('supportAbilityNegotiation') === true
    await (sendsAck ? untilAborted(setupAck.promise, signal) : this.#pollUntilRegistered(signal))
    if (this.#isEnded) throw new Error('the server closed the connection')
  }

  /**
   * Repeats a health check request until the server recognizes the new connection. This is needed
   * for older servers, which do not acknowledge `ConnectionSetupRequest`.
   */
  async #pollUntilRegistered(signal: AbortSignal): Promise<void> {
    for (;;) {
      try {
        await this.#request('HealthCheckRequest', {}, signal)
        return
      } catch (error) {
        if (!(error instanceof GrpcResponseError) || !error.isAboutConnection) throw error
      }
      await sleepUnlessAborted(this.#deps.clock, SETUP_POLL_MS, signal)
    }
  }

  async #request(
    type: string,
    body: object,
    signal: AbortSignal,
    token?: string,
  ): Promise<ResponseFields> {
    if (this.#channel === undefined || this.#isEnded) throw new Error('the connection is closed')
    const { app } = this.#deps.settings
    const headers = { ...(token !== undefined && { accessToken: token }), ...(app && { app }) }
    const response = await this.#channel.request(type, body, headers, signal)
    this.#lastReceivedAt = this.#deps.clock.now()
    return parseGrpcResponse(response)
  }

  /**
   * Handles a server push. Acknowledges first, so that a failing listener cannot prevent the
   * acknowledgement.
   */
  #onMessage({ type, body }: GrpcPayload): void {
    this.#lastReceivedAt = this.#deps.clock.now()
    if (type === 'SetupAckRequest') {
      this.#onSetupAck?.()
      return
    }
    const fields: ResponseFields = parseJsonObject(body) ?? new Map()
    const ack = { resultCode: 200, errorCode: 0, success: true }
    const requestId = getStringField(fields, 'requestId')
    this.#channel?.send(type.replace(/Request$/, 'Response'), { ...ack, requestId })
    if (this.#isEnded) return
    if (type !== 'ConnectResetRequest') this.#listener.pushed(type, fields)
    else this.#listener.onRedirect(getStringField(fields, 'serverIp') || undefined)
  }

  /** Sends a health check whenever the connection has been idle for `IDLE_MS`. */
  #checkHealth(): void {
    if (this.#isEnded) return
    const { clock } = this.#deps
    const idle = clock.now() - this.#lastReceivedAt
    if (idle < IDLE_MS) {
      this.#stopHealthCheck = clock.after(IDLE_MS - idle, () => this.#checkHealth())
      return
    }
    const timeout = new AbortController()
    const sentAt = clock.now()
    const cancelTimer = clock.after(HEALTH_TIMEOUT_MS, () => timeout.abort(noResponseError()))
    this.#stopHealthCheck = () => {
      cancelTimer()
      timeout.abort(new Error('the connection is closed'))
    }
    this.#request('HealthCheckRequest', {}, timeout.signal).then(
      () => {
        cancelTimer()
        this.#checkHealth()
      },
      (error: unknown) => {
        // Any other message received meanwhile also proves that a busy server is alive.
        if (timeout.signal.aborted && this.#lastReceivedAt > sentAt) this.#checkHealth()
        else this.#end(error)
      },
    )
  }

  /**
   * Handles an HTTP/2 GOAWAY frame. During the handshake, it closes the connection. Afterwards, it
   * calls the listener's `onEnd` but leaves the channel open, so that the server keeps this
   * client's registrations until `close` is called.
   */
  #onGoaway(cause: Error): void {
    if (!this.#isOpen) this.#end(cause)
    if (this.#isEnded) return
    this.#isEnded = true
    this.#stopHealthCheck()
    this.#listener.onEnd(unreachableError(this.server, cause))
  }

  #end(cause: unknown): void {
    if (this.#isEnded) return
    this.close()
    this.#onSetupAck?.()
    if (this.#isOpen) this.#listener.onEnd(unreachableError(this.server, cause))
  }
}

function noResponseError(): Error {
  return new Error('the server is not responding')
}
