import type { CertificateKeyPair } from '../../../adapters/certificates/authority.ts'
import type { ClusterMember } from '../../cluster/member-list.ts'
import type { MemberSetting } from '../../settings/sections/cluster.ts'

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

/** Everything that a host needs to join a cluster, including its private key. */
export interface MemberFile extends CertificateKeyPair, ClusterPlan {
  readonly name: string
  /** etcd's initial cluster state. `existing` means that the member joins a running cluster. */
  readonly state: 'new' | 'existing'
  /** The CA certificate in PEM format. */
  readonly ca: string
  /** The CA key. A server whose file lacks it fetches it from another member. */
  readonly caKey?: string | undefined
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
