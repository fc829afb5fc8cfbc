import { EtcdChannel } from '../../adapters/etcd/channel.ts'
import { MEMBER_STATUS } from '../../adapters/etcd/proto/cluster.ts'
import { certificateMemberName, type PeerIdentity } from '../../adapters/peers/identity.ts'
import { sendRequest } from '../../adapters/peers/requests.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { MemberSetting } from '../settings/sections/cluster.ts'
import { readIdentity, readIfPresent } from './member-certificates.ts'
import type { ClusterMember } from './member-list.ts'
import { clientUrl, type MemberPaths } from './member-paths.ts'

/** The size limit of a verified member's reply, which may include zone files. */
export const REPLY_BYTES_MAX: number = 32 * 2 ** 20
export const PROBE_MS = 3_000

/** The fields of the replies on the peer port. Each kind of request gets some of them. */
export type MemberReply = {
  readonly [
    Field in
      | 'ca'
      | 'caKey'
      | 'cert'
      | 'members'
      | 'etcdId'
      | 'settings'
      | 'isReady'
      | 'hasCaKey'
      | 'floating'
      | 'routerId'
      | 'closedPorts'
  ]?: unknown
}

/** The requests that only a member may send. `ClusterRequests` answers them. */
type MemberRequest = { readonly kind: 'status' | 'ca-key' | 'probe' }

/** Sends a request to a member's peer port over mutual TLS. */
export function askMember(
  identity: PeerIdentity,
  { name, host, port }: MemberSetting,
  request: MemberRequest,
): Promise<MemberReply> {
  const checkServerIdentity = (
    _host: string,
    certificate: Parameters<typeof certificateMemberName>[0],
  ): Error | undefined =>
    certificateMemberName(certificate) === name
      ? undefined
      : new Error(`the certificate does not belong to member ${name}`)
  return sendRequest({ host, port, ...identity, checkServerIdentity }, request, REPLY_BYTES_MAX)
}

/** Returns true if a member's etcd accepts `identity` and is accepted by it. */
export function reachesEtcd(identity: PeerIdentity, member: MemberSetting): Promise<boolean> {
  return succeeds(async () => {
    using channel = await EtcdChannel.open(clientUrl(member), identity, PROBE_MS)
    const options = { token: '', deadlineMs: PROBE_MS, isLocal: true }
    await channel.call(MEMBER_STATUS.path, MEMBER_STATUS.encode(), options)
  })
}

/**
 * Returns the names of the members whose etcd or peer port cannot be used with `identity`.
 * Replacing the CA relies on such handshakes, because a removed member can forge records in etcd.
 */
export async function findUnreachable(
  identity: PeerIdentity,
  members: readonly ClusterMember[],
): Promise<readonly string[]> {
  const reaches = async (member: ClusterMember): Promise<boolean> =>
    (await reachesEtcd(identity, member)) &&
    (member.isWitness || (await succeeds(() => askMember(identity, member, { kind: 'status' }))))
  const results = await Promise.all(members.map(reaches))
  return members.filter((_, index) => results[index] !== true).map(({ name }) => name)
}

/** Returns the identity that is prepared for the new CA, or undefined if there is none. */
export function readNextIdentity(paths: MemberPaths): PeerIdentity | undefined {
  const cert = readIfPresent(paths.nextCert)
  const key = readIfPresent(paths.nextKey)
  if (cert === undefined || key === undefined) return undefined
  return { ca: readIdentity(paths).ca, cert, key }
}

export async function succeeds(attempt: () => Promise<unknown>): Promise<boolean> {
  try {
    await attempt()
    return true
  } catch (error) {
    if (error instanceof CairnError) return false
    throw error
  }
}
