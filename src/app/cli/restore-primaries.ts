import { readBackup } from '../../adapters/backup/read-backup.ts'
import { readServiceKey, SERVICE_PREFIX } from '../../core/registry/records.ts'
import { restoredRecord } from '../../core/roles/operator-decisions.ts'
import {
  readPrimaryRecord,
  serviceKeyOf,
  PRIMARY_PREFIX,
  type PrimaryRecord,
} from '../../core/roles/primary-record.ts'
import type { EntryChange } from '../../core/store/write.ts'
import { sanitizeForTerminal } from './format-output.ts'

interface RestoredPrimaries {
  /** Entries to write after those of the backup, so that they take precedence. */
  readonly changes: readonly EntryChange[]
  readonly warnings: readonly string[]
}

/**
 * Plans the primary records of a restore, because the databases may have changed their roles since
 * the backup. `replaced` is the path of a backup of the current data, if there is any.
 */
export async function planRestoredPrimaries(
  backup: string,
  replaced: string | undefined,
): Promise<RestoredPrimaries> {
  const { records, services } = await readRecords(backup)
  const current = replaced === undefined ? undefined : (await readRecords(replaced)).records
  const changes: EntryChange[] = []
  const warnings: string[] = []
  let uncheckedCount = 0
  for (const key of new Set([...records.keys(), ...(current?.keys() ?? [])])) {
    const [saved, known] = [records.get(key), current?.get(key)]
    const record = saved === undefined ? known : restoredRecord(saved, known, Date.now())
    if (record === undefined || !services.has(serviceKeyOf(key))) continue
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
  const command = `cairn primary ${name} --namespace ${namespace} --group ${group}`
  return sanitizeForTerminal(
    `warning: the primary of ${name} is contested between ${rivals}. DNS returns none until the ` +
      `others are replicas or you name one. See: ${command}`,
  )
}

/** Returns the primary records of a backup, and the keys of its services. */
async function readRecords(path: string): Promise<{
  readonly records: ReadonlyMap<string, PrimaryRecord>
  readonly services: ReadonlySet<string>
}> {
  const [records, services] = [new Map<string, PrimaryRecord>(), new Set<string>()]
  for await (const { key, value } of readBackup(path)) {
    records.delete(key)
    services.delete(key)
    if (value === undefined) continue
    if (key.startsWith(SERVICE_PREFIX)) services.add(key)
    if (!key.startsWith(PRIMARY_PREFIX)) continue
    try {
      records.set(key, readPrimaryRecord(value))
    } catch {
      // A damaged record is restored as it is, and the server skips and reports it.
    }
  }
  return { records, services }
}
