import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { isIPv4 } from '../../../kernel/ip.ts'
import { textReply, type HttpReply } from './send.ts'

const TWO_HOSTS = textReply('the request has more than one Host header\n', 400)
const UNKNOWN_HOST = textReply(
  'the Host header is not allowed: add the host name to http.hosts, or use an IP address\n',
  421,
)
const CONSOLE_HEADER = 'cairn-console'
const CROSS_ORIGIN = textReply('cross-origin write requests are not allowed\n', 403)

/**
 * Guards against cross-site request forgery and DNS rebinding. Returns an error response for a
 * cross-origin write or for a Host name that is not in `hosts`, and undefined otherwise. If `hosts`
 * is undefined, any name is accepted. CORS alone is not enough, because forms need no preflight.
 * Nacos clients are unaffected: they send neither `Origin` nor `Sec-Fetch-Site`.
 */
export function checkOrigin(
  { method, headers }: Pick<IncomingMessage, 'method' | 'headers'>,
  hosts: ReadonlySet<string> | undefined,
): HttpReply | undefined {
  const { host = '' } = headers
  // Node joins duplicate headers with commas.
  if (host.includes(',')) return TWO_HOSTS
  if (hosts !== undefined && !isAllowedHost(host, hosts)) return UNKNOWN_HOST
  return method !== 'GET' && method !== 'HEAD' && isCrossOrigin(headers) ? CROSS_ORIGIN : undefined
}

/**
 * Returns true if the Host header is allowed. IP addresses and `localhost` (RFC 6761 §6.3) are
 * always allowed, because DNS rebinding cannot affect them.
 */
function isAllowedHost(host: string, hosts: ReadonlySet<string>): boolean {
  if (host === '' || host.startsWith('[')) return true
  const portAt = host.indexOf(':')
  const name = portAt === -1 ? host : host.slice(0, portAt)
  // Nearly all clients connect by IP address.
  if (isIPv4(name)) return true
  const lower = name.toLowerCase()
  const canonical = lower.endsWith('.') ? lower.slice(0, -1) : lower
  return (
    isIPv4(canonical) ||
    canonical === 'localhost' ||
    canonical.endsWith('.localhost') ||
    hosts.has(canonical) ||
    hosts.values().some((entry) => entry.startsWith('*.') && canonical.endsWith(entry.slice(1)))
  )
}

function isCrossOrigin(headers: IncomingHttpHeaders): boolean {
  const { origin, host, 'sec-fetch-site': site } = headers
  // `Sec-Fetch-Site` takes precedence, because a proxy may have rewritten Host.
  if (site !== undefined) return site !== 'same-origin' && site !== 'none'
  // Browsers omit `Sec-Fetch-Site` over plain HTTP. The console sends a custom header, which a
  // cross-origin page could send only after a preflight, and preflights always fail.
  if (headers[CONSOLE_HEADER] !== undefined) return false
  return origin !== undefined && origin.slice(origin.indexOf('://') + 3) !== host
}
