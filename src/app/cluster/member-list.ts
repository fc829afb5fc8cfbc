import { readFileSync } from '../../adapters/files/owner-fs.ts'
import type { EtcdMember } from '../../adapters/etcd/proto/cluster.ts'
import { invalid } from '../../kernel/errors.ts'
import { asObject, asObjects, asString, parseJson, type JsonObject } from '../../kernel/json.ts'
import { PUBLIC_FILE_MODE, writeOwnedFile } from '../owned-files.ts'
import {
  parseMemberSetting,
  type ClusterSection,
  type MemberSetting,
} from '../settings/sections/cluster.ts'
import {
  clientUrl,
  isUrlOf,
  managedMember,
  memberPaths,
  type MemberSettings,
} from './member-paths.ts'
import { formatCommand } from '../../kernel/command-line.ts'

/** An entry of the member list. */
export interface ClusterMember extends MemberSetting {
  /** True if the host runs only etcd. */
  readonly isWitness: boolean
  /** When the member was admitted, in Unix ms. Undefined once its etcd votes. */
  readonly joiningSince?: number | undefined
}

/** What a host knows about members that the stored list lacks. */
export interface MemberHints {
  readonly members: readonly (MemberSetting & { readonly isWitness?: boolean })[]
  /** Client URLs of etcd. A URL that belongs to none of `members` is that of a witness. */
  readonly etcd: readonly string[]
}

export function membersToJson(members: readonly ClusterMember[]): readonly JsonObject[] {
  return members.map(({ text, isWitness, joiningSince }) => ({ text, isWitness, joiningSince }))
}

/** Reads a member list from JSON, skipping invalid entries. */
export function parseMembers(json: unknown): readonly ClusterMember[] {
  return asObjects(json).flatMap((entry) => parseMember(entry) ?? [])
}

function parseMember({ text, isWitness, joiningSince }: JsonObject): ClusterMember | undefined {
  const member = parseMemberSetting(asString(text))
  const since = typeof joiningSince === 'number' ? joiningSince : undefined
  return member && { ...member, isWitness: isWitness === true, joiningSince: since }
}

/** Returns the entry of etcd's own member list that belongs to a member, if there is one. */
export function findEtcdMember(
  etcdMembers: readonly EtcdMember[],
  member: Pick<MemberSetting, 'host'>,
): EtcdMember | undefined {
  // The client URL identifies a member whose etcd.yaml moves Raft traffic to another network.
  return etcdMembers.find(({ peerUrls, clientUrls }) => {
    return [...peerUrls, ...clientUrls].some((url) => isUrlOf(member, url))
  })
}

/**
 * Returns the member list that agrees with etcd's own, which decides who is a member and who votes.
 * The stored list adds what etcd does not know: peer ports, witnesses, and the names of members
 * that have not started. Given an empty `stored`, this creates the first list of a cluster.
 */
export function reconcileMembers(
  stored: readonly ClusterMember[],
  etcdMembers: readonly EtcdMember[],
  hints: MemberHints,
): readonly ClusterMember[] {
  const unlisted = new Set(etcdMembers)
  const members = stored.flatMap((member) => {
    const entry = findEtcdMember(etcdMembers, member)
    // A member is listed before it is added to etcd.
    if (entry === undefined) return member.joiningSince === undefined ? [] : member
    unlisted.delete(entry)
    return { ...member, joiningSince: entry.isLearner ? (member.joiningSince ?? 0) : undefined }
  })
  for (const entry of unlisted) {
    const member = describeEtcdMember(entry, hints)
    if (member === undefined || members.some(({ name }) => name === member.name)) continue
    members.push({ ...member, joiningSince: entry.isLearner ? 0 : undefined })
  }
  return members.toSorted((a, b) => (a.name < b.name ? -1 : 1))
}

function describeEtcdMember(entry: EtcdMember, hints: MemberHints): ClusterMember | undefined {
  const known = hints.members.find((member) => findEtcdMember([entry], member) !== undefined)
  if (known !== undefined) return { isWitness: false, ...known }
  const member = parseMemberSetting(`${entry.name}=${URL.parse(entry.peerUrls[0] ?? '')?.hostname}`)
  return member && { ...member, isWitness: hints.etcd.some((url) => isUrlOf(member, url)) }
}

export function memberHints(settings: MemberSettings): MemberHints {
  const { members, etcd } = settings.cluster
  return { members: [...(readLocalMembers(settings) ?? []), ...members], etcd }
}

/**
 * Returns the local copy of the member list. Returns undefined if there is no usable copy, as with
 * an etcd of the user's own.
 */
export function readLocalMembers(settings: MemberSettings): readonly ClusterMember[] | undefined {
  if (managedMember(settings) === undefined) return undefined
  return readMembersFile(memberPaths(settings.server.dataDir).members)
}

/** Returns undefined if the file is unreadable or lists no member. */
export function readMembersFile(path: string): readonly ClusterMember[] | undefined {
  let text: string
  try {
    text = readFileSync(path, 'utf8')
  } catch {
    return undefined
  }
  const members = parseMembers(asObject(parseJson(text))['members'])
  return members.length === 0 ? undefined : members
}

export function saveLocalMembers(dataDir: string, members: readonly ClusterMember[]): void {
  const text = `${JSON.stringify({ members: membersToJson(members) }, undefined, 2)}\n`
  writeOwnedFile(memberPaths(dataDir).members, text, PUBLIC_FILE_MODE)
}

/**
 * Returns the `[cluster]` settings with `members` and `etcd` taken from the member list. Other
 * members that do not vote yet are left out, so an abandoned join affects no majority.
 */
export function currentCluster(
  settings: MemberSettings,
  list: readonly ClusterMember[] | undefined = readLocalMembers(settings),
): ClusterSection {
  if (list === undefined) return settings.cluster
  const active = list.filter(({ name, joiningSince }) => {
    return joiningSince === undefined || name === settings.server.name
  })
  const members = active.filter(({ isWitness }) => !isWitness)
  return { ...settings.cluster, members, etcd: active.map(clientUrl) }
}

/** Returns true if a member list no longer includes this server. */
export function isRemoved(settings: MemberSettings, list: readonly ClusterMember[]): boolean {
  const self = managedMember(settings)
  if (self === undefined) return false
  return !list.some((member) => member.name === self.name && isUrlOf(member, clientUrl(self)))
}

/** Returns the instructions for making a former member a member again. */
export function rejoinAdvice(name: string): string {
  const command = formatCommand('cluster token', [name])
  return `run \`${command}\` on a member, and the printed command on ${name}`
}

export function removalNotice({ server: { name } }: MemberSettings): string {
  return `${name} was removed from its cluster. To rejoin, ${rejoinAdvice(name)}`
}

/** Throws `invalid_argument` if the local copy of the list no longer includes this server. */
export function requireMembership(settings: MemberSettings): void {
  const members = readLocalMembers(settings)
  if (members !== undefined && isRemoved(settings, members)) throw invalid(removalNotice(settings))
}

/** Describes how many of its voters a cluster can lose. */
export function describeTolerance(members: readonly ClusterMember[]): string {
  const voters = members.filter(({ joiningSince }) => joiningSince === undefined).length
  const spare = Math.floor((voters - 1) / 2)
  const size = `The cluster has ${voters} voting member${voters === 1 ? '' : 's'}`
  if (spare > 0) return `${size} and tolerates the loss of ${spare}.`
  return `${size} and tolerates no failure. It needs three to tolerate one.`
}
