import { NacosError } from './errors.ts'
import type { OpenConnection } from './reconnector.ts'
import type { NacosServerAddress } from './servers.ts'
import type { TransportConnection, ConnectionListener, Transport } from './transport.ts'
import type { ClientClock } from './runtime.ts'

/**
 * How long to wait for the preferred transport (gRPC) to connect before also trying the next one
 * (HTTP). Applies only until one transport has connected successfully.
 */
const FALLBACK_DELAY_MS = 1_000
/**
 * After this many consecutive connection failures with the transport that last worked, the other
 * transports are tried again, because the server may have been replaced by another version.
 */
const FAILURES_MAX = 5

const NOOP = (): void => undefined

/** Opens a connection to a server with a specific transport. */
export type OpenWithTransport<C extends TransportConnection> = (
  transport: Transport,
  server: NacosServerAddress,
  listener: ConnectionListener,
  signal: AbortSignal,
) => Promise<C>

/**
 * Creates a function that connects to the next server and detects which transport it supports. The
 * transport that last worked is tried first.
 */
export function createNegotiator<C extends TransportConnection>(
  transports: readonly Transport[],
  clock: ClientClock,
  open: OpenWithTransport<C>,
): OpenConnection<C> {
  let proven: Transport | undefined
  let failureCount = 0
  return async (servers, listener, signal) => {
    const server = await servers.next(signal)
    const others = transports.filter((transport) => transport !== proven)
    // Use only the proven transport, so that many clients do not load a restarting server with
    // both.
    const trustsProven = proven !== undefined && failureCount < FAILURES_MAX
    const order = proven === undefined ? others : trustsProven ? [proven] : [proven, ...others]
    failureCount += 1
    const delayMs = proven === undefined ? FALLBACK_DELAY_MS : Infinity
    const { promise, resolve, reject } = Promise.withResolvers<C>()
    const failures: unknown[] = []
    let started = 0
    let isSettled = false
    let cancelTimer = NOOP

    const tryNext = (): void => {
      cancelTimer()
      const index = started
      const transport = order[index]
      if (transport === undefined) return
      started += 1
      if (delayMs < Infinity) cancelTimer = clock.after(delayMs, tryNext)
      open(transport, server, listener, signal).then(
        (connection) => {
          cancelTimer()
          if (isSettled) connection.close()
          isSettled = true
          proven = transport
          failureCount = 0
          resolve(connection)
        },
        (error: unknown) => {
          failures[index] = error
          if (!isSettled) tryNext()
          // Report the first transport's error. Most servers support it, so it is the most
          // informative.
          if (Object.keys(failures).length === order.length) reject(failures[0])
        },
      )
    }
    tryNext()
    if (order.length === 0) throw new NacosError('INVALID', 'no transport is configured')
    return promise
  }
}
