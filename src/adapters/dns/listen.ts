import { once } from 'node:events'
import type { Server } from 'node:net'
import { tcpDescriptor } from './node-handles.ts'
import type { SocketKeeper } from './socket-keeper.ts'

/** True if sockets can share a port and its traffic (SO_REUSEPORT). macOS does not support it. */
export const CAN_SHARE_PORTS: boolean = process.platform === 'linux'

/**
 * Listens on a port shared with the other DNS workers (SO_REUSEPORT) and returns the bound port
 * number. Reuses a kept socket if there is one. Rejects with the system error.
 */
export async function listenOn(
  server: Server,
  address: string,
  port: number,
  keeper: SocketKeeper | undefined,
): Promise<number> {
  const endpoint = { kind: 'tcp', address, port } as const
  const fd = keeper?.open(endpoint)
  const options = {
    host: address,
    port,
    reusePort: CAN_SHARE_PORTS,
    ipv6Only: address.includes(':'),
  }
  await once(server.listen(fd === undefined ? options : { fd }), 'listening')
  if (fd === undefined) keeper?.keep(endpoint, tcpDescriptor(server))
  const at = server.address()
  return typeof at === 'object' && at !== null ? at.port : port
}
