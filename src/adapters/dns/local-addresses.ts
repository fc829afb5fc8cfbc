import { networkInterfaces, type NetworkInterfaceInfo } from 'node:os'
import { AddressSet } from '../../core/dns/message/address-set.ts'
import { readTentativeAddresses } from './kernel-addresses.ts'

/**
 * Addresses on which systemd-resolved's stub resolver already occupies port 53. They are left out
 * when a wildcard listen address is expanded.
 */
export const RESOLVED_STUBS: ReadonlySet<string> = new Set(['127.0.0.53', '127.0.0.54'])

export type InterfaceAddress = Pick<NetworkInterfaceInfo, 'address' | 'cidr' | 'internal'>
type Addresses = readonly Pick<InterfaceAddress, 'address'>[]

let lastAddresses: readonly NetworkInterfaceInfo[] | undefined

/**
 * Returns the usable addresses of the host's interfaces. Reading them takes a socket, so the last
 * result stands in while the process has no free descriptor. Throws if there is no such result.
 */
export function readInterfaceAddresses(): readonly NetworkInterfaceInfo[] {
  try {
    const all = Object.values(networkInterfaces()).flatMap((infos) => infos ?? [])
    const tentative = readTentativeAddresses()
    lastAddresses = all.filter(({ address }) => !tentative.has(address))
  } catch (error) {
    if (lastAddresses === undefined) throw error
  }
  return lastAddresses
}

/**
 * Expands wildcards to all local addresses of their family, because a response must come from the
 * address that was queried. Link-local IPv6 addresses are omitted because they need a scope.
 */
export function expandWildcards(
  listen: readonly string[],
  interfaces: Addresses = readInterfaceAddresses(),
): readonly string[] {
  const local = listLocalAddresses(interfaces)
  const expanded = listen.flatMap((address) => {
    if (address === '0.0.0.0') return local.filter((ip) => !ip.includes(':'))
    if (address === '::') return local.filter((ip) => ip.includes(':'))
    return [address]
  })
  return [...new Set(expanded)]
}

export function hasWildcard(listen: readonly string[]): boolean {
  return listen.includes('0.0.0.0') || listen.includes('::')
}

function listLocalAddresses(interfaces: Addresses): readonly string[] {
  return interfaces
    .map((info) => info.address)
    .filter((address) => !address.startsWith('fe80:') && !RESOLVED_STUBS.has(address))
}

/** Returns the /16 prefixes of the host's IPv4 addresses as 16-bit numbers, excluding loopback. */
export function localNets(interfaces: Addresses): readonly number[] {
  const nets = listLocalAddresses(interfaces)
    .filter((address) => !address.includes(':') && !address.startsWith('127.'))
    .map((address) => {
      const [a = 0, b = 0] = address.split('.').map(Number)
      return a * 256 + b
    })
  return [...new Set(nets)]
}

/** An on-link route that is wider than this is a VPN's way to the Internet, and no link. */
const LINK_BITS_MIN = { v4: 16, v6: 48 } as const

/**
 * Returns the networks in which the host has an address, except loopback, in CIDR notation. DHCPv6
 * and some clouds give an address a longer prefix than its link, so those of the `onLinkRoutes`
 * that contain an address count too.
 */
export function attachedNets(
  interfaces: readonly InterfaceAddress[],
  onLinkRoutes: readonly string[],
): readonly string[] {
  const external = interfaces.filter(({ internal }) => !internal)
  const links = onLinkRoutes.filter((route) => {
    const bitsMin = route.includes(':') ? LINK_BITS_MIN.v6 : LINK_BITS_MIN.v4
    if (Number(route.split('/')[1]) < bitsMin) return false
    const network = new AddressSet([route])
    return external.some(({ address }) => network.hasAddress(address))
  })
  return [...new Set([...external.flatMap(({ cidr }) => cidr ?? []), ...links])]
}
