/**
 * A server without authentication that listens only on loopback serves only its own host. A proxy
 * on that host would make the whole network its administrator, so the server refuses what a proxy
 * forwards for another host, unless `access.allow_unauthenticated` is set.
 */
import type { Settings } from '../settings/settings.ts'
import { readAccessMode } from './access-mode.ts'
import { isLoopbackOnly } from './listen-addresses.ts'

/** Returns true if the server must refuse other hosts for as long as it has no authentication. */
export function needsLoginForOthers({ server, access }: Settings): boolean {
  return isLoopbackOnly(server.listen) && !access.open
}

/**
 * Returns an error for settings that list a proxy whose clients the server would refuse. An upgrade
 * stops at that, before refused heartbeats can expire their instances.
 */
export function findRefusedProxy(
  settings: Settings,
): { readonly key: string; readonly message: string } | undefined {
  const { http, grpc, server } = settings
  const lists = {
    'http.proxies': http.proxies,
    'http.proxy_protocol_from': http.proxyProtocolFrom,
    'grpc.proxy_protocol_from': grpc.proxyProtocolFrom,
  }
  const [key] = Object.entries(lists).find(([, proxies]) => proxies.length > 0) ?? []
  if (key === undefined || !needsLoginForOthers(settings)) return undefined
  if (readAccessMode(server.dataDir) !== 'open') return undefined
  const message =
    'authentication is disabled, so the server refuses the clients of this proxy. Run ' +
    '`cairn auth enable`, or set access.allow_unauthenticated = true if the proxy does the login'
  return { key, message }
}
