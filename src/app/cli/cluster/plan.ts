import { invalid, type CairnError } from '../../../kernel/errors.ts'
import type { ClusterMember } from '../../cluster/member-list.ts'
import { parseMemberSetting, type MemberSetting } from '../../settings/sections/cluster.ts'

/** The membership of a cluster as member files describe it. */
export interface ClusterPlan {
  /** The members that run a Cairn server, as listed in `cluster.members`. */
  readonly members: readonly MemberSetting[]
  /**
   * The members that run etcd: all servers, plus the witness (an etcd-only member) if there is one.
   */
  readonly voters: readonly MemberSetting[]
  /** A token unique to the cluster, which etcd uses to keep members of different clusters apart. */
  readonly token: string
  /**
   * The names of members added after `cairn cluster init`. etcd on these members is configured to
   * join an existing cluster instead of forming a new one.
   */
  readonly added: readonly string[]
  /**
   * IP addresses, other than its member address, from which a member connects to its peers. They
   * are added to its certificate, because etcd accepts a peer only from an address in the peer's
   * certificate.
   */
  readonly sources: readonly MemberSetting[]
}

export function newPlan(
  members: readonly MemberSetting[],
  voters: readonly MemberSetting[],
  now: Date,
): ClusterPlan {
  const token = `cairn-${now.getTime().toString(36)}`
  return { members, voters, token, added: [], sources: [] }
}

/**
 * Returns the plan for the current member list. `saved` is the plan of earlier member files, and
 * tells which members formed the cluster. Without it, all count as added.
 */
export function planOf(
  list: readonly ClusterMember[],
  saved: ClusterPlan | undefined,
): ClusterPlan {
  const isFounder = ({ name, text, joiningSince }: ClusterMember): boolean =>
    joiningSince === undefined &&
    saved?.added.includes(name) === false &&
    saved.voters.some((voter) => voter.text === text)
  return {
    members: list.filter(({ isWitness }) => !isWitness),
    voters: list,
    // etcd uses the token only when it forms a cluster.
    token: saved?.token ?? 'cairn',
    added: list.filter((member) => !isFounder(member)).map(({ name }) => name),
    sources: saved?.sources ?? [],
  }
}

/** Converts a cluster plan to its JSON form. */
export function clusterPlanToJson({ members, voters, token, added, sources }: ClusterPlan): object {
  const lists = { members: textsOf(members), voters: textsOf(voters), sources: textsOf(sources) }
  return { ...lists, added, token }
}

/** Reads a cluster plan from JSON. Throws `invalid_argument` if a field is missing. */
export function parseClusterPlan(parsed: Readonly<Record<string, unknown>>): ClusterPlan {
  const { members, voters, token, added = [], sources = [] } = parsed
  if (typeof token !== 'string') throw missingFieldError('token')
  return {
    members: parseMemberList(members, 'members'),
    voters: parseMemberList(voters, 'voters'),
    token,
    added: Array.isArray(added) ? added.map(String) : [],
    sources: parseMemberList(sources, 'sources'),
  }
}

export function missingFieldError(name: string): CairnError {
  return invalid(`the field ${name} is missing`)
}

function parseMemberList(items: unknown, name: string): readonly MemberSetting[] {
  if (!Array.isArray(items)) throw missingFieldError(name)
  return items.map((item) => {
    const member = parseMemberSetting(String(item))
    if (member === undefined) throw invalid(`invalid member ${String(item)}`)
    return member
  })
}

/**
 * Returns a copy of `plan` with the addresses in `more` added to `sources`, the additional IP
 * addresses from which members connect to their peers. Drops duplicates, addresses of unknown
 * members, and each member's primary address.
 */
export function withSources(plan: ClusterPlan, more: readonly MemberSetting[]): ClusterPlan {
  const all = new Map([...plan.sources, ...more].map((source) => [source.text, source]))
  const hosts = new Map(plan.voters.map(({ name, host }) => [name, host]))
  const sources = [...all.values()].filter(({ name, host }) => {
    return hosts.has(name) && hosts.get(name) !== host
  })
  return { ...plan, sources }
}

function textsOf(members: readonly MemberSetting[]): readonly string[] {
  return members.map(({ text }) => text)
}
