/** Keeps the versions that secondaries may have, so that a forgotten serial outlasts a restart. */
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import type { ZoneFingerprint } from '../../../core/dns/transfer/zones.ts'
import { asObjects, asString, parseJson } from '../../../kernel/json.ts'

/** Returns no zones if the file is missing or damaged. */
export function readSerialsFile(path: string): readonly ZoneFingerprint[] {
  try {
    const zones = asObjects<ZoneFingerprint>(parseJson(readFileSync(path, 'utf8')))
    return zones.flatMap(({ zone, serial, digest }) =>
      typeof serial === 'number' && typeof digest === 'number'
        ? { zone: asString(zone), serial, digest }
        : [],
    )
  } catch {
    return []
  }
}

export function writeSerialsFile(path: string, zones: readonly ZoneFingerprint[]): void {
  try {
    writeFileSync(`${path}.part`, JSON.stringify(zones), { mode: 0o600 })
    renameSync(`${path}.part`, path)
  } catch {
    // Zones must load on a full disk, which is reported as a problem of its own.
  }
}
