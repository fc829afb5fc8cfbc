import { resolve } from 'node:path'
import { DEFAULT_FILE } from '../settings/files.ts'
import type { LocalSettings } from './command-types.ts'

/** The working directory of cairn.service, which is also its data directory. */
const SERVICE_DIRECTORY = '/var/lib/cairn'

/** Returns the server's zone directory, whatever the working directory of the command is. */
export function findZonesDir({ settings, rows, file }: LocalSettings): string {
  const isService = file === DEFAULT_FILE && settings.server.dataDir === SERVICE_DIRECTORY
  if (!isService) return settings.dns.zonesDir
  const written = rows.find(({ key }) => key === 'dns.zones_dir')?.formatted ?? '""'
  return resolve(SERVICE_DIRECTORY, String(JSON.parse(written)))
}
