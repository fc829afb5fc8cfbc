import { readServiceKey } from '../../../core/registry/storage-format.ts'
import { restoredRecord } from '../../../core/roles/operator-decisions.ts'
import {
  readPrimaryRecord,
  serviceKeyOf,
  type PrimaryRecord,
} from '../../../core/roles/primary-record.ts'
import type { EntryChange } from '../../../core/store/write.ts'
import { sanitizeForTerminal } from '../format-output.ts'
import type { BackupSummary } from '../backup/summary.ts'
import { formatCommand } from '../../../kernel/command-line.ts'

interface RestoredPrimaries {
  /** Entries to write after those of the backup, so that they take precedence. */
  readonly changes: readonly EntryChange[]
  readonly warnings: readonly string[]
}

/**
 * Plans the primary records of a restore, because the databases may have changed their roles since
 * the backup. `replaced` describes the current data.
 */
export function planRestoredPrimaries(
  backup: BackupSummary,
  replaced: BackupSummary,
): RestoredPrimaries {
  const records = readRecords(backup)
  const current = readRecords(replaced)
  const changes: EntryChange[] = []
  const warnings: string[] = []
  let uncheckedCount = 0
  for (const key of new Set([...records.keys(), ...current.keys()])) {
    const saved = records.get(key)
    const known = current.get(key)
    const record = saved === undefined ? known : restoredRecord(saved, known, Date.now())
    if (record === undefined || !backup.services.has(serviceKeyOf(key))) continue
    changes.push({ key, value: JSON.stringify(record) })
    if (record.contest !== undefined) warnings.push(contestWarning(key, record))
    else if (record.restored !== undefined) uncheckedCount++
  }
  if (uncheckedCount > 0) {
    warnings.push(
      `warning: the recorded primaries of ${uncheckedCount} database service(s) may be out of ` +
        'date. If the servers disagree with a record, that is a contest, and DNS returns no ' +
        'primary. Check each service with: cairn primary SERVICE',
    )
  }
  return { changes, warnings }
}

function contestWarning(key: string, { contest }: PrimaryRecord): string {
  const { namespace, group, name } = readServiceKey(serviceKeyOf(key))
  const rivals = contest?.rivals.map(({ address }) => address).join(' and ')
  const command = formatCommand('primary', [name], { namespace, group })
  return sanitizeForTerminal(
    `warning: the primary of ${name} is contested between ${rivals}. DNS returns none until the ` +
      `others are replicas or you name one. See: ${command}`,
  )
}

function readRecords({ primaries }: BackupSummary): ReadonlyMap<string, PrimaryRecord> {
  const records = new Map<string, PrimaryRecord>()
  for (const [key, value] of primaries) {
    try {
      records.set(key, readPrimaryRecord(value))
    } catch {
      // A damaged record is restored as it is, and the server skips and reports it.
    }
  }
  return records
}
