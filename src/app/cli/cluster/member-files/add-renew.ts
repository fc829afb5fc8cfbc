import { CairnError } from '../../../../kernel/errors.ts'
import { admitMember } from '../../../cluster/admission.ts'
import { isReplacingCa, requireSettledCa } from '../../../cluster/member-certificates.ts'
import { readLocalMembers, type ClusterMember } from '../../../cluster/member-list.ts'
import { managedMember } from '../../../cluster/member-paths.ts'
import type { MemberSetting } from '../../../settings/sections/cluster.ts'
import { hasAuthority, requireAuthority } from '../ca-files.ts'
import { connect, retry, type ClusterHost } from '../cluster-host.ts'
import { distributeFiles, issueMemberFiles } from './init.ts'
import { planOf, type ClusterPlan } from '../plan.ts'
import { readPlan, savePlan, withSources } from './saved-plan.ts'
import { localSourceAddresses } from './source-addresses.ts'

/** Runs `cairn cluster add`, which admits a member without a token and writes member files. */
export async function addMember(member: ClusterMember, host: ClusterHost): Promise<void> {
  using cluster = connect(host)
  requireSettledCa(host.paths)
  requireAuthority(host)
  const { members } = await retry(host, async () => {
    const candidate = { member, isRetry: false }
    return admitMember(cluster.store, await cluster.store.read(), candidate, Date.now())
  })
  const plan = planOf(members, readPlan(host.home.file))
  await writeMemberFiles(plan, host, member.isWitness ? member.name : undefined)
}

/** Writes the files from which scripts for older releases learn of a removal. */
export async function reissueAfterRemoval(
  members: readonly ClusterMember[],
  host: ClusterHost,
): Promise<void> {
  const saved = readPlan(host.home.file)
  // A member file has one CA, so installing it would undo this host's part of a replacement.
  if (saved === undefined || !hasAuthority(host.home.file) || isReplacingCa(host.paths)) return
  await writeMemberFiles(planOf(members, saved), host)
}

/** Runs `cairn cluster renew`, which writes member files. With `witness`, only that host's. */
export async function renewMemberFiles(
  sources: readonly MemberSetting[],
  witness: MemberSetting | undefined,
  host: ClusterHost,
): Promise<void> {
  requireSettledCa(host.paths)
  requireAuthority(host)
  const saved = readPlan(host.home.file)
  const members = await readMembersIfPossible(host)
  const plan = members === undefined ? saved : planOf(members, saved)
  if (plan === undefined) throw new CairnError('unavailable', 'cannot read the member list')
  if (witness === undefined) return writeMemberFiles(withSources(plan, sources), host)
  const isNamed = ({ name }: MemberSetting): boolean => name === witness.name
  if (!plan.voters.some(isNamed) || plan.members.some(isNamed)) {
    throw new CairnError('not_found', `${witness.name} is not a witness of this cluster`)
  }
  await writeMemberFiles(withSources(plan, [...sources, witness]), host, witness.name)
}

/** Returns the member list, or its local copy while etcd has no quorum or has not started yet. */
async function readMembersIfPossible(
  host: ClusterHost,
): Promise<readonly ClusterMember[] | undefined> {
  if (managedMember(host.settings) === undefined) return undefined
  using cluster = connect(host)
  try {
    return (await cluster.store.read()).members
  } catch (error) {
    if (error instanceof CairnError) return readLocalMembers(host.settings)
    throw error
  }
}

/** Writes the file of every member in `plan`, or only that of the member `only`. */
async function writeMemberFiles(
  plan: ClusterPlan,
  host: ClusterHost,
  only?: string,
): Promise<void> {
  const { home } = host
  const complete = withSources(plan, await localSourceAddresses(plan.voters, home))
  const files = await issueMemberFiles(requireAuthority(host), complete, new Date())
  if (readPlan(home.file) !== undefined) savePlan(home.file, complete)
  const wanted = files.filter(({ name }) => only === undefined || name === only)
  distributeFiles(wanted, host)
}
