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
