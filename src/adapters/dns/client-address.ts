import { parseIPv6 } from '../../kernel/ip.ts'
import type { DnsClient } from '../../core/dns/message/client.ts'
import type { ClientKey } from '../../core/dns/forward/admission.ts'
import { latin1 } from '../../core/dns/name.ts'

const V6_NETWORK_BYTES = 8

/** Sets the client address from a socket's address string. IPv4 is parsed without allocating. */
export function setClient(client: DnsClient, address: string): void {
  const v4 = readIPv4(address, address.startsWith('::ffff:') ? 7 : 0)
  if (v4 >= 0) {
    client.setV4(v4)
    return
  }
  const scope = address.indexOf('%')
  const bytes = parseIPv6(scope < 0 ? address : address.slice(0, scope))
  if (bytes !== undefined) client.setV6(bytes)
  // A closed socket has no address. Do not keep the previous client's address.
  else client.clearAddress()
}

/** Returns the key under which a client's lookups are limited: its IPv4 address, or its /64. */
export function clientKeyOf({ v4, v6, isV6 }: DnsClient): ClientKey {
  return isV6 ? latin1(v6.slice(0, V6_NETWORK_BYTES)) : v4 | 0
}

/**
 * Parses an IPv4 address to a number, or returns −1. Validation is minimal because the text comes
 * from the kernel.
 */
function readIPv4(text: string, from: number): number {
  let value = 0
  let octet = 0
  let dots = 0
  for (let i = from; i < text.length; i++) {
    const char = text.charCodeAt(i)
    if (char === 0x2e) {
      value = value * 256 + octet
      octet = 0
      dots++
    } else if (char >= 0x30 && char <= 0x39) {
      octet = octet * 10 + char - 0x30
    } else {
      return -1
    }
  }
  return dots === 3 ? value * 256 + octet : -1
}
