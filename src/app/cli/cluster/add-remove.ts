import { EtcdClient, type EtcdClientOptions } from '../../../adapters/etcd/client.ts'
import { MEMBER_ADD, MEMBER_LIST, MEMBER_REMOVE } from '../../../adapters/etcd/proto/cluster.ts'
import { CairnError } from '../../../kernel/errors.ts'
import type { MemberSetting } from '../../settings/sections/cluster.ts'
import { peerUrl } from './etcd-yaml.ts'
import type { ClusterPlan } from './plan.ts'

/**
 * Timeout of an etcd membership change, which needs consensus and may have to wait for an election.
 */
const DEADLINE_MS = 10_000

/**
 * Adds a member to etcd as a learner (a non-voting member that is promoted once it has caught up).
 * Returns `plan` with the new member included.
 */
export async function addMember(
  access: EtcdClientOptions,
  plan: ClusterPlan,
  member: MemberSetting,
): Promise<ClusterPlan> {
  const existing = plan.voters.find(
    ({ name, host }) => name === member.name || host === member.host,
  )
  if (existing !== undefined) {
    throw new CairnError(
      'already_exists',
      `${existing.text} is already a member; remove it first with \`cairn cluster remove\``,
    )
  }
  using client = new EtcdClient(access)
  const request = { peerUrls: [peerUrl(member)], isLearner: true }
  await client.call(MEMBER_ADD, request, DEADLINE_MS)
  return {
    ...plan,
    members: [...plan.members, member],
    voters: [...plan.voters, member],
    added: [...plan.added, member.name],
  }
}

export async function removeMember(
  access: EtcdClientOptions,
  plan: ClusterPlan,
  name: string,
): Promise<ClusterPlan> {
  const member = plan.voters.find((voter) => voter.name === name)
  if (member === undefined) throw new CairnError('not_found', `${name} is not a member`)
  using client = new EtcdClient(access)
  const listed = await client.call(MEMBER_LIST, undefined)
  const url = peerUrl(member)
  const etcdMember = listed.find((entry) => entry.name === name || entry.peerUrls.includes(url))
  // The member is already removed if this is a retry after a lost response.
  if (etcdMember !== undefined) await client.call(MEMBER_REMOVE, etcdMember.id, DEADLINE_MS)
  const remaining = (members: readonly MemberSetting[]): readonly MemberSetting[] =>
    members.filter((entry) => entry.name !== name)
  return {
    ...plan,
    members: remaining(plan.members),
    voters: remaining(plan.voters),
    added: plan.added.filter((entry) => entry !== name),
    sources: remaining(plan.sources),
  }
}
