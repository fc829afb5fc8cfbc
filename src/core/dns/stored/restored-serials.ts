/**
 * Chooses the serials of restored zones.
 *
 * A secondary fetches a zone only if the serial is higher than that of its own copy. A backup does
 * not know the changes that followed it, so a secondary may hold the backup's next serial, or a
 * higher one, with other records. Two steps get the restored records to that secondary:
 *
 * 1. The restore raises the serial above every serial that it knows. If the replaced data is lost,
 *    it also raises the serial to the Unix time. That is only a guess, which fails for a serial in
 *    the form of a date, but it is all that can help a secondary that Cairn has not been told of.
 * 2. The restore marks the zone. When a listed secondary first tells its serial afterwards, which
 *    may be days later, the server raises the zone's serial above that one.
 */
import { tryParse } from '../../../kernel/try-parse.ts'
import type { EntryChange } from '../../store/write.ts'
import type { SecondarySerial } from '../transfer/secondary-serial.ts'
import { isNewerSerial } from '../transfer/serial.ts'
import { nextSerial } from './draft.ts'
import { readDnsEntry, toEntryChange, type ZoneEntry } from './storage-format.ts'

/** The states in which a report's serial is from the secondary's latest response. */
const SERVING: ReadonlySet<SecondarySerial['state']> = new Set([
  'current',
  'behind',
  'ahead',
  'signing',
])

/**
 * Plans the zones of a restore (step 1). The first two arguments map store keys to values, and
 * `seconds` is the Unix time. `unknown` lists the zones that `current` lacks.
 */
export function planRestoredZones(
  backup: ReadonlyMap<string, string>,
  current: ReadonlyMap<string, string>,
  seconds: number,
): { readonly changes: readonly EntryChange[]; readonly unknown: readonly string[] } {
  const changes: EntryChange[] = []
  const unknown: string[] = []
  for (const [key, value] of backup) {
    const saved = tryParse(() => readDnsEntry({ key, value }))
    if (saved?.kind !== 'zone' || saved.entry === undefined) continue
    const known = tryParse(() => readDnsEntry({ key, value: current.get(key) }))
    const replaced = known?.kind === 'zone' ? known.entry?.serial : undefined
    if (replaced === undefined) unknown.push(saved.name)
    const serial =
      replaced === undefined
        ? guessSerial(saved.entry.serial, seconds >>> 0)
        : nextSerial(saved.entry.serial, replaced)
    changes.push(toEntryChange(key, { ...saved.entry, serial, overtaken: [] }))
  }
  return { changes, unknown }
}

/** The time is above a serial that began as a time, unless the zone has changed every second. */
function guessSerial(saved: number, seconds: number): number {
  return isNewerSerial(seconds, saved) ? seconds : nextSerial(saved)
}

/**
 * Returns a restored zone with a serial above those of the secondaries that have told theirs for
 * the first time since the restore (step 2). Returns undefined if there is no such secondary.
 * `reports` are those of this zone, and `listedCount` is the number of listed secondaries.
 *
 * The serial rises even if a secondary seems current or behind. An equal serial may stand for other
 * records, and a secondary that was down has missed the NOTIFY of the restore.
 */
export function overtakeSecondaries(
  zone: ZoneEntry,
  reports: readonly SecondarySerial[],
  listedCount: number,
): ZoneEntry | undefined {
  const before = zone.overtaken
  if (before === undefined) return undefined
  const heard = reports.filter(
    ({ secondary, state }) => SERVING.has(state) && !before.includes(secondary),
  )
  if (heard.length === 0) return undefined
  const after = [...before, ...heard.map(({ secondary }) => secondary)]
  const isFinished =
    reports.filter(({ secondary }) => after.includes(secondary)).length >= listedCount
  // Skipping a serial makes every member send the whole zone, and not a difference.
  const serial = nextSerial(nextSerial(zone.serial, ...heard.map((report) => report.serial)))
  return { ...zone, serial, overtaken: isFinished ? undefined : after }
}
