import { join } from 'node:path'
import { ZoneFiles } from '../../../adapters/dns/zone-files.ts'
import { ZoneTable } from '../../../core/dns/compile/zone-table.ts'
import { formatName, lowerName } from '../../../core/dns/name.ts'
import { TYPE } from '../../../core/dns/protocol.ts'
import { createTable } from '../../../core/dns/table/memory.ts'
import { unpackRecords } from '../../../core/dns/zone-file/packed-records.ts'
import type { LogFields, LogLevel } from '../../../engine/ports.ts'
import { findSignatureFaults } from '../../../engine/status/zone-faults.ts'
import { findShadowedRules, findUnforwardedDelegations } from '../../settings/forward-warnings.ts'
import { zoneTableSettings } from './settings.ts'
import type { Settings } from '../../settings/settings.ts'

export interface ZoneCheck {
  /** One line per zone file warning, each starting with its location. */
  readonly warnings: readonly string[]
  readonly mistakes: readonly string[]
  /** A human-readable list of the zones that would be served. */
  readonly summary: string
}

/** Validates the zone files by loading them, as at startup, into a throwaway zone table. */
export async function checkZones(settings: Settings): Promise<ZoneCheck> {
  const { zonesDir, tableBytes } = settings.dns
  const warnings: string[] = []
  const errors: string[] = []
  const event = (level: LogLevel, name: string, fields: LogFields): void => {
    const line = formatDiagnostic(zonesDir, fields)
    if (level === 'error') errors.push(line)
    else if (name === 'zone_warning') warnings.push(line)
  }
  const table = new ZoneTable(createTable(tableBytes, 0, 0), zoneTableSettings(settings))
  const delegations = new Map<string, string>()
  const onChange = (apex: Uint8Array, records: Uint8Array = new Uint8Array()): void => {
    for (const { type, owner } of unpackRecords(records)) {
      if (type === TYPE.NS && owner.length > apex.length)
        delegations.set(formatName(lowerName(owner)), formatName(apex))
    }
  }
  using files = new ZoneFiles({ directory: zonesDir, table, telemetry: { event }, onChange })
  await files.load()
  const names = [...files.states].map(({ zone }) => zone)
  warnings.push(...findShadowedRules(settings.dns, names))
  for (const warning of findUnforwardedDelegations(settings.dns, names, delegations))
    warnings.push(warning)
  for (const { subject, detail } of findSignatureFaults(files.signatures, Date.now()))
    warnings.push(`${zonesDir}: DNSSEC signatures of ${subject} are valid only until ${detail}`)
  const zones = names.length === 0 ? 'no zone files' : `zones ${names.join(' ')}`
  return { warnings, mistakes: errors, summary: `${zones} in ${zonesDir}` }
}

/**
 * Formats a zone diagnostic as `zones/a.test.zone:3:1: message`, a form that editors can jump to.
 */
function formatDiagnostic(directory: string, { file, message }: LogFields): string {
  if (file === undefined) return `${directory}: ${message}`
  const hasLocation = String(message).startsWith(`${file}:`)
  return join(directory, hasLocation ? String(message) : `${file}: ${message}`)
}
