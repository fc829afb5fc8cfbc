import { setTimeout as sleep } from 'node:timers/promises'
import {
  buildRaftView,
  type EtcdMemberStatus,
  type EtcdStatus,
  type RaftView,
} from '../../core/cluster/raft-status.ts'
import { CairnError, ignore, systemErrorCode } from '../../kernel/errors.ts'
import { EtcdChannel, type EtcdCallOptions } from './channel.ts'
import { ETCD_DEADLINE_MS, logInToEtcd, type EtcdClientOptions } from './client.ts'
import { STORE_KEY } from './keys.ts'
import { readMemberStatus } from './member-status.ts'
import { RANGE } from './proto/kv.ts'
import { MEMBER_LIST, type EtcdMember } from './proto/cluster.ts'
import type { EtcdMethod } from './proto/wire.ts'
import type { QuotaCache } from './quota.ts'

/** How often a follower that is behind is asked again. The leader's next heartbeat updates it. */
const POLL_MS = 100

/** One connection per etcd member, because a TLS handshake costs far more than the calls. */
class MemberConnections implements Disposable {
  readonly config: EtcdClientOptions
  readonly #channels = new Map<string, Promise<EtcdChannel>>()

  constructor(config: EtcdClientOptions) {
    this.config = config
  }

  open(url: string): Promise<EtcdChannel> {
    const open = (): Promise<EtcdChannel> =>
      EtcdChannel.open(url, this.config.tls, ETCD_DEADLINE_MS)
    return this.#channels.getOrInsertComputed(url, open)
  }

  /** Calls a method that the member answers from its own state, even without a leader. */
  async call<Request, Response>(
    url: string,
    method: EtcdMethod<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const { channel, options } = await this.#logIn(url)
    return method.decode(await channel.call(method.path, method.encode(request), options))
  }

  async readStatus(url: string): Promise<EtcdStatus> {
    const { channel, options } = await this.#logIn(url)
    return await readMemberStatus(channel, options)
  }

  async #logIn(url: string): Promise<{ channel: EtcdChannel; options: EtcdCallOptions }> {
    const channel = await this.open(url)
    const token = await logInToEtcd(channel, this.config)
    return { channel, options: { token, deadlineMs: ETCD_DEADLINE_MS, isLocal: true } }
  }

  [Symbol.dispose](): void {
    for (const opening of this.#channels.values()) {
      void opening.then((channel) => channel[Symbol.dispose](), ignore)
    }
  }
}

/**
 * Queries the status of every etcd member, even if the member currently has no leader. Rejects with
 * `unavailable` if none of the configured URLs responds.
 */
export async function readRaftStatus(
  config: EtcdClientOptions,
  quotas?: QuotaCache,
): Promise<readonly EtcdMemberStatus[]> {
  using connections = new MemberConnections(config)
  const members = await listMembers(connections)
  const fetch = (member: EtcdMember): Promise<EtcdMemberStatus> =>
    fetchMemberStatus(member, connections, quotas)
  const asked = await Promise.all(
    members.map(async (member) => ({ member, first: await fetch(member) })),
  )
  const committed = new Map(asked.map(({ first }) => [first.id, first.status?.index]))
  return await Promise.all(
    asked.map(({ member, first }) => {
      const { leader = '', index = 0 } = first.status ?? {}
      const isBehind = !first.isLearner && index < (committed.get(leader) ?? 0)
      return isBehind ? awaitProgress(first, () => fetch(member)) : Promise.resolve(first)
    }),
  )
}

/** Returns the Raft status of the cluster, or undefined if no etcd responds. */
export async function queryRaft(access: EtcdClientOptions): Promise<RaftView | undefined> {
  try {
    return buildRaftView(await readRaftStatus(access))
  } catch (error) {
    if (error instanceof CairnError) return undefined
    throw error
  }
}

/**
 * Waits until a follower that is behind gets an entry. If it gets none, it is reported without a
 * leader. After a partition, etcd 3.5 can resume the heartbeats long before the entries, because
 * each has its own TCP connection. Until then, the follower is of no use to a quorum.
 */
async function awaitProgress(
  first: EtcdMemberStatus,
  fetch: () => Promise<EtcdMemberStatus>,
): Promise<EtcdMemberStatus> {
  const endsAt = performance.now() + ETCD_DEADLINE_MS
  let member = first
  while (member.status !== undefined && member.status.index === first.status?.index) {
    if (performance.now() >= endsAt) {
      return { ...member, status: { ...member.status, leader: undefined } }
    }
    await sleep(POLL_MS)
    member = await fetch()
  }
  return member
}

async function listMembers(connections: MemberConnections): Promise<readonly EtcdMember[]> {
  try {
    return await Promise.any(
      connections.config.urls.map((url) => connections.call(url, MEMBER_LIST, undefined)),
    )
  } catch (error) {
    const errors: readonly unknown[] = error instanceof AggregateError ? error.errors : []
    throw errors[0] ?? new CairnError('unavailable', 'cluster.etcd is empty')
  }
}

async function fetchMemberStatus(
  member: EtcdMember,
  connections: MemberConnections,
  quotas: QuotaCache | undefined,
): Promise<EtcdMemberStatus> {
  const { id, name, isLearner, clientUrls, peerUrls } = member
  const host = hostOf(clientUrls[0] ?? peerUrls[0])
  const listed = { id, name, host, isLearner }
  const ask = async (url: string): Promise<EtcdMemberStatus> => {
    const { certificate } = await connections.open(url)
    const [status, storeOrigin] = await Promise.all([
      connections.readStatus(url),
      readStoreOrigin(url, connections),
    ])
    const quotaBytes = status.quotaBytes ?? (await quotas?.read(url, connections.config.tls))
    return { ...listed, status: { ...status, quotaBytes }, certificate, storeOrigin }
  }
  try {
    return await Promise.any(clientUrls.map(ask))
  } catch (error) {
    const errors: readonly unknown[] = error instanceof AggregateError ? error.errors : []
    return { ...listed, status: undefined, isCertificateExpired: errors.some(isExpiryError) }
  }
}

async function readStoreOrigin(
  url: string,
  connections: MemberConnections,
): Promise<EtcdMemberStatus['storeOrigin']> {
  const request = { from: STORE_KEY, isSerializable: true }
  const response = await connections.call(url, RANGE, request).catch(() => undefined)
  const entry = response?.entries[0]
  return entry && { store: entry.value, revision: entry.revision }
}

function isExpiryError(error: unknown): boolean {
  return error instanceof CairnError && systemErrorCode(error.cause) === 'CERT_HAS_EXPIRED'
}

/** Returns a URL's host, without the brackets of an IPv6 literal. */
function hostOf(url = ''): string {
  return URL.parse(url)?.hostname.replace(/^\[(.*)\]$/, '$1') ?? ''
}
