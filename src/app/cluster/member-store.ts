import { randomInt } from 'node:crypto'
import { EtcdClient, type EtcdClientOptions } from '../../adapters/etcd/client.ts'
import { MEMBERS_KEY } from '../../adapters/etcd/keys.ts'
import {
  MEMBER_ADD,
  MEMBER_LIST,
  MEMBER_REMOVE,
  MOVE_LEADER,
  type EtcdMember,
} from '../../adapters/etcd/proto/cluster.ts'
import { RANGE, TXN } from '../../adapters/etcd/proto/kv.ts'
import { LEASE_GRANT } from '../../adapters/etcd/proto/lease.ts'
import type { EtcdMethod } from '../../adapters/etcd/proto/wire.ts'
import { readRaftStatus } from '../../adapters/etcd/raft-status.ts'
import { buildRaftView, type RaftView } from '../../core/cluster/raft-status.ts'
import { CairnError, ignore } from '../../kernel/errors.ts'
import { asObject, parseJson } from '../../kernel/json.ts'
import { parseStoredTokens, type StoredToken } from './join-token.ts'
import {
  findEtcdMember,
  membersToJson,
  parseMembers,
  reconcileMembers,
  type ClusterMember,
  type MemberHints,
} from './member-list.ts'
import { clientUrl, peerUrl } from './member-paths.ts'

/** Deadline of a membership change, which needs consensus and may have to wait for an election. */
const CHANGE_MS = 10_000

export interface MemberList {
  readonly members: readonly ClusterMember[]
  readonly tokens: readonly StoredToken[]
}

export interface MemberSnapshot extends MemberList {
  readonly etcdMembers: readonly EtcdMember[]
  /** The stored value, and the revision of its last change. 0 if there is none yet. */
  readonly stored: { readonly value: string; readonly revision: number }
}

export interface ClusterLock {
  readonly key: string
  /** The time after which the lock of a killed command ends. */
  readonly seconds: number
  /** The reason that a command gives while it waits for the lock. */
  readonly busyMessage: string
}

/**
 * Reads and changes the member list in etcd. Every change can be repeated, and throws `unavailable`
 * or `timeout` if a repetition may succeed.
 */
export class MemberStore {
  readonly #client: EtcdClient
  readonly #access: () => EtcdClientOptions
  readonly #hints: MemberHints

  constructor(client: EtcdClient, access: () => EtcdClientOptions, hints: MemberHints) {
    this.#client = client
    this.#access = access
    this.#hints = hints
  }

  async read(): Promise<MemberSnapshot> {
    const { entries } = await this.#client.call(RANGE, { from: MEMBERS_KEY })
    const { url } = this.#client
    // etcd 3.4 lists members from local state, which is current only after a linearizable read.
    const etcdMembers = await this.#client.call(MEMBER_LIST, undefined)
    if (this.#client.url !== url) throw new CairnError('unavailable', `lost etcd at ${url}`)
    const { value = '', revision = 0 } = entries[0] ?? {}
    const json = asObject(parseJson(value))
    const members = reconcileMembers(parseMembers(json['members']), etcdMembers, this.#hints)
    const tokens = parseStoredTokens(json['tokens'])
    return { members, tokens, etcdMembers, stored: { value, revision } }
  }

  /** Stores `before` with `changes`, unless the stored list has changed since it was read. */
  async save(before: MemberSnapshot, changes: Partial<MemberList> = {}): Promise<void> {
    const { members, tokens, stored } = { ...before, ...changes }
    const value = JSON.stringify({ members: membersToJson(members), tokens })
    if (value === stored.value) return
    const compare = [{ key: MEMBERS_KEY, revision: stored.revision }]
    const request = { compare, success: [{ put: MEMBERS_KEY, value }], failure: [] }
    const { hasSucceeded } = await this.#client.call(TXN, request, CHANGE_MS)
    if (!hasSucceeded) throw new CairnError('unavailable', 'the member list has just changed')
  }

  async readRaft(): Promise<RaftView> {
    return buildRaftView(await readRaftStatus(this.#access()))
  }

  /** Adds a listed member to etcd as a learner, which has no vote until it has caught up. */
  async addLearner({ etcdMembers }: MemberSnapshot, member: ClusterMember): Promise<void> {
    if (findEtcdMember(etcdMembers, member) !== undefined) return
    await this.#changeEtcd(MEMBER_ADD, { peerUrls: [peerUrl(member)], isLearner: true })
  }

  async removeFromEtcd({ id }: Pick<EtcdMember, 'id'>): Promise<void> {
    await this.#changeEtcd(MEMBER_REMOVE, id).catch((error: unknown) => {
      if (!(error instanceof CairnError && error.code === 'not_found')) throw error
    })
  }

  /** Removes a member and its tokens. Does nothing if it is not listed. */
  async remove(name: string): Promise<void> {
    const before = await this.read()
    const member = before.members.find((candidate) => candidate.name === name)
    const entry = member && findEtcdMember(before.etcdMembers, member)
    // First, because the holder of a used token could otherwise add itself again.
    const tokens = before.tokens.filter((token) => token.name !== name)
    if (tokens.length < before.tokens.length) await this.save(before, { tokens })
    if (entry !== undefined) {
      if (this.#client.status?.leader === entry.id) await this.#moveLeader()
      await this.removeFromEtcd(entry)
    }
    const after = await this.read()
    await this.save(after, { members: after.members.filter((other) => other.name !== name) })
  }

  /** Takes a lock until it is disposed. The same `holder` may take it again. */
  async lock({ key, seconds, busyMessage }: ClusterLock, holder: string): Promise<AsyncDisposable> {
    const lease = randomInt(1, 2 ** 47)
    await this.#client.call(LEASE_GRANT, { id: lease, seconds })
    const success = [{ put: key, value: holder, lease }]
    const isHeld = { key, value: holder }
    for (const condition of [{ key, revision: 0 }, isHeld]) {
      const request = { compare: [condition], success, failure: [] }
      if (!(await this.#client.call(TXN, request)).hasSucceeded) continue
      const release = { compare: [isHeld], success: [{ delete: key }], failure: [] }
      return { [Symbol.asyncDispose]: () => this.#client.call(TXN, release).then(ignore, ignore) }
    }
    throw new CairnError('unavailable', busyMessage)
  }

  /** Hands the leadership to a follower, which spares the cluster an election timeout. */
  async #moveLeader(): Promise<void> {
    const { leader, members } = await this.readRaft()
    const successor = members.find(({ role }) => role === 'follower')
    if (leader === undefined || successor === undefined) return
    using client = new EtcdClient({ ...this.#access(), urls: [clientUrl(leader)] })
    await client.call(MOVE_LEADER, successor.id, CHANGE_MS).catch(ignore)
  }

  async #changeEtcd<Request>(
    method: EtcdMethod<Request, unknown>,
    request: Request,
  ): Promise<void> {
    try {
      await this.#client.call(method, request, CHANGE_MS)
    } catch (error) {
      if (!(error instanceof CairnError) || error.code !== 'conflict') throw error
      const down = (await this.readRaft()).members.filter(({ role }) => role === 'unreachable')
      const names = down.map(({ name, host }) => name || host).join(', ')
      const reason =
        down.length > 0
          ? `this change could cost the quorum while ${names} is down: start or remove that first`
          : 'etcd changes its members only after its voters have been connected for 5 s'
      throw new CairnError('unavailable', `${reason} (${error.message})`)
    }
  }
}
