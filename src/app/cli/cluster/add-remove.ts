import { isEtcdFull } from '../../../adapters/etcd/errors.ts'
import { REMOVAL_KEY } from '../../../adapters/etcd/keys.ts'
import { CairnError, errorMessage } from '../../../kernel/errors.ts'
import { admitMember } from '../../cluster/admission.ts'
import { isReplacingCa, readIdentity, requireSettledCa } from '../../cluster/member-certificates.ts'
import {
  describeTolerance,
  readLocalMembers,
  saveLocalMembers,
  type ClusterMember,
} from '../../cluster/member-list.ts'
import { managedMember } from '../../cluster/member-paths.ts'
import { askMember } from '../../cluster/member-requests.ts'
import type { ClusterLock, MemberStore } from '../../cluster/member-store.ts'
import type { MemberSetting } from '../../settings/sections/cluster.ts'
import { hasAuthority, readPlan, requireAuthority, savePlan } from './ca-files.ts'
import { connect, ownName, retry, type ClusterHost } from './cluster-host.ts'
import { distributeFiles, issueMemberFiles } from './init.ts'
import { planOf, withSources, type ClusterPlan } from './plan.ts'
import { localSourceAddresses } from './source-addresses.ts'
import { hasUnits, systemctl } from './units.ts'

const REMOVAL_LOCK: ClusterLock = {
  key: REMOVAL_KEY,
  seconds: 60,
  busyMessage: 'another member is being removed',
}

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

/** Runs `cairn cluster remove`. The member may be dead or alive, or this host itself. */
export async function removeMember(name: string, host: ClusterHost): Promise<void> {
  const { home, print } = host
  using cluster = connect(host)
  await retry(host, () => cluster.store.read()).catch((error: unknown) => {
    const advice = 'A removal needs a quorum. If that is lost for good, run `cairn cluster rescue`'
    throw new CairnError('unavailable', `${errorMessage(error)}\n${advice}`, { cause: error })
  })
  await using lock = new AsyncDisposableStack()
  lock.use(await retry(host, () => lockRemoval(cluster.store, name), 2_000 * REMOVAL_LOCK.seconds))
  const before = await retry(host, () => cluster.store.read())
  const member = before.members.find((candidate) => candidate.name === name)
  if (member === undefined) {
    if (!before.tokens.some((token) => token.name === name)) {
      const names = before.members.map((other) => other.name).join(', ')
      throw new CairnError('not_found', `${name} is not a member; the members are ${names}`)
    }
    await retry(host, () => cluster.store.remove(name))
    return print(`Revoked the token for ${name}.`)
  }
  const members = before.members.filter((other) => other !== member)
  if (!members.some(({ isWitness, joiningSince }) => !isWitness && joiningSince === undefined)) {
    throw new CairnError('conflict', `${name} is the last server of the cluster`)
  }
  await retry(host, () => cluster.store.remove(name))
  await lock.disposeAsync()
  saveLocalMembers(home.dataDir, members)
  print(`Removed ${name}. ${describeTolerance(members)}`)
  if (!member.isWitness) print(`To add a host in its place: cairn cluster token ${name}`)
  const risk = member.isWitness ? 'still has a valid certificate' : 'has held the CA key'
  print(`${name} ${risk}. If its disk may be in other hands: cairn cluster replace-ca`)
  const isSelf = name === ownName(host)
  const saved = readPlan(home.file)
  // Members of older releases, and scripts written for them, learn of a removal from these files.
  // A member file has one CA, so installing it would undo this host's part of a replacement.
  if (saved !== undefined && hasAuthority(home.file) && !isReplacingCa(host.paths)) {
    await writeMemberFiles(planOf(members, saved), host)
  }
  if (isSelf && hasUnits(host)) await systemctl('disable', '--now', 'cairn', 'cairn-etcd')
  else print(`On ${name}: systemctl disable --now cairn cairn-etcd`)
}

/** Keeps two simultaneous removals from each counting on the server that the other removes. */
async function lockRemoval(store: MemberStore, name: string): Promise<AsyncDisposable | undefined> {
  try {
    return await store.lock(REMOVAL_LOCK, name)
  } catch (error) {
    // A full etcd stores no lock, but can still remove a member.
    if (error instanceof CairnError && isEtcdFull(error)) return undefined
    throw error
  }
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

/** Runs `cairn cluster share-ca`. The servers fetch the key, and this waits until all have it. */
export async function shareCaKey(host: ClusterHost): Promise<void> {
  using cluster = connect(host)
  requireAuthority(host)
  const { members } = await retry(host, () => cluster.store.read())
  const servers = members.filter(({ isWitness, joiningSince }) => {
    return !isWitness && joiningSince === undefined
  })
  await retry(host, async () => {
    for (const member of servers) {
      const { hasCaKey } = await askMember(readIdentity(host.paths), member, { kind: 'status' })
      if (hasCaKey === true) continue
      throw new CairnError('unavailable', `${member.name} has not fetched the CA key yet`)
    }
  })
  const names = servers.map(({ name }) => name).join(', ')
  host.print(`${names} hold the CA key. Each renews its own certificate and can admit members.`)
}
