import { formatAddress, splitHostAndPort } from '../../../kernel/address.ts'
import { formatIPv6, isIPv4, parseIPv6 } from '../../../kernel/ip.ts'

export interface UpstreamAddress {
  /** The upstream's IPv4 or IPv6 address. */
  readonly address: string
  readonly port: number
}

const DNS_PORT = 53

/** Matches the zone ID of a link-local address: an interface name or number (RFC 4007 §11). */
const ZONE_ID = /^%[^\s%/[\]]{1,15}$/

/**
 * Parses an upstream address such as `10.0.0.2`, `10.0.0.2:5353`, `2001:db8::1`,
 * `[2001:db8::1]:5353` or `fe80::1%eth0`. Returns undefined if it is invalid. Normalizes the
 * address to the system's notation, because addresses are later compared as strings.
 */
export function parseUpstream(text: string): UpstreamAddress | undefined {
  // The zone ID ends at the closing bracket, or else at the end of the text.
  const [, start = '', zone = '', rest = ''] = /^([^%\]]*)(%[^\]]*)?(.*)$/s.exec(text) ?? []
  const { host = '', port = DNS_PORT } = splitHostAndPort(start + rest) ?? {}
  const isV4 = zone === '' && !text.startsWith('[') && isIPv4(host)
  const address = isV4 ? host : normalizeIPv6(host, zone)
  if (address === undefined) return undefined
  // The unspecified address is not a valid destination.
  return address === '0.0.0.0' || address === '::' ? undefined : { address, port }
}

/**
 * Normalizes an IPv6 literal, or returns undefined if it is invalid. Only link-local addresses may
 * have a zone ID.
 */
function normalizeIPv6(literal: string, zone: string): string | undefined {
  const octets = parseIPv6(literal)
  if (octets === undefined) return undefined
  const isLinkLocal = octets[0] === 0xfe && ((octets[1] ?? 0) & 0xc0) === 0x80
  if (zone !== '' && !(isLinkLocal && ZONE_ID.test(zone))) return undefined
  // An IPv4-mapped address is reached over IPv4.
  return formatIPv6(octets).replace(/^::ffff:(?=.*\.)/, '') + zone
}

export function formatUpstream({ address, port }: UpstreamAddress): string {
  return formatAddress(address, port)
}

/** Maximum number of name servers used from resolv.conf, as in glibc (resolv.conf(5)). */
const NAMESERVERS_MAX = 3

/** Returns the name servers of a resolv.conf file, skipping invalid addresses. */
export function parseResolvConf(text: string): readonly UpstreamAddress[] {
  const servers = [...text.matchAll(/^[ \t]*nameserver[ \t]+(\S+)/gm)]
    .map(([, address = '']) => parseUpstream(address))
    .filter((server) => server !== undefined)
  return servers.slice(0, NAMESERVERS_MAX)
}

/** Returns true if a resolv.conf file declares its name servers equivalent. */
export function hasRotateOption(text: string): boolean {
  return /^[ \t]*options[^\n#;]*[ \t]rotate\b/m.test(text)
}
