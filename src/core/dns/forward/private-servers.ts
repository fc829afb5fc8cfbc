/**
 * Tells private upstream servers from public ones. A private server belongs to the site, so it may
 * know internal names, and may be told of them. A server is private if its address is
 *
 * 1. in a loopback, private, link-local or shared network,
 * 2. that of a large cloud's resolver, which serves the customer's private zones, or
 * 3. in a network to which this host is directly attached.
 */
import { INTERNAL_NETWORKS } from '../message/private-networks.ts'
import { AddressSet } from '../message/address-set.ts'
import { parseUpstream } from './upstream-address.ts'

const INTERNAL = new AddressSet(INTERNAL_NETWORKS)

/**
 * The resolvers of clouds that have public addresses, although only the cloud's own machines reach
 * them. Those of AWS, Google, Oracle, Alibaba and Huawei are in `INTERNAL_NETWORKS`.
 */
const CLOUD_RESOLVERS: readonly string[] = [
  // Azure
  '168.63.129.16',
  // Tencent Cloud
  '183.60.82.98',
  '183.60.83.19',
  // IBM Cloud
  '161.26.0.7',
  '161.26.0.8',
  '161.26.0.10',
  '161.26.0.11',
]

/** The resolvers that everybody may use. They know no company's internal names. */
const OPEN_RESOLVERS = new AddressSet(
  Object.values({
    google: ['8.8.8.8', '8.8.4.4', '2001:4860:4860::/48'],
    cloudflare: ['1.1.1.0/24', '1.0.0.0/24', '2606:4700:4700::/48'],
    quad9: ['9.9.9.0/24', '149.112.112.0/24', '2620:fe::/48'],
    openDns: ['208.67.220.0/24', '208.67.222.0/24', '2620:119:35::/48', '2620:119:53::/48'],
    adGuard: ['94.140.14.0/23', '2a10:50c0::/48'],
    level3: ['4.2.2.0/29'],
    yandex: ['77.88.8.0/24'],
    alibaba: ['223.5.5.5', '223.6.6.6', '2400:3200::1', '2400:3200:baba::1'],
    dnsPod: ['119.29.29.29', '119.28.28.28', '182.254.116.116', '2402:4e00::'],
    dns114: ['114.114.114.0/24', '114.114.115.0/24'],
    baidu: ['180.76.76.76', '2400:da00::6666'],
  }).flat(),
)

/** Returns true if the address is that of a well-known public resolver. */
export function isOpenResolver(address: string): boolean {
  return OPEN_RESOLVERS.hasAddress(address)
}

/** `attached` lists the networks of this host's addresses in CIDR notation. */
export function isPrivateServer(address: string, attached: readonly string[]): boolean {
  return new AddressSet([...INTERNAL_NETWORKS, ...CLOUD_RESOLVERS, ...attached]).hasAddress(address)
}

/** Returns true if an address, which may have a zone ID, is not reached over the Internet. */
export function isInternalAddress(address: string): boolean {
  return INTERNAL.hasAddress(address)
}

/** Returns a warning if servers that are chosen by speed are partly private and partly public. */
export function findMixedListWarning(servers: readonly string[]): string | undefined {
  const internal = servers.find(isPrivateAnywhere)
  const external = servers.find((server) => !isPrivateAnywhere(server))
  if (internal === undefined || external === undefined) return undefined
  return (
    `the public server ${external} can deny names that only ${internal} knows, ` +
    'because the faster server is used'
  )
}

/** Takes a server as `address:port`, and disregards the networks of this host. */
function isPrivateAnywhere(server: string): boolean {
  return isPrivateServer(parseUpstream(server)?.address ?? '', [])
}
