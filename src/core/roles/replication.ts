// What the replicas' sources and the servers' lineages show about a service's databases.

import type { Candidate, CheckedRole } from './checked-role.ts'
import type { PrimaryRecord } from './primary-record.ts'

/** Longer chains of replicas are taken for cycles. */
const CHAIN_MAX = 8

/**
 * Returns the instance at which a replica's chain of sources ends. That is the replica itself if it
 * replicates nothing. Returns undefined if a source is hidden or is no instance of the service.
 */
export function findOrigin(
  replica: Candidate,
  candidates: readonly Candidate[],
): Candidate | undefined {
  let current: Candidate | undefined = replica
  for (let length = 0; length < CHAIN_MAX; length++) {
    if (current?.seen?.role !== 'replica' || current.seen.isReplicating === false) return current
    if (current.seen.isApplying === false) return current
    current = findSource(current.seen, candidates)
  }
  return replica
}

function findSource(
  { source, isReplicating, lineage }: CheckedRole,
  candidates: readonly Candidate[],
): Candidate | undefined {
  if (source !== undefined) {
    return candidates.find(({ address, seen }) =>
      [address, seen?.evidence?.systemId].includes(source),
    )
  }
  // PostgreSQL hides the source from an ordinary account, but only one server may be left.
  if (isReplicating !== true || lineage === undefined) return undefined
  const [only, second] = candidates.filter(({ seen }) => seen?.role !== 'replica')
  const isSending = only?.seen?.hasReplicas === true && only.seen.lineage === lineage
  return isSending && second === undefined ? only : undefined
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
