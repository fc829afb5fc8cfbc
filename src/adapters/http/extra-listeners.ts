import { once } from 'node:events'
import type { Server } from 'node:http'
import { createServer, type Server as NetServer } from 'node:net'

export interface ListenAddress {
  readonly host: string
  readonly port: number
  readonly ipv6Only: boolean
  readonly backlog: number
}

export interface ExtraListener {
  readonly listener: NetServer
  /** Stops accepting connections. Resolves when all connections of this listener are closed. */
  close(): Promise<void>
}

/**
 * Listens on another host and port, and passes the accepted connections to the existing HTTP
 * `server`. Creating a second HTTP server instead would rebuild all routes, which takes a tenth of
 * the startup time.
 */
export async function addExtraListener(
  server: Server,
  address: ListenAddress,
): Promise<ExtraListener> {
  // The same options that Node's HTTP server uses for its own listener.
  const listener = createServer({ allowHalfOpen: true, noDelay: true }, (socket) => {
    server.emit('connection', socket)
  })
  listener.listen(address)
  await once(listener, 'listening')
  return {
    listener,
    close: () =>
      new Promise((resolve) => {
        listener.close(() => resolve())
      }),
  }
}
