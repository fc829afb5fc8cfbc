import { invalid, type CairnError } from '../../kernel/errors.ts'
import { revision } from './ids.ts'
import type { StoreEntry, StoreEvent } from './events.ts'

/** A store entry in a backup. An undefined value records a deletion. */
export type BackupEntry = Omit<StoreEntry, 'value'> & { readonly value: string | undefined }

/** The first line of a backup, which identifies the format and its version. */
export const BACKUP_HEADER = '{"cairn_backup":1}'

/**
 * Formats a store event as backup lines of the form `["key",revision,"value"]`, with `null` for a
 * deleted value. A later line for a key replaces earlier ones.
 */
export function formatBackupLines(event: StoreEvent): string {
  return formatBackupEntries(entriesOf(event))
}

export function formatBackupEntries(entries: readonly BackupEntry[]): string {
  return entries
    .map(({ key, revision, value }) => `${JSON.stringify([key, revision, value ?? null])}\n`)
    .join('')
}

export function parseBackupLine(line: string): BackupEntry {
  const parsed = parse(line)
  const [key, at, value] = Array.isArray(parsed) ? (parsed satisfies unknown[]) : []
  const isText = typeof value === 'string' || value === null
  if (typeof key !== 'string' || !Number.isSafeInteger(at) || !isText) throw invalidLine(line)
  return { key, revision: revision(Number(at)), value: value ?? undefined }
}

function entriesOf(event: StoreEvent): readonly BackupEntry[] {
  if (event.kind === 'page') return event.entries
  if (event.kind !== 'change') return []
  return event.changes.map(({ key, value }) => ({ key, value, revision: event.revision }))
}

function parse(line: string): unknown {
  try {
    return JSON.parse(line)
  } catch {
    throw invalidLine(line)
  }
}

function invalidLine(line: string): CairnError {
  return invalid(`invalid line in the backup: ${line.slice(0, 60)}`)
}
