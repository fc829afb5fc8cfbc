/** Handles the zone files that a member does not copy, because they have errors. */
import { join } from 'node:path'
import { zoneNameOf } from '../../../adapters/dns/zone-files.ts'
import { ZONE_SUFFIX } from '../../../adapters/dns/zone-watcher.ts'
import { isExempt } from '../../../core/cluster/differences.ts'
import { asStrings, parseJson } from '../../../kernel/json.ts'
import { PUBLIC_FILE_MODE, writeOwnedFile } from '../../owned-files.ts'
import type { SharedBundle } from '../../settings/shared-bundle.ts'

/** A zone file without records is invalid, so its names get SERVFAIL and are not forwarded. */
const PLACEHOLDER = `; The cluster's file of this zone had errors when this member joined.
; Correct that file, and then run here: cairn cluster sync MEMBER
`

/** Returns the zones that a member has omitted although neither side lets them differ. */
export function listBrokenZones(
  { omitted, unshared }: SharedBundle,
  mayDiffer: readonly string[],
): readonly string[] {
  const exempt = [...asStrings(parseJson(unshared?.['cluster.may_differ'] ?? '')), ...mayDiffer]
  return omitted.filter((zone) => /^[^/]*\.$/.test(zone) && !isExempt(zone, exempt))
}

export function describeBrokenZone(zone: string): string {
  const advice = 'Correct them, and then run cairn cluster sync here.'
  return `${zone} was not copied, because its file has errors. ${advice}`
}

/**
 * Keeps a new member from forwarding the names of a broken zone, unless `files` has its own file of
 * that zone. Returns the lines of the warning.
 */
export function reserveZone(
  zone: string,
  directory: string,
  files: readonly string[],
): readonly string[] {
  const warning = `Warning: ${describeBrokenZone(zone)}`
  if (files.some((file) => zoneNameOf(file) === zone)) return [warning]
  const file = (zone.slice(0, -1) || 'root') + ZONE_SUFFIX
  writeOwnedFile(join(directory, file), PLACEHOLDER, PUBLIC_FILE_MODE)
  return [warning, '  Until then, this member answers SERVFAIL for that zone.']
}
