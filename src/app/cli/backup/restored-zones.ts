import {
  HEAD_KEY,
  LOCK_KEY,
  readDnsEntry,
  toEntryChange,
} from '../../../core/dns/stored/storage-format.ts'
import { planRestoredZones } from '../../../core/dns/stored/restored-serials.ts'
import { listNames } from '../../../core/problems/list-names.ts'
import type { EntryChange } from '../../../core/store/write.ts'
import { tryParse } from '../../../kernel/try-parse.ts'
import type { BackupSummary } from './summary.ts'

/**
 * Raises the serials of a backup's zones, notes the restore, and keeps the lock on records.
 * `current` is empty if the replaced data is lost.
 */
export function planRestoredDns(
  backup: BackupSummary,
  current: BackupSummary,
): { readonly changes: readonly EntryChange[]; readonly warnings: readonly string[] } {
  const seconds = Math.ceil(Date.now() / 1_000)
  const { changes: zones, unknown } = planRestoredZones(backup.zones, current.zones, seconds)
  const value = backup.zones.get(HEAD_KEY) ?? current.zones.get(HEAD_KEY)
  const head = tryParse(() => readDnsEntry({ key: HEAD_KEY, value }))
  const restored = head?.kind === 'head' && head.entry && { ...head.entry, restoredAt: Date.now() }
  const changes = restored ? [...zones, toEntryChange(HEAD_KEY, restored)] : zones
  const warning =
    `warning: the current serial of ${listNames(unknown)} is unknown. The servers in ` +
    'dns.secondaries get the restored records by themselves, unless they refuse queries from ' +
    'Cairn. If another secondary has the serial that cairn zone list shows, or a higher one, ' +
    'run: cairn zone set ZONE --serial NUMBER'
  return {
    changes: current.hasRecordLock ? [...changes, { key: LOCK_KEY, value: '{}' }] : changes,
    warnings: unknown.length > 0 ? [warning] : [],
  }
}
