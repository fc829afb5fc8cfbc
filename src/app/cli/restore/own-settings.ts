/**
 * Keeps a restore without `--with-settings` from replacing what a host already has. A host that has
 * lost only its data directory looks new, but its settings and zone files may be newer than the
 * backup's. A host that is really new still gets everything that it has not set itself.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { zoneNameOf } from '../../../adapters/dns/zone-files.ts'
import { isZoneFile } from '../../../adapters/dns/zone-watcher.ts'
import { readFileSync } from '../../../adapters/files/owner-fs.ts'
import { readNamedFile } from '../../server/shared-settings.ts'
import { listDirectory } from '../../settings/files.ts'
import type { EffectiveSetting } from '../../settings/read.ts'
import type { SharedBundle } from '../../settings/shared-bundle.ts'
import type { LocalSettings } from '../command-types.ts'
import { findZonesDir } from '../zones-dir.ts'

export interface KeptSettings {
  /** The bundle to install, which changes nothing that the host has set. */
  readonly bundle: SharedBundle
  /** The lines that name what differs from the backup. */
  readonly notes: readonly string[]
}

export function keepOwnSettings(saved: SharedBundle, local: LocalSettings): KeptSettings {
  const directory = findZonesDir(local)
  const keys = local.rows.filter((row) => isOwnValue(row, saved)).map(({ key }) => key)
  const savedFiles = saved.zones.flatMap(({ files }) => Object.entries(files))
  const changedFiles = new Map<string, string>()
  for (const [name, base64] of savedFiles) {
    const path = join(directory, name)
    const own = existsSync(path) ? readFileSync(path, 'base64') : base64
    if (own !== base64) changedFiles.set(name, own)
  }
  const savedNames = new Set(savedFiles.map(([name]) => name))
  const otherFiles = listDirectory(directory).filter(
    (name) => isZoneFile(name) && !savedNames.has(name),
  )
  // Zones can share an included file, so the host's contents replace the backup's file by file.
  const zones = saved.zones.map((zone) => {
    const files = Object.entries(zone.files).map(([name, base64]) => {
      return [name, changedFiles.get(name) ?? base64] as const
    })
    return { ...zone, files: Object.fromEntries(files) }
  })
  const omitted = [...saved.omitted, ...keys, ...otherFiles.map((name) => zoneNameOf(name))]
  const paths = [...changedFiles.keys(), ...otherFiles].map((name) => join(directory, name))
  return { bundle: { ...saved, zones, omitted }, notes: describeKept([...keys, ...paths]) }
}

/**
 * Returns true if the host has set a shared setting, and the backup has another value or none. A
 * secret that was lost with the data directory is no value, so the backup supplies it.
 */
function isOwnValue(row: EffectiveSetting, { values, contents }: SharedBundle): boolean {
  const { key, formatted, shared, origin } = row
  if (shared?.isDefault !== false || origin === 'default') return false
  if (shared.rule === 'value') return formatted !== values[key]
  const own = readNamedFile(formatted)
  return own !== undefined && own !== contents[key]
}

function describeKept(subjects: readonly string[]): readonly string[] {
  if (subjects.length === 0) return []
  return [
    'This host keeps its own settings and zone files, which differ from the backup:',
    ...subjects.map((subject) => `  ${subject}`),
    "To replace them with the backup's, restore again with --with-settings.",
  ]
}
