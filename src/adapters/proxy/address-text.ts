import { formatIPv6, hasPrefix } from '../../kernel/ip.ts'

/** The prefix of IPv4-mapped IPv6 addresses, `::ffff:0:0/96`. */
const MAPPED = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff)

/**
 * Formats a 4-byte or 16-byte address canonically, so that a client has one name in limits and
 * logs. An IPv4-mapped address, as dual-stack proxies report it, is formatted as IPv4.
 */
export function formatIpBytes(bytes: Uint8Array): string {
  if (bytes.length === 4) return bytes.join('.')
  return hasPrefix(bytes, MAPPED, 96) ? bytes.subarray(12).join('.') : formatIPv6(bytes)
}
