import type { EtcdMemberStatus } from '../../core/cluster/raft-status.ts'
import { CairnError } from '../../kernel/errors.ts'
import { EtcdChannel } from './channel.ts'
import { ETCD_DEADLINE_MS, logInToEtcd, type EtcdClientOptions } from './client.ts'
import { MEMBER_LIST, MEMBER_STATUS, type EtcdMember } from './proto/cluster.ts'
import type { EtcdMethod } from './proto/wire.ts'

/**
 * Queries the status of every etcd member, even if the member currently has no leader. Rejects with
 * `unavailable` if none of the configured URLs responds.
 */
export async function readRaftStatus(
  config: EtcdClientOptions,
): Promise<readonly EtcdMemberStatus[]> {
  const members = await listMembers(config)
  return Promise.all(members.map((member) => fetchMemberStatus(member, config)))
}

/** Returns true if a reachable etcd lists the member `name` as one that has started before. */
export async function hasMemberStarted(config: EtcdClientOptions, name: string): Promise<boolean> {
  const members = await listMembers(config).catch(() => [])
  return members.some((member) => member.name === name && member.clientUrls.length > 0)
}

async function listMembers(config: EtcdClientOptions): Promise<readonly EtcdMember[]> {
  try {
    return await Promise.any(config.urls.map((url) => callOnce(url, config, MEMBER_LIST)))
  } catch (error) {
    const errors: readonly unknown[] = error instanceof AggregateError ? error.errors : []
    throw errors[0] ?? new CairnError('unavailable', 'cluster.etcd is empty')
  }
}

async function fetchMemberStatus(
  member: EtcdMember,
  config: EtcdClientOptions,
): Promise<EtcdMemberStatus> {
  const { id, name, isLearner, clientUrls, peerUrls } = member
  const host = hostOf(clientUrls[0] ?? peerUrls[0])
  const pending = Promise.any(clientUrls.map((url) => callOnce(url, config, MEMBER_STATUS)))
  return { id, name, host, isLearner, status: await pending.catch(() => undefined) }
}

async function callOnce<Response>(
  url: string,
  config: EtcdClientOptions,
  method: EtcdMethod<void, Response>,
): Promise<Response> {
  using channel = await EtcdChannel.open(url, config.tls, ETCD_DEADLINE_MS)
  const token = await logInToEtcd(channel, config)
  const options = { token, deadlineMs: ETCD_DEADLINE_MS, isLocal: true }
  return method.decode(await channel.call(method.path, method.encode(), options))
}

/** Returns a URL's host, without the brackets of an IPv6 literal. */
function hostOf(url = ''): string {
  return URL.parse(url)?.hostname.replace(/^\[(.*)\]$/, '$1') ?? ''
}
