import { IPV6_KEY, type Instance } from '../../registry/instance.ts'
import { POLICY_KEYS, readPolicy } from '../../registry/policy-keys.ts'
import type { ServiceSettings } from '../../registry/state.ts'
import { ipv4ToNumber, parseNonIPv4Host } from './address.ts'

/**
 * Returns true if a service's AAAA answers include the addresses from `IPv6` metadata. This is
 * opt-in, because the key is set automatically, even if the application does not listen on the
 * address, and clients prefer IPv6.
 */
export function usesMetadataIPv6({ metadata }: Pick<ServiceSettings, 'metadata'>): boolean {
  return readPolicy(metadata, POLICY_KEYS.ipv6) === true
}

/** The longest notation of an IPv6 address, with brackets and the name of a Linux interface. */
const TEXT_MAX = 63

/**
 * Returns the second address of an instance that is registered with an IPv4 address. Returns
 * undefined if the metadata has no IPv6 address to which a client could connect.
 */
export function metadataIPv6Of({ ip, metadata }: Instance): string | undefined {
  const text = metadata.get(IPV6_KEY)
  if (text === undefined || text.length > TEXT_MAX || ipv4ToNumber(ip) < 0) return undefined
  const parsed = parseNonIPv4Host(text)
  return parsed.family === 6 && !UNUSABLE.test(parsed.label) ? text : undefined
}

/** Matches the labels of link-local, multicast, IPv4-mapped and unspecified addresses. */
const UNUSABLE = /^(?:fe[89ab]|ff|(?:0000-){5}ffff|(?:0000-){7}0000)/
