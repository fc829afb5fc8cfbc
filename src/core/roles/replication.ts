// What the replicas' sources and the servers' lineages show about a service's databases.

import type { RoleCandidate, CheckedRole } from './checked-role.ts'
import type { PrimaryRecord } from './primary-record.ts'

/** Longer chains of replicas are taken for cycles. */
const CHAIN_MAX = 8

/**
 * Returns the instance at which a replica's chain of sources ends. That is the replica itself if it
 * replicates nothing. Returns undefined if Cairn cannot tell which instance a source is.
 */
export function findOrigin(
  replica: RoleCandidate,
  candidates: readonly RoleCandidate[],
): RoleCandidate | undefined {
  let current: RoleCandidate | undefined = replica
  for (let length = 0; length < CHAIN_MAX; length++) {
    if (current?.seen?.role !== 'replica' || current.seen.isReplicating === false) return current
    if (current.seen.isApplying === false) return current
    current = findSource(current, candidates)
  }
  return replica
}

/**
 * Returns the instance from which a replica takes its changes, or undefined if Cairn cannot tell.
 * A replica may spell its source in a way that the service does not, such as by a host name, or
 * with the port behind a pooler. So these facts are tried in order:
 *
 * 1. The source is written as an instance's address, or is that server's UUID.
 * 2. The source's address or ID is an alias of exactly one other server.
 * 3. A Redis primary lists the replica.
 * 4. Exactly one PostgreSQL primary can be sending the replica's log.
 */
export function findSource(
  replica: RoleCandidate,
  candidates: readonly RoleCandidate[],
): RoleCandidate | undefined {
  const { seen } = replica
  if (seen === undefined) return undefined
  const { source, sourceId } = seen
  const others = candidates.filter(({ address }) => address !== replica.address)
  return (
    findByAddress(source, candidates) ??
    findByAlias(source, others) ??
    findByAlias(sourceId, others) ??
    findByListedReplica(replica, others) ??
    findPostgresSender(seen, others)
  )
}

function findByAddress(
  source: string | undefined,
  candidates: readonly RoleCandidate[],
): RoleCandidate | undefined {
  if (source === undefined) return undefined
  return candidates.find(({ address, seen }) =>
    [address, seen?.evidence?.systemId].includes(source),
  )
}

function findByAlias(
  alias: string | undefined,
  others: readonly RoleCandidate[],
): RoleCandidate | undefined {
  if (alias === undefined) return undefined
  return onlyServerOf(others.filter(({ seen }) => seen?.aliases?.includes(alias) === true))
}

function findByListedReplica(
  { address, seen: own }: RoleCandidate,
  others: readonly RoleCandidate[],
): RoleCandidate | undefined {
  if (own?.isReplicating !== true) return undefined
  const names = [address, ...(own.aliases ?? [])]
  return onlyServerOf(
    others.filter(({ seen }) => names.some((name) => seen?.replicaAddresses?.includes(name))),
  )
}

/**
 * Returns the only primary that sends the log of a replica's database to any server. A replica that
 * shows its source also shows the timeline that it receives, and the primary must be on that
 * timeline. For an account that sees neither, all other servers must be known to be replicas.
 */
function findPostgresSender(
  { source, isReplicating, lineage, evidence }: CheckedRole,
  others: readonly RoleCandidate[],
): RoleCandidate | undefined {
  if (isReplicating !== true || lineage === undefined) return undefined
  const isSending = ({ seen }: RoleCandidate): boolean =>
    seen?.hasReplicas === true && seen.lineage === lineage
  const isOnTimeline = ({ seen }: RoleCandidate): boolean =>
    seen?.evidence?.timeline === evidence?.timeline
  if (source !== undefined) return onlyServerOf(others.filter(isSending).filter(isOnTimeline))
  const only = onlyServerOf(others.filter(({ seen }) => seen?.role !== 'replica'))
  return only !== undefined && isSending(only) ? only : undefined
}

/** Returns the first of the instances if they all have one address, as in several clusters. */
function onlyServerOf([first, ...rest]: readonly RoleCandidate[]): RoleCandidate | undefined {
  return rest.every(({ address }) => address === first?.address) ? first : undefined
}

interface KnownLineages {
  readonly record: PrimaryRecord
  readonly candidates: readonly {
    readonly address: string
    readonly seen?: Pick<CheckedRole, 'lineage'> | undefined
  }[]
}

/**
 * Returns true if a server provably shares no history with the recorded primary: its lineage is
 * neither the stored one, nor the one that the recorded primary has now.
 */
export function isStranger(
  address: string,
  lineage: string | undefined,
  { record, candidates }: KnownLineages,
): boolean {
  if (lineage === undefined || address === record.primary) return false
  if ((record.lineage?.id ?? lineage) === lineage) return false
  return !candidates.some(
    (each) => each.address === record.primary && each.seen?.lineage === lineage,
  )
}
