/**
 * The record of the access that has been taken away, which a restore must not give back.
 *
 * The audit log has these changes too, but any 1,000 other changes push them out of it. So the
 * write that takes access away also copies its audit record into a longer list of its own. Releases
 * before 0.12.0 write only the audit log, which is why a restore reads both.
 */
import type { EntryChange } from '../store/write.ts'
import type { AuditRecord } from './audit-records.ts'

export const REVOCATION_PREFIX = 'revoked/'
/** Maximum number of stored revocations. A new one overwrites the oldest. */
export const REVOCATIONS_MAX = 10_000

/** The types of audit records that can end access. */
const OPERATIONS = [
  'account_removed',
  'password_changed',
  'key_removed',
  'administrator_removed',
  'role_taken',
  'sso_roles_set',
  'right_taken',
  'role_removed',
  'zone_key_removed',
  'zone_key_changed',
  'zone_key_set',
] as const

type RevokingOperation = (typeof OPERATIONS)[number]

export function isRevocation({ what }: Pick<AuditRecord, 'what'>): boolean {
  return OPERATIONS.some((operation) => operation === what)
}

/** Returns the store entry of a revocation. Its `number` counts the revocations alone. */
export function revocationEntry(record: AuditRecord): EntryChange {
  const slot = String(record.number % REVOCATIONS_MAX).padStart(4, '0')
  return { key: REVOCATION_PREFIX + slot, value: JSON.stringify(record) }
}

/** Looks up revocations by their type and their subject, such as `ops 3fa9c2d41b07` for a key. */
export class Revocations {
  readonly #subjects: ReadonlyMap<string, ReadonlySet<string>>
  /** The roles that each sign-in has left to a user of single sign-on, by user. */
  readonly #signIns: ReadonlyMap<string | undefined, readonly (readonly string[])[]>

  constructor(records: readonly AuditRecord[]) {
    const groups = Map.groupBy(records, ({ what }) => what)
    this.#subjects = new Map(
      groups.entries().map(([what, group]) => [what, new Set(group.map(({ subject }) => subject))]),
    )
    this.#signIns = Map.groupBy(this.list('sso_roles_set'), ([name]) => name)
  }

  listSignInRoles(name: string): readonly (readonly string[])[] {
    return this.#signIns.get(name)?.map((words) => words.slice(1)) ?? []
  }

  has(operation: RevokingOperation, ...words: readonly string[]): boolean {
    return this.#subjects.get(operation)?.has(words.join(' ')) === true
  }

  /** Returns the words of each subject that was recorded for an operation. */
  list(operation: RevokingOperation): readonly (readonly string[])[] {
    return Array.from(this.#subjects.get(operation) ?? [], (subject) => subject.split(' '))
  }
}
