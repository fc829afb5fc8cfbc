import { formatIpBytes, formatIPv6, hasPrefix, isIPv4, parseIpBytes, parseIPv6 } from './ip.ts'

/** The prefix `fe80::/10`. */
const LINK_LOCAL = Uint8Array.of(0xfe, 0x80)

export interface HostAndPort {
  /** An IP address without brackets, or a name that the caller must validate. */
  readonly host: string
  readonly port: number | undefined
}

/** The parts of `HOST:PORT` as they are written. */
export interface AddressParts {
  /** The host without brackets. May be empty. */
  readonly host: string
  readonly isBracketed: boolean
  readonly port: string | undefined
}

/**
 * Splits `HOST`, `HOST:PORT`, `[HOST]` or `[HOST]:PORT` without validating the parts, for callers
 * with their own rules. Returns undefined for any other form, such as a bare IPv6 address.
 */
export function splitAddress(text: string): AddressParts | undefined {
  const [, literal, name, port] = /^(?:\[([^\]]+)\]|([^:[\]]*))(?::([^:]*))?$/.exec(text) ?? []
  const host = literal ?? name
  return host === undefined ? undefined : { host, isBracketed: literal !== undefined, port }
}

/**
 * Splits `HOST`, `HOST:PORT`, `[IPV6]` or `[IPV6]:PORT`. An IPv6 address without brackets has no
 * port. Returns undefined for invalid input, including a port outside 1…65535.
 */
export function splitHostAndPort(text: string): HostAndPort | undefined {
  if (parseIPv6(text) !== undefined) return { host: text, port: undefined }
  const { host = '', isBracketed = false, port: digits } = splitAddress(text) ?? {}
  if (host === '' || (isBracketed && parseIpBytes(host) === undefined)) return undefined
  if (digits === undefined) return { host, port: undefined }
  const port = Number(digits)
  if (!/^\d{1,5}$/.test(digits) || port === 0 || port > 65_535) return undefined
  return { host, port }
}

/**
 * Parses an IP address, with or without brackets, into its canonical form (RFC 5952). Returns
 * undefined for invalid input.
 */
export function parseIpAddress(text: string): string | undefined {
  if (isIPv4(text)) return text
  const bytes = parseIPv6(text.replace(/^\[(.*)\]$/, '$1'))
  return bytes === undefined ? undefined : formatIPv6(bytes)
}

/**
 * Returns the spelling in which the hosts of instances are compared. The registry stores hosts as
 * clients send them: Java writes all eight groups of an IPv6 address and may append a zone ID, and
 * Spring adds brackets.
 *
 * An IPv6 address is written as in RFC 5952, an IPv4-mapped one as IPv4, and a name in lower case.
 * A zone ID names an interface of the client, so only a link-local address keeps it.
 */
export function canonicalHost(host: string): string {
  if (!host.includes(':')) return host.toLowerCase()
  const unbracketed = host.startsWith('[') && host.endsWith(']') ? host.slice(1, -1) : host
  const [literal = ''] = unbracketed.split('%', 1)
  const bytes = parseIPv6(literal)
  if (bytes === undefined) return host.toLowerCase()
  const zone = hasPrefix(bytes, LINK_LOCAL, 10) ? unbracketed.slice(literal.length) : ''
  return formatIpBytes(bytes) + zone
}

/** Returns true if two spellings mean the same IP address or host name. */
export function isSameHost(a: string, b: string): boolean {
  return a === b || canonicalHost(a) === canonicalHost(b)
}

/**
 * Formats an address as `host:port`, with brackets around an IPv6 address. The host may already
 * have them, because the registry stores hosts as clients send them.
 */
export function formatAddress(host: string, port: string | number): string {
  return `${host.includes(':') && !host.startsWith('[') ? `[${host}]` : host}:${port}`
}

/** Returns true for an IP address of the loopback interface, which no other host can reach. */
export function isLoopback(address: string): boolean {
  return address === '::1' || /^(::ffff:)?127\./.test(address)
}
