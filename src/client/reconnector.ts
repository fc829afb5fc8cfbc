import { toError } from '../kernel/errors.ts'
import type { ServerSource } from './server-rotation.ts'
import { NacosError } from './errors.ts'
import { RequestTimeout, untilAborted } from './timeouts.ts'
import { formatServer } from './servers.ts'
import type { TransportConnection, ConnectionListener } from './transport.ts'
import type { ClientRuntime } from './runtime.ts'

/** Opens a connection to one of the servers. `listener` is notified when it ends. */
export type OpenConnection<C extends TransportConnection> = (
  servers: ServerSource,
  listener: ConnectionListener,
  signal: AbortSignal,
) => Promise<C>

export interface ReconnectorDeps<C extends TransportConnection> {
  readonly runtime: ClientRuntime
  readonly servers: ServerSource
  readonly open: OpenConnection<C>
  /**
   * Called on each new connection to re-send the client's registrations, subscriptions or config
   * listeners.
   */
  readonly opened: (connection: C) => Promise<void>
  /**
   * Returns true if a lost connection must be re-established at once instead of on the next call.
   */
  readonly isNeeded: () => boolean
  /** Called on every change of the connection state. */
  readonly changed: (state: ReconnectorState) => void
}

export interface ReconnectorState {
  readonly state: 'idle' | 'connecting' | 'connected'
  /** The `host:port` of the current or most recent server. */
  readonly server: string | undefined
  /** The reason why there is no connection, if any. */
  readonly failure: Error | undefined
}

/**
 * The connect timeout while the server list is still empty, which happens when it comes from a
 * Nacos address server. It covers fetching the list, connecting and the handshake.
 */
const DISCOVERY_TIMEOUT_MS = 4_000
/**
 * The connect timeout when there are several servers. It is short so that a call has time to try
 * the next one.
 */
const FAILOVER_TIMEOUT_MS = 1_200
/**
 * Maximum number of times that the connect timeout is doubled. It doubles after each timed-out
 * attempt, because the servers may be overloaded.
 */
const DOUBLINGS_MAX = 4
/**
 * The connect timeout when there is only one server. It is long because a retry would only add to
 * that server's load.
 */
const SINGLE_TIMEOUT_MS = 16_000
const BACKOFF_STEP_MS = 100
const BACKOFF_STEPS_MAX = 50
/** A connection that lasts this long counts as stable and resets the backoff. */
const STABLE_MS = 10_000

/** Maintains a connection to one of the servers, and reconnects with backoff when it is lost. */
export class Reconnector<C extends TransportConnection> {
  readonly #deps: ReconnectorDeps<C>
  #state: ReconnectorState = { state: 'idle', server: undefined, failure: undefined }
  #connection: C | undefined
  /**
   * The connection that is being replaced. It is kept open until registrations and subscriptions
   * have been re-sent on the new connection, unless the server closes it first.
   */
  #previous: C | undefined
  #openedAt = 0
  /** The number of connection attempts since the last stable connection. */
  #attempts = 0
  /** The number of attempts that have timed out since the last successful one. */
  #timeouts = 0
  #triedAt = -Infinity
  readonly #waiting = new Set<(connection: C) => void>()
  #cancelTimer: () => void = () => undefined
  readonly #closed = new AbortController()

  constructor(deps: ReconnectorDeps<C>) {
    this.#deps = deps
  }

  get state(): ReconnectorState {
    return this.#state
  }

  /** The current connection, or undefined while disconnected. */
  get connection(): C | undefined {
    return this.#connection
  }

  /** Returns the current connection, connecting first if necessary. */
  async get(signal: AbortSignal): Promise<C> {
    if (this.#connection !== undefined) return this.#connection
    const { promise, resolve } = Promise.withResolvers<C>()
    this.#waiting.add(resolve)
    this.ensureConnecting()
    try {
      return await untilAborted(promise, signal)
    } finally {
      this.#waiting.delete(resolve)
    }
  }

  /** Starts connecting if the reconnector is idle. */
  ensureConnecting(): void {
    if (this.#state.state === 'idle' && !this.#closed.signal.aborted) this.#connect()
  }

  /**
   * Makes one attempt to switch to the next server. The current connection is used until the new
   * one is ready, and stays if the attempt fails. Does nothing while there is no connection.
   */
  move(): void {
    if (this.#connection !== undefined) this.#attempt(this.#connection)
  }

  close(): void {
    this.#closed.abort(new NacosError('CLOSED', 'the client is closed'))
    this.#cancelTimer()
    this.#connection?.close()
    this.#connection = undefined
    this.#closePrevious()
    this.#setState('idle', undefined)
  }

  #connect(): void {
    this.#setState('connecting', this.#state.failure)
    this.#cancelTimer = this.#deps.runtime.after(this.#backoffMs(), () => this.#attempt(undefined))
  }

  /**
   * Returns the delay before the next connection attempt. Each server is first tried once without
   * delay; the delay then grows with every further pass through the server list.
   */
  #backoffMs(): number {
    const { runtime, servers } = this.#deps
    const rounds = Math.floor(this.#attempts / Math.max(1, servers.size))
    // Apply jitter to half the delay, so that the clients of a failed server do not all reconnect
    // at once.
    const delay =
      Math.min(rounds, BACKOFF_STEPS_MAX) * BACKOFF_STEP_MS * (1 + runtime.random()) * 0.5
    return Math.max(0, this.#triedAt + delay - runtime.now())
  }

  #connectTimeoutMs(): number {
    const { size } = this.#deps.servers
    if (size === 1) return SINGLE_TIMEOUT_MS
    return (
      (size === 0 ? DISCOVERY_TIMEOUT_MS : FAILOVER_TIMEOUT_MS) *
      2 ** Math.min(this.#timeouts, DOUBLINGS_MAX)
    )
  }

  #attempt(old: C | undefined): void {
    const { runtime, servers, open } = this.#deps
    this.#attempts += 1
    this.#triedAt = runtime.now()
    let endCause: Error | undefined
    let connection: C | undefined
    const listener: ConnectionListener = {
      onEnd: (cause) => {
        endCause = cause
        if (connection !== undefined) this.#onLost(connection, cause)
      },
      onRedirect: (host) => {
        if (connection === undefined || connection !== this.#connection) return
        servers.prefer(host)
        this.move()
      },
    }
    const run = async (signal: AbortSignal): Promise<C> => {
      const opened = await open(servers, listener, signal)
      if (!signal.aborted) return opened
      opened.close()
      throw signal.reason
    }
    const onTimeout = (): Error => {
      this.#timeouts += 1
      const server = servers.lastTried
      return new NacosError('UNREACHABLE', `${server ?? 'the endpoint'} is not responding`, {
        server,
      })
    }
    new RequestTimeout(runtime, this.#connectTimeoutMs(), onTimeout)
      .run(run, this.#closed.signal)
      .then(
        (opened) => {
          connection = opened
          if (endCause === undefined) this.#adopt(opened, old)
          else {
            opened.close()
            this.#fail(endCause, old)
          }
        },
        (error: unknown) => this.#fail(error, old),
      )
  }

  #adopt(connection: C, old: C | undefined): void {
    if (
      this.#closed.signal.aborted ||
      (this.#connection !== undefined && this.#connection !== old)
    ) {
      connection.close()
      return
    }
    this.#retire()
    this.#connection = connection
    this.#timeouts = 0
    this.#openedAt = this.#deps.runtime.now()
    this.#setState('connected', undefined)
    for (const resolve of this.#waiting) resolve(connection)
    const end = (): void => {
      if (this.#connection === connection) this.#closePrevious()
    }
    this.#deps.opened(connection).then(end, end)
  }

  #fail(error: unknown, old: C | undefined): void {
    // If this attempt was to replace `old`, that connection is still open or its loss has started
    // another attempt.
    if (this.#closed.signal.aborted || old !== undefined || this.#connection !== undefined) return
    const failure = toError(error)
    this.#setState('connecting', failure)
    if (this.#shouldReconnect()) this.#connect()
    else {
      this.#closePrevious()
      this.#setState('idle', failure)
    }
  }

  #onLost(connection: C, cause: Error): void {
    if (this.#connection !== connection) return
    this.#retire()
    const { runtime, servers } = this.#deps
    // Other clients lost their connection too, so start with a short jittered delay.
    if (runtime.now() - this.#openedAt >= STABLE_MS) this.#attempts = servers.size
    this.#triedAt = runtime.now()
    this.#setState('idle', cause)
    if (this.#shouldReconnect()) this.#connect()
    else this.#closePrevious()
  }

  /**
   * Stops using the current connection. It stays open as `#previous`, so that the server keeps this
   * client's registrations until they are re-sent on a new connection. If an older connection is
   * already kept open for that purpose, the current one is closed.
   */
  #retire(): void {
    if (this.#previous === undefined) this.#previous = this.#connection
    else this.#connection?.close()
    this.#connection = undefined
  }

  #closePrevious(): void {
    this.#previous?.close()
    this.#previous = undefined
  }

  #shouldReconnect(): boolean {
    return this.#waiting.size > 0 || this.#deps.isNeeded()
  }

  #setState(state: ReconnectorState['state'], failure: Error | undefined): void {
    const connection = this.#connection
    const server = connection === undefined ? this.#state.server : formatServer(connection.server)
    this.#state = { state, server, failure }
    this.#deps.changed(this.#state)
  }
}
