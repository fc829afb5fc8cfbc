import {
  HEAD_KEY,
  LOCK_KEY,
  readDnsEntry,
  toEntryChange,
} from '../../../core/dns/stored/storage-format.ts'
import { planRestoredZones, type RescueSerials } from '../../../core/dns/stored/zone-plan.ts'
import { listNames } from '../../../core/problems/list-names.ts'
import type { EntryChange } from '../../../core/store/write.ts'
import { tryParse } from '../../../kernel/try-parse.ts'
import type { BackupSummary } from './summary.ts'

/** Raises the serials of a backup's zones, notes the restore, and keeps the lock on records. */
export function planRestoredDns(
  backup: BackupSummary,
  current: BackupSummary,
  rescue?: RescueSerials,
): { readonly changes: readonly EntryChange[]; readonly warnings: readonly string[] } {
  const { changes: zones, unknown } = planRestoredZones(backup.zones, current.zones, rescue)
  const value = backup.zones.get(HEAD_KEY) ?? current.zones.get(HEAD_KEY)
  const head = tryParse(() => readDnsEntry({ key: HEAD_KEY, value }))
  const restored = head?.kind === 'head' && head.entry && { ...head.entry, restoredAt: Date.now() }
  const changes = restored ? [...zones, toEntryChange(HEAD_KEY, restored)] : zones
  const warning =
    `warning: the current serial of ${listNames(unknown)} is unknown. If a secondary has a ` +
    'higher one than cairn zone list shows, run: cairn zone set ZONE --serial NUMBER'
  return {
    changes: current.hasRecordLock ? [...changes, { key: LOCK_KEY, value: '{}' }] : changes,
    warnings: unknown.length > 0 ? [warning] : [],
  }
}
