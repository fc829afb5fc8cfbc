import { tryParse } from '../../kernel/try-parse.ts'
import type { EntryChange } from '../store/write.ts'
import {
  AUDIT_RECORDS_MAX,
  auditEntry,
  readAuditRecord,
  type AuditRecord,
} from './audit-records.ts'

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
  const known = new Set(kept.map(identityOf))
  const added = readRecords(backup).filter((record) => !known.has(identityOf(record)))
  const records = [...added, ...kept].slice(1 - AUDIT_RECORDS_MAX).toSorted((a, b) => a.at - b.at)
  // Running members list the newest numbers, so a gap makes them drop the former copies.
  const first = (kept.at(-1)?.number ?? 0) + AUDIT_RECORDS_MAX
  const writes = [...records, restore].map((record, index) => {
    const number = first + index
    return auditEntry(number % AUDIT_RECORDS_MAX, { ...record, number })
  })
  return [...Array.from(backup.keys(), (key) => ({ key, value: undefined })), ...writes]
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
