/**
 * The names of scheduled backups, such as `cairn-2026-12-28T03-17-00Z-5f3a9c1e.backup`. A name says
 * which server has made the file, so that servers can share a directory.
 */
import { readdir } from 'node:fs/promises'

/** A `.part` file is being written, or was left by a killed process. */
const NAME =
  /^cairn-(\d{4}-\d\d-\d\d)T(\d\d-\d\d-\d\d)Z(?:-([\da-f]{8}))?(-empty)?\.backup(\.part)?$/

/** A directory of backups, as one server sees it. */
export interface BackupPlace {
  readonly path: string
  /** The ID of the server's data directory. Undefined before its first backup. */
  readonly id: string | undefined
  /**
   * True for the default directory. Backups of 0.12.0 and earlier have no ID, and only there are
   * they known to be this server's.
   */
  readonly isDefault: boolean
}

export interface BackupName {
  readonly name: string
  readonly at: Date
  /** True if the backup has only settings, zone files and users. */
  readonly isEmpty: boolean
  readonly isComplete: boolean
}

export function formatBackupName(id: string, at: Date, isEmpty: boolean): string {
  return `cairn-${formatFileTimestamp(at)}-${id}${isEmpty ? '-empty' : ''}.backup`
}

/** Lists this server's files, newest first. No other file is ever counted, served or deleted. */
export async function listOwnFiles(place: BackupPlace): Promise<readonly BackupName[]> {
  const names = await readdir(place.path).catch((): string[] => [])
  return names
    .toSorted()
    .toReversed()
    .flatMap((name) => {
      const [match, day, time = '', id, empty, part] = NAME.exec(name) ?? []
      const isOwn = id === undefined ? place.isDefault : id === place.id
      if (match === undefined || !isOwn) return []
      const at = new Date(`${day}T${time.replaceAll('-', ':')}Z`)
      return { name, at, isEmpty: empty !== undefined, isComplete: part === undefined }
    })
}

/** Formats a sortable UTC timestamp without colons, which some file systems reject. */
export function formatFileTimestamp(time: Date): string {
  return `${time.toISOString().slice(0, 19).replaceAll(':', '-')}Z`
}
