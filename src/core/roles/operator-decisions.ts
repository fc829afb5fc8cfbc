// How an operator's actions change a primary record.

import {
  distinctRivals,
  nextTerm,
  withPrimary,
  withRivals,
  type PrimaryRecord,
} from './primary-record.ts'

/** What this member knows of a service's servers when an operator names the primary. */
export interface WinnerRequest {
  readonly address: string
  /** The operator, or empty if unknown. */
  readonly by: string
  /** Whether the winner may replace a primary that works or that another operator has named. */
  readonly isForced: boolean
  /** The published role of each checked address. */
  readonly roles: ReadonlyMap<string, string | undefined>
}

export type WinnerRefusal = 'not_checked' | 'replica' | 'already_named' | 'primary_works'

/**
 * Returns the record in which an address is the primary and the other claimants are superseded, or
 * the same record if that is so already. Two operators who name different winners must not undo
 * each other unawares, so only a forced request replaces a decision.
 */
export function nameWinner(
  record: PrimaryRecord,
  { address, by, isForced, roles }: WinnerRequest,
): PrimaryRecord | WinnerRefusal {
  if (!roles.has(address)) return 'not_checked'
  if (roles.get(address) === 'replica') return 'replica'
  if (!isForced && record.contest === undefined && address !== record.primary) {
    if (record.named !== undefined) return 'already_named'
    if (roles.get(record.primary) === 'primary') return 'primary_works'
  }
  const claimants = [...roles].filter(([, role]) => role === 'contested').map(([other]) => other)
  const rivals = record.contest?.rivals.map((rival) => rival.address) ?? []
  const next = withPrimary(record, address, [...rivals, ...claimants])
  const isSettled = address === record.primary && (record.contest ?? record.restored) === undefined
  if (isSettled && next.superseded.join() === record.superseded.join()) return record
  return { ...next, named: { term: next.term, by } }
}

/**
 * Returns the record after an operator has removed instances from the service. Removed rivals leave
 * the contest and are superseded. Returns the same record if no rival was removed.
 */
export function withoutRivals(record: PrimaryRecord, removed: readonly string[]): PrimaryRecord {
  const { since = 0, rivals = [] } = record.contest ?? {}
  const losers = rivals.map(({ address }) => address).filter((address) => removed.includes(address))
  if (losers.length === 0) return record
  const marked = { ...record, superseded: [...new Set([...record.superseded, ...losers])] }
  const remaining = rivals.filter(({ address }) => !losers.includes(address))
  return withRivals(marked, remaining, since)
}

/**
 * Returns the record after an operator has removed the primary's address and added others in one
 * step. Neither an old mark nor another lineage then keeps an added address from succeeding.
 */
export function withReplacedPrimary(
  record: PrimaryRecord,
  added: readonly string[],
): PrimaryRecord {
  const superseded = record.superseded.filter((mark) => !added.includes(mark))
  return { ...nextTerm(record), superseded, lineage: undefined }
}

/**
 * Returns the record to restore, given those of the backup and of the data that it replaces. Either
 * may be the later one. If they name different primaries, the result is a contest. A record that
 * only the backup vouches for must first be compared with the servers' claims.
 */
export function restoredRecord(
  backup: PrimaryRecord,
  replaced: PrimaryRecord | undefined,
  wall: number,
): PrimaryRecord {
  if (replaced?.primary === backup.primary && replaced.term >= backup.term) return replaced
  const { primary, term, superseded, lineage } = replaced ?? backup
  const merged: PrimaryRecord = {
    ...backup,
    primary,
    lineage,
    term: Math.max(term, backup.term),
    superseded: [...new Set([...backup.superseded, ...superseded])],
    hasRivalLocks: backup.hasRivalLocks ?? replaced?.hasRivalLocks,
  }
  const inOrder = [backup, replaced ?? backup].toSorted((a, b) => a.term - b.term)
  const rivals = inOrder.flatMap((each) => each.contest?.rivals ?? [{ address: each.primary }])
  const next = withRivals(merged, distinctRivals(rivals), wall)
  // An operator's choice outlasts the new term, unless the restore itself contests it.
  const named = next.contest === undefined ? backup.named : undefined
  return { ...next, restored: { term: next.term }, named: named && { ...named, term: next.term } }
}
