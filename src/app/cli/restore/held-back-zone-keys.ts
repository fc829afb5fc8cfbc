/** Applies the rule of `core/auth/held-back-access.ts` to the keys for dynamic updates. */
import { tryParse } from '../../../kernel/try-parse.ts'
import { isSameEntry, toEntryChange } from '../../../core/dns/stored/storage-format.ts'
import { KEY_PREFIX, readZoneKey, type ZoneKey } from '../../../core/dns/stored/zone-keys.ts'
import {
  joinHeldBack,
  NOTHING_HELD_BACK,
  type HeldBackAccess,
} from '../../../core/auth/held-back-access.ts'
import type { Revocations } from '../../../core/auth/revocations.ts'

type Entries = ReadonlyMap<string, string>

export function planHeldBackZoneKeys(
  current: Entries,
  backup: Entries,
  revocations: Revocations,
): HeldBackAccess {
  const holdBack = (key: string): HeldBackAccess => {
    const name = key.slice(KEY_PREFIX.length)
    const operations = ['zone_key_removed', 'zone_key_changed', 'zone_key_set'] as const
    if (!operations.some((operation) => revocations.has(operation, name))) return NOTHING_HELD_BACK
    const [now, saved] = [current, backup].map((entries) => {
      return tryParse(() => readZoneKey({ key, value: entries.get(key) }))?.[1]
    })
    if (saved === undefined) return NOTHING_HELD_BACK
    // An earlier restore may have removed the key, and a change of its limits has not ended it.
    if (now === undefined && !revocations.has('zone_key_removed', name)) return NOTHING_HELD_BACK
    // The record of a change does not have the new limits, so only the present key can tell them.
    const limited = now?.secret === saved.secret ? withinLimits(saved, now) : undefined
    if (isSameEntry(limited, saved)) return NOTHING_HELD_BACK
    const subject = `${limited === undefined ? '' : 'the wider limits of '}the zone key ${name}`
    return { changes: [toEntryChange(key, limited)], subjects: [subject] }
  }
  return joinHeldBack(Array.from(backup.keys(), holdBack))
}

/** Returns a saved key that may do no more than it may now, or undefined if it has no zone left. */
function withinLimits(saved: ZoneKey, now: ZoneKey): ZoneKey | undefined {
  const zones = saved.zones.filter((zone) => now.zones.includes(zone))
  if (zones.length === 0) return undefined
  const names = narrow(saved.names, now.names)
  const types = narrow(saved.types, now.types)
  return { ...saved, zones, names, types, mayTransfer: saved.mayTransfer && now.mayTransfer }
}

/** An empty list allows everything, so two lists without a common item yield the present one. */
function narrow(saved: readonly string[], now: readonly string[]): readonly string[] {
  if (now.length === 0) return saved
  const common = saved.filter((item) => now.includes(item))
  return common.length > 0 ? common : now
}
