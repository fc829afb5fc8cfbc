// Members with different VRRP router IDs would each hold the floating address, and two clusters
// with the same ID on one link would elect only one holder.
import { parseIpBytes } from '../../../kernel/ip.ts'
import { readIdentity } from '../../cluster/member-certificates.ts'
import { currentCluster } from '../../cluster/member-list.ts'
import { managedMember } from '../../cluster/member-paths.ts'
import { askMember, type MemberReply } from '../../cluster/member-requests.ts'
import { retry, type ClusterHost } from './cluster-host.ts'

/** Returns `cluster.floating_router_id` for an address that is new to this member. */
export async function findRouterId(address: string, host: ClusterHost): Promise<number> {
  const { settings, paths, print } = host
  const { floatingAddress, floatingRouterId } = settings.cluster
  // An ID without an address is the operator's choice.
  if (floatingAddress === '' && floatingRouterId !== 0) return floatingRouterId
  const others = currentCluster(settings).members.filter(
    ({ name }) => name !== settings.server.name,
  )
  // Servers with an etcd of the user's own answer no requests.
  if (others.length > 0 && managedMember(settings) === undefined) return floatingRouterId
  const statuses = others.map((member) => {
    const ask = (): Promise<MemberReply> =>
      askMember(readIdentity(paths), member, { kind: 'status' })
    // The member may be restarting because it has just got the address.
    return retry(host, ask).catch(() => {
      print(`Warning: ${member.name} does not respond. When it runs, check: cairn cluster status`)
      return undefined
    })
  })
  return chooseRouterId(address, await Promise.all(statuses))
}

/**
 * Returns the ID that agrees with the other members' replies to the request `status`. The reply of
 * a silent member is undefined.
 */
export function chooseRouterId(
  address: string,
  statuses: readonly (MemberReply | undefined)[],
): number {
  const inUse = statuses.find((status) => status?.floating === address)?.routerId
  if (typeof inUse === 'number') return inUse
  // A silent member may have had the address since 0.4.0, which used the last byte.
  if (statuses.includes(undefined)) return 0
  // Members that choose at once get the same ID. 37 is coprime to 255, so every byte counts.
  return 1 + [...(parseIpBytes(address) ?? [])].reduce((id, byte) => (37 * id + byte) % 255, 0)
}
