import { createSocket } from 'node:dgram'
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { CairnError, errorMessage } from '../../../kernel/errors.ts'
import { isLoopbackOnly } from '../../server/listen-addresses.ts'
import type { ClientCommandContext } from '../command-types.ts'

/** The destination port for the route lookup. Any port works, because no packet is sent. */
const PORT = 8848

/**
 * Returns the address that `:PORT` stands for: this host's address on the route to the server,
 * or to the first listed member that is not reached over loopback.
 * Throws `unavailable` if the server's name does not resolve or there is no route.
 */
export async function localAddressFor({
  url,
  servers,
}: Pick<ClientCommandContext, 'url' | 'servers'>): Promise<string> {
  // The address identifies instances, so it must not depend on which member is up.
  const results: string[] = []
  let failure: unknown
  for (const server of servers?.servers ?? [url]) {
    try {
      const address = await addressOnRouteTo(server)
      if (!isLoopbackOnly([address])) return address
      results.push(address)
    } catch (error) {
      failure ??= error
    }
  }
  if (failure !== undefined || results[0] === undefined) throw failure
  return results[0]
}

async function addressOnRouteTo(serverUrl: string): Promise<string> {
  const host = new URL(serverUrl).hostname.replace(/^\[(.*)\]$/, '$1')
  try {
    return await sourceAddressTo(host, 'ipv4first')
  } catch (error) {
    const problem = `cannot determine this host's address on the route to ${host}`
    throw new CairnError('unavailable', `${problem}: ${errorMessage(error)}`)
  }
}

/** Returns the source address that the routing table selects for `host`. */
export async function sourceAddressTo(
  host: string,
  order: 'ipv4first' | 'verbatim' = 'verbatim',
): Promise<string> {
  const { address, family } = await lookup(host, { order })
  const socket = createSocket(family === 6 ? 'udp6' : 'udp4')
  try {
    socket.connect(PORT, address)
    await once(socket, 'connect')
    return socket.address().address
  } finally {
    socket.close()
  }
}
