import { createSocket } from 'node:dgram'
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { ignore, CairnError, errorMessage } from '../../../kernel/errors.ts'
import { isLoopbackOnly } from '../../server/listen-addresses.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { isSameHost } from '../../../kernel/address.ts'
import { callRoute } from '../../remote/api-client.ts'
import { warn } from '../changes.ts'

/** The destination port for the route lookup. Any port works, because no packet is sent. */
const PORT = 8848
/** Registering must not depend on the lookup for a warning. */
const LOOKUP_MS = 2_000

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

/** Warns if the server sees this host under another address than `:PORT` stands for. */
export async function warnOfTranslation(context: ClientCommandContext, own: string): Promise<void> {
  const me = await callRoute(context.url, 'GET /me', {}, AbortSignal.timeout(LOOKUP_MS)).catch(
    ignore,
  )
  const seen = me?.clientAddress
  // A member on this host, or a proxy on the server's, tells nothing about the network.
  if (!seen || isSameHost(seen, own) || isLoopbackOnly([seen])) return
  warn(
    context,
    `:PORT stands for ${own}, but the server sees this host as ${seen}. ` +
      'In a container or behind NAT, give the ADDRESS:PORT that callers can reach',
  )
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
