import { parseIPv4, parseIPv6 } from '../../../kernel/ip.ts'
import { AddressSet } from '../message/address-set.ts'
import { parseUpstream } from './upstream-address.ts'

/** The loopback, private and link-local networks. */
export const PRIVATE_NETWORKS: readonly string[] = [
  '127.0.0.0/8',
  '::1/128',
  '10.0.0.0/8',
  '172.16.0.0/12',
  '192.168.0.0/16',
  '169.254.0.0/16',
  'fe80::/10',
  'fc00::/7',
]
/** Clouds and VPNs also place their resolvers in the shared address space (RFC 6598). */
const INTERNAL = new AddressSet([...PRIVATE_NETWORKS, '100.64.0.0/10'])

/** Returns a warning if equivalent upstream servers have both private and public addresses. */
export function findMixedListWarning(servers: readonly string[]): string | undefined {
  const internal = servers.find(isInternal)
  const external = servers.find((server) => !isInternal(server))
  if (internal === undefined || external === undefined) return undefined
  return (
    `the public server ${external} can deny names that only ${internal} knows, ` +
    'because the faster server is used'
  )
}

function isInternal(server: string): boolean {
  return isInternalAddress(parseUpstream(server)?.address ?? '')
}

/** Returns true if an address, which may have a zone ID, is not reached over the Internet. */
export function isInternalAddress(text: string): boolean {
  const [address = ''] = text.split('%')
  const v6 = parseIPv6(address)
  const v4 = parseIPv4(address) ?? -1
  return INTERNAL.has({ v4, isV6: v6 !== undefined, v6: v6 ?? new Uint8Array(16) })
}
