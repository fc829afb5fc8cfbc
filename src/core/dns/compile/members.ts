import { parseName, prefixName } from '../name.ts'
import { TYPE } from '../protocol.ts'
import { BLOCK_FLAG } from '../table/layout.ts'
import { hostAddressOctets } from './address.ts'
import { addressSets, INFRASTRUCTURE_TTL, type NameServers } from './apex.ts'
import type { ZoneId } from './host-node.ts'
import type { TableWriter } from './table-writer.ts'

/** A cluster member as published in DNS. */
export interface DnsMember {
  /** The member's IP address or hostname. */
  readonly host: string
  readonly httpPort: number
  readonly isAlive: boolean
  readonly isSelf?: boolean
}

/**
 * First label of the DNS name that lists the cluster members. It cannot collide with a service,
 * because service labels never start with `_`.
 */
const MEMBERS_LABEL = '_members'
/**
 * TTL of the `_members` records in seconds. Short, so that clients soon stop using a dead member.
 */
const TTL = 5

/**
 * Returns the name to use in NS and SRV records for each cluster member. This is `ns1`, `ns2` …
 * under `apex` if the member has an IP address, otherwise its own hostname.
 */
export function memberNames(members: readonly DnsMember[], apex: Uint8Array): Uint8Array[] {
  return members.map(({ host }, i) => {
    return hostAddressOctets(host) === undefined
      ? parseName(host)
      : prefixName([`ns${i + 1}`], apex)
  })
}

/** Publishes `ns1` … `nsN` with the address of each member. */
export function putMemberServers(
  writer: TableWriter,
  { zone, apex }: ZoneId,
  members: readonly DnsMember[],
): void {
  for (const [i, member] of members.entries()) {
    const sets = addressSets(addressesOf([member]), INFRASTRUCTURE_TTL)
    if (sets.length === 0) continue
    writer.putNode({
      owner: prefixName([`ns${i + 1}`], apex),
      zone,
      flags: BLOCK_FLAG.DYNAMIC,
      sets,
    })
  }
}

/**
 * Publishes `ns0` with the address of this member, or with `own` if the member has none. A client
 * that sends its update to the MNAME of an SOA thus reaches a member that has just answered.
 */
export function putOwnServer(
  writer: TableWriter,
  { zone, apex }: ZoneId,
  members: readonly DnsMember[],
  own: NameServers,
): void {
  const advertised = addressSets(addressesOf(members.filter(({ isSelf }) => isSelf)), 0)
  const sets = advertised.length > 0 ? advertised : addressSets(own, 0)
  writer.putNode({ owner: ownServerName(apex), zone, flags: BLOCK_FLAG.DYNAMIC, sets })
}

export function ownServerName(apex: Uint8Array): Uint8Array {
  return prefixName(['ns0'], apex)
}

/** Publishes `_members`: the addresses of live members, and SRV records for their HTTP API. */
export function putMemberList(
  writer: TableWriter,
  { zone, apex }: ZoneId,
  members: readonly DnsMember[],
): void {
  const names = memberNames(members, apex)
  const srvs = members.flatMap(({ httpPort, isAlive }, i) => {
    const name = names[i]
    return isAlive && name !== undefined ? [srvData(httpPort, name)] : []
  })
  const alive = members.filter(({ isAlive }) => isAlive)
  const sets = [...addressSets(addressesOf(alive), TTL), { type: TYPE.SRV, ttl: TTL, rdatas: srvs }]
  writer.putNode({
    owner: prefixName([MEMBERS_LABEL], apex),
    zone,
    flags: BLOCK_FLAG.DYNAMIC,
    sets,
  })
}

function addressesOf(members: readonly DnsMember[]): NameServers {
  const hosts = new Set(members.map(({ host }) => host))
  const addresses = [...hosts].flatMap((host) => hostAddressOctets(host) ?? [])
  const v4 = addresses.filter(({ length }) => length === 4)
  return { v4, v6: addresses.filter(({ length }) => length === 16) }
}

/** Builds SRV RDATA with priority 0 and weight 1 (RFC 2782). */
function srvData(port: number, target: Uint8Array): Uint8Array {
  const rdata = new Uint8Array(6 + target.length)
  new DataView(rdata.buffer).setUint16(2, 1)
  new DataView(rdata.buffer).setUint16(4, port)
  rdata.set(target, 6)
  return rdata
}
