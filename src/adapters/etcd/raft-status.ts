import type { EtcdMemberStatus } from '../../core/cluster/raft-status.ts'
import { CairnError, systemErrorCode } from '../../kernel/errors.ts'
import { EtcdChannel } from './channel.ts'
import { ETCD_DEADLINE_MS, logInToEtcd, type EtcdClientOptions } from './client.ts'
import { MEMBER_LIST, MEMBER_STATUS, type EtcdMember } from './proto/cluster.ts'
import type { EtcdMethod } from './proto/wire.ts'
import type { QuotaCache } from './quota.ts'

/**
 * Queries the status of every etcd member, even if the member currently has no leader. Rejects with
 * `unavailable` if none of the configured URLs responds.
 */
export async function readRaftStatus(
  config: EtcdClientOptions,
  quotas?: QuotaCache,
): Promise<readonly EtcdMemberStatus[]> {
  const members = await listMembers(config)
  return Promise.all(members.map((member) => fetchMemberStatus(member, config, quotas)))
}

/** Returns true if a reachable etcd lists the member `name` as one that has started before. */
export async function hasMemberStarted(config: EtcdClientOptions, name: string): Promise<boolean> {
  const members = await listMembers(config).catch(() => [])
  return members.some((member) => member.name === name && member.clientUrls.length > 0)
}

async function listMembers(config: EtcdClientOptions): Promise<readonly EtcdMember[]> {
  try {
    return await Promise.any(config.urls.map((url) => listMembersAt(url, config)))
  } catch (error) {
    const errors: readonly unknown[] = error instanceof AggregateError ? error.errors : []
    throw errors[0] ?? new CairnError('unavailable', 'cluster.etcd is empty')
  }
}

async function fetchMemberStatus(
  member: EtcdMember,
  config: EtcdClientOptions,
  quotas: QuotaCache | undefined,
): Promise<EtcdMemberStatus> {
  const { id, name, isLearner, clientUrls, peerUrls } = member
  const host = hostOf(clientUrls[0] ?? peerUrls[0])
  const listed = { id, name, host, isLearner }
  const ask = async (url: string): Promise<EtcdMemberStatus> => {
    using channel = await EtcdChannel.open(url, config.tls, ETCD_DEADLINE_MS)
    const status = await callLocally(channel, config, MEMBER_STATUS)
    const quotaBytes = status.quotaBytes ?? (await quotas?.read(url, config.tls))
    return { ...listed, status: { ...status, quotaBytes }, certificate: channel.certificate }
  }
  try {
    return await Promise.any(clientUrls.map(ask))
  } catch (error) {
    const errors: readonly unknown[] = error instanceof AggregateError ? error.errors : []
    return { ...listed, status: undefined, isCertificateExpired: errors.some(isExpiryError) }
  }
}

function isExpiryError(error: unknown): boolean {
  return error instanceof CairnError && systemErrorCode(error.cause) === 'CERT_HAS_EXPIRED'
}

async function listMembersAt(
  url: string,
  config: EtcdClientOptions,
): Promise<readonly EtcdMember[]> {
  using channel = await EtcdChannel.open(url, config.tls, ETCD_DEADLINE_MS)
  return await callLocally(channel, config, MEMBER_LIST)
}

async function callLocally<Response>(
  channel: EtcdChannel,
  config: EtcdClientOptions,
  method: EtcdMethod<void, Response>,
): Promise<Response> {
  const token = await logInToEtcd(channel, config)
  const options = { token, deadlineMs: ETCD_DEADLINE_MS, isLocal: true }
  return method.decode(await channel.call(method.path, method.encode(), options))
}

/** Returns a URL's host, without the brackets of an IPv6 literal. */
function hostOf(url = ''): string {
  return URL.parse(url)?.hostname.replace(/^\[(.*)\]$/, '$1') ?? ''
}
