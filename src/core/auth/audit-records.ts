import { invalid } from '../../kernel/errors.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type { EntryChange } from '../store/write.ts'
import { requireNumber, parseRecordJson } from '../../kernel/json.ts'

/**
 * An audit log entry for an administrative change, such as to permissions, namespaces or switches.
 */
export interface AuditRecord {
  /** Sequence number. Later records have higher numbers. */
  readonly number: number
  /** Wall-clock time of the change. */
  readonly at: Millis
  readonly account: string
  /** The client's address, or empty if the server itself made the change. */
  readonly address: string
  /** The type of change, such as `role_given`. */
  readonly what: string
  readonly subject: string
}

export const AUDIT_PREFIX = 'change/'
/** Maximum number of stored audit records. A new record overwrites the oldest. */
export const AUDIT_RECORDS_MAX = 1_000
/** The type of the record that `cairn restore` adds. */
export const BACKUP_RESTORED = 'backup_restored'

export function auditEntry(slot: number, change: AuditRecord): EntryChange {
  return { key: AUDIT_PREFIX + String(slot).padStart(4, '0'), value: JSON.stringify(change) }
}

/** Decodes a stored audit record. Returns undefined if the entry was deleted. */
export function readAuditRecord({ value }: EntryChange): AuditRecord | undefined {
  if (value === undefined) return undefined
  const json = parseRecordJson(value)
  const text = (name: string): string => {
    const field = json[name]
    if (typeof field === 'string') return field
    throw invalid(`${name} is missing`)
  }
  return {
    number: requireNumber(json['number']),
    at: millis(requireNumber(json['at'])),
    account: text('account'),
    address: text('address'),
    what: text('what'),
    subject: text('subject'),
  }
}
