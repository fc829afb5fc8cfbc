import type { Server } from 'node:http'
import type { Socket } from 'node:net'
import type { ProxyProtocolReader } from '../proxy/proxy-protocol.ts'

/**
 * Makes an HTTP server read the PROXY protocol before its `connection` listeners run. Call this
 * after creating a `TlsListener`, because the header precedes the TLS handshake. `accept` is
 * described in `TlsListenerOptions`.
 */
export function acceptProxyProtocol(
  server: Server,
  reader: ProxyProtocolReader,
  accept: () => number,
): void {
  const listeners = server.listeners('connection')
  server.removeAllListeners('connection')
  server.on('connection', (socket: Socket) => {
    const madeAfter = accept()
    reader.accept(socket, () => {
      for (const listener of listeners) Reflect.apply(listener, server, [socket, madeAfter])
    })
  })
}
