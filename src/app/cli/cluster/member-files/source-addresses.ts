import { X509Certificate } from 'node:crypto'
import { invalid } from '../../../../kernel/errors.ts'
import {
  formatMemberSetting,
  parseMemberSetting,
  type MemberSetting,
} from '../../../settings/sections/cluster.ts'
import type { LocalInstall } from '../join.ts'
import type { MemberFile } from '../plan.ts'
import { sourceHosts } from '../source-hosts.ts'
import { formatCommand } from '../../../../kernel/command-line.ts'

/**
 * Returns the source IP addresses that this host's routing table selects for reaching the other
 * members. On a multihomed host they may differ from the address in the member list. The result is
 * empty if this host is not a member or has no route.
 */
export async function localSourceAddresses(
  members: readonly MemberSetting[],
  { addresses }: Pick<LocalInstall, 'addresses'>,
): Promise<readonly MemberSetting[]> {
  const own = members.find(({ host }) => addresses.includes(host))
  return own === undefined ? [] : sourcesOf(own.name, members)
}

/**
 * Throws `invalid_argument` if the local host would connect from an address that is not in its
 * certificate, because the peers' etcd would reject it.
 */
export async function checkSourceAddresses({ name, cert, voters }: MemberFile): Promise<void> {
  const certificate = new X509Certificate(cert)
  const sources = await sourcesOf(name, voters)
  const uncovered = sources.filter(({ host }) => certificate.checkIP(host) === undefined)
  if (uncovered.length === 0) return
  const addresses = uncovered.map(({ host }) => host).join(' and ')
  const renew = formatCommand(
    'cluster renew',
    uncovered.map(({ text }) => text),
  )
  const message =
    `this host connects to other members from ${addresses}, which is not in its certificate, so ` +
    `etcd would reject it. Run \`${renew}\` on the host that wrote this file, then ` +
    'join with the new file'
  throw invalid(message)
}

async function sourcesOf(
  name: string,
  members: readonly MemberSetting[],
): Promise<readonly MemberSetting[]> {
  const hosts = await sourceHosts(members.filter((member) => member.name !== name))
  return hosts.flatMap((host) => parseMemberSetting(formatMemberSetting(name, host)) ?? [])
}
