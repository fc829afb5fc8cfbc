import { formatIPv6, isIPv4, parseIpBytes, parseIPv6 } from './ip.ts'

export interface HostAndPort {
  /** An IP address without brackets, or a name that the caller must validate. */
  readonly host: string
  readonly port: number | undefined
}

/**
 * Splits `HOST`, `HOST:PORT`, `[IPV6]` or `[IPV6]:PORT`. An IPv6 address without brackets has no
 * port. Returns undefined for invalid input, including a port outside 1…65535.
 */
export function splitHostAndPort(text: string): HostAndPort | undefined {
  if (parseIPv6(text) !== undefined) return { host: text, port: undefined }
  const [, literal, name, digits] = /^(?:\[([^\]]+)\]|([^:[\]]+))(?::(\d{1,5}))?$/.exec(text) ?? []
  const host = literal !== undefined && parseIpBytes(literal) !== undefined ? literal : name
  const port = digits === undefined ? undefined : Number(digits)
  if (host === undefined || port === 0 || (port ?? 0) > 65_535) return undefined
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

/** Formats an address as `host:port`, with brackets around an IPv6 address. */
export function formatAddress(host: string, port: string | number): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`
}
