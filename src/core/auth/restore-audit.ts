import { tryParse } from '../../kernel/try-parse.ts'
import type { EntryChange } from '../store/write.ts'
import {
  AUDIT_RECORDS_MAX,
  auditEntry,
  readAuditRecord,
  type AuditRecord,
} from './audit-records.ts'
import { listSharedUsers } from './restored-logins.ts'
import { revocationEntry, Revocations, REVOCATIONS_MAX } from './revocations.ts'

/** The store's audit entries, as a map from key to value. */
type AuditEntries = ReadonlyMap<string, string>

/**
 * Returns the writes that follow a backup's entries, so that the audit log keeps its current
 * records and ends with `restore`. The backup's records only fill the remaining room.
 */
export function planRestoredAudit(
  current: AuditEntries,
  backup: AuditEntries,
  restore: Omit<AuditRecord, 'number'>,
): readonly EntryChange[] {
  const kept = readRecords(current)
  const added = without(readRecords(backup), kept)
  const records = [...added, ...kept].slice(1 - AUDIT_RECORDS_MAX).toSorted((a, b) => a.at - b.at)
  // Running members list the newest numbers, so a gap makes them drop the former copies.
  const first = (kept.at(-1)?.number ?? 0) + AUDIT_RECORDS_MAX
  const writes = [...records, restore].map((record, index) => {
    const number = first + index
    return auditEntry(number % AUDIT_RECORDS_MAX, { ...record, number })
  })
  return [...Array.from(backup.keys(), (key) => ({ key, value: undefined })), ...writes]
}

/** Like `planRestoredAudit` for the list of revocations, which a later restore needs again. */
export function planRestoredRevocations(
  current: AuditEntries,
  backup: AuditEntries,
): readonly EntryChange[] {
  const kept = readRecords(current)
  const records = [...without(readRecords(backup), kept), ...kept].slice(-REVOCATIONS_MAX)
  // Running members go on counting from the highest number that they have seen.
  const first = (kept.at(-1)?.number ?? 0) + 1
  const writes = records.map((record, i) => revocationEntry({ ...record, number: first + i }))
  return [...Array.from(backup.keys(), (key) => ({ key, value: undefined })), ...writes]
}

/** The entries of a store that tell what has happened to its access. */
export type AccessHistory = Readonly<Record<'access' | 'audit' | 'revocations', AuditEntries>>

/**
 * Returns true if a backup was made of this store, or of one that this store was restored from. The
 * two then share a user or a record. A full audit log may have lost the last shared record.
 */
export function hasSameOrigin(current: AccessHistory, backup: AccessHistory): boolean {
  if (current.audit.size >= AUDIT_RECORDS_MAX) return true
  const records = readHistory(current)
  const hasSharedRecord = without(records, readHistory(backup)).length < records.length
  return hasSharedRecord || listSharedUsers(current.access, backup.access).length > 0
}

/** Returns the revocations that followed a backup. On another server, no revocation concerns it. */
export function findLaterRevocations(current: AccessHistory, backup: AccessHistory): Revocations {
  if (!hasSameOrigin(current, backup)) return new Revocations([])
  // A full log lacks the records before its oldest, although they preceded the backup.
  const isFull = backup.audit.size >= AUDIT_RECORDS_MAX
  const since = isFull ? (readRecords(backup.audit)[0]?.at ?? 0) : 0
  const unknown = without(readHistory(current), readHistory(backup))
  return new Revocations(unknown.filter(({ at }) => at >= since))
}

function readHistory({ audit, revocations }: AccessHistory): readonly AuditRecord[] {
  return [...readRecords(audit), ...readRecords(revocations)]
}

function without(
  records: readonly AuditRecord[],
  others: readonly AuditRecord[],
): readonly AuditRecord[] {
  const known = new Set(others.map(identityOf))
  return records.filter((record) => !known.has(identityOf(record)))
}

/** Returns the readable records, oldest first. */
function readRecords(entries: AuditEntries): readonly AuditRecord[] {
  return [...entries]
    .flatMap(([key, value]) => tryParse(() => readAuditRecord({ key, value })) ?? [])
    .toSorted((a, b) => a.number - b.number)
}

/** Omits the number, which each restore changes. */
function identityOf({ at, account, address, what, subject }: AuditRecord): string {
  return JSON.stringify([at, account, address, what, subject])
}
