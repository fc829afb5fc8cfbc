import { CairnError } from '../../../kernel/errors.ts'
import { parseIPv4, parseIPv6 } from '../../../kernel/ip.ts'
import { ipLabel } from '../labels.ts'
import { parseName } from '../name.ts'
import type { BlockBuilder } from './block-builder.ts'
import { canonicalHost } from '../../../kernel/address.ts'

const DOT = 0x2e

/**
 * Parses an IPv4 or IPv4-mapped address to an unsigned 32-bit number, or returns −1. Does minimal
 * validation, because hosts were validated at registration and this runs for every instance
 * whenever its service changes.
 */
export function ipv4ToNumber(host: string): number {
  let value = 0
  let octet = -1
  let dots = 0
  for (let i = 0; i < host.length; i++) {
    const char = host.charCodeAt(i)
    if (char === DOT) {
      if (octet < 0 || ++dots > 3) return -1
      value = value * 256 + octet
      octet = -1
    } else {
      if (char < 0x30 || char > 0x39) return mappedToNumber(host)
      octet = (octet < 0 ? 0 : octet * 10) + char - 0x30
      if (octet > 255) return -1
    }
  }
  return dots === 3 && octet >= 0 ? value * 256 + octet : -1
}

/** Returns the IPv4 address in an IPv4-mapped address, or −1 for any other host. */
export function mappedToNumber(host: string): number {
  const parsed = host.includes(':') ? parseNonIPv4Host(host) : undefined
  return parsed?.family === 6 ? parsed.mapped : -1
}

/** A parsed instance host that is not an IPv4 literal: an IPv6 address or a hostname. */
export type NonIPv4Host =
  | {
      readonly family: 6
      readonly octets: Uint8Array
      readonly label: string
      /** The IPv4 address in an IPv4-mapped address, and otherwise −1. */
      readonly mapped: number
    }
  | {
      readonly family: 'name'
      /** The hostname in wire format, or undefined if it is not a valid hostname. */
      readonly target: Uint8Array | undefined
    }

/**
 * Maximum number of entries in one generation of the cache of parsed IPv6 addresses and hostnames.
 * When the current generation is full, it replaces the previous one. Such hosts are few and recur
 * often.
 */
const HOST_CACHE_MAX = 16_384
let youngCache = new Map<string, NonIPv4Host>()
let oldCache = new Map<string, NonIPv4Host>()

export function parseNonIPv4Host(host: string): NonIPv4Host {
  const cached = youngCache.get(host)
  if (cached !== undefined) return cached
  const parsed = oldCache.get(host) ?? parseUncached(host)
  if (youngCache.size >= HOST_CACHE_MAX) {
    oldCache = youngCache
    youngCache = new Map()
  }
  youngCache.set(host, parsed)
  return parsed
}

function parseUncached(host: string): NonIPv4Host {
  const canonical = canonicalHost(host)
  const mapped = host.includes(':') ? (parseIPv4(canonical) ?? -1) : -1
  const literal = mapped < 0 ? canonical : `::ffff:${canonical}`
  const octets = parseIPv6(literal)
  if (octets === undefined) return { family: 'name', target: parseTarget(host) }
  return { family: 6, octets, label: ipLabel(literal) ?? '', mapped }
}

/**
 * Matches hostnames that resolvers accept: letters, digits, inner hyphens and `_` (RFC 1123 §2.1).
 */
const HOST_NAME =
  /^(?:[a-z0-9_](?:[a-z0-9_-]*[a-z0-9_])?\.)*[a-z0-9_](?:[a-z0-9_-]*[a-z0-9_])?\.?$/i

function parseTarget(host: string): Uint8Array | undefined {
  if (!HOST_NAME.test(host)) return undefined
  try {
    return parseName(host)
  } catch (error) {
    if (error instanceof CairnError) return undefined
    throw error
  }
}

/** Map key for an IP address, equal for all notations of the same address. */
export type AddressId = number | string

/** Returns the `AddressId` of an IP address, or undefined for a hostname. */
export function addressIdOf(host: string): AddressId | undefined {
  const v4 = ipv4ToNumber(host)
  // A signed 32-bit integer needs no heap allocation as a Map key.
  if (v4 >= 0) return v4 | 0
  const parsed = parseNonIPv4Host(host)
  return parsed.family === 6 ? parsed.label : undefined
}

/**
 * Returns the DNS label for an instance's IP address, such as `10-0-0-6`, or undefined for a
 * hostname.
 */
export function hostLabelOf(host: string): string | undefined {
  if (ipv4ToNumber(host) >= 0) return canonicalHost(host).replaceAll('.', '-')
  const parsed = parseNonIPv4Host(host)
  return parsed.family === 6 ? parsed.label : undefined
}

/** Returns the 4 or 16 octets of an IP address, or undefined for a hostname. */
export function hostAddressOctets(host: string): Uint8Array | undefined {
  const v4 = ipv4ToNumber(host)
  if (v4 >= 0) return Uint8Array.of(v4 >>> 24, v4 >>> 16, v4 >>> 8, v4)
  const parsed = parseNonIPv4Host(host)
  return parsed.family === 6 ? parsed.octets : undefined
}

/**
 * Appends the 4 or 16 octets of an IP address to `builder`. Does nothing if `host` is a hostname.
 */
export function pushAddress(builder: BlockBuilder, host: string): void {
  const v4 = ipv4ToNumber(host)
  if (v4 >= 0) {
    builder.pushU32(v4)
    return
  }
  const parsed = parseNonIPv4Host(host)
  if (parsed.family === 6) builder.pushBytes(parsed.octets)
}

/**
 * Returns true if the host is an IP address or a valid hostname. Other hosts cannot appear in DNS
 * records.
 */
export function isPublishableHost(host: string): boolean {
  if (ipv4ToNumber(host) >= 0) return true
  const parsed = parseNonIPv4Host(host)
  return parsed.family === 6 || parsed.target !== undefined
}
