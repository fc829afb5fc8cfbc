import { createReadStream, existsSync, statSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { copyFileSync, openToRead } from '../files/owner-fs.ts'
import { CairnError } from '../../kernel/errors.ts'
import { assertUnusedDirectory } from './missing-store.ts'
import { MARKER_SUFFIX } from './revision-marker.ts'

const SUFFIXES = ['', '-wal', MARKER_SUFFIX] as const

export class StoreChangedError extends CairnError {}

/**
 * Copies the files of a store that cannot be opened in place, because SQLite needs write access to
 * apply its write-ahead log. Throws if the store is empty or changes during the copy.
 */
export async function copyStore(from: string, to: string): Promise<void> {
  if (statSync(from).size === 0) assertUnusedDirectory(from)
  const before = versionOf(from)
  for (const suffix of SUFFIXES.filter((candidate) => existsSync(from + candidate))) {
    const source = createReadStream('', { fd: openToRead(from + suffix) })
    await writeFile(to + suffix, source, { mode: 0o600 })
  }
  if (versionOf(from) !== before) {
    const advice = 'stop the server, or back it up with --server URL'
    throw new StoreChangedError('unavailable', `${from} changed while it was copied: ${advice}`)
  }
}

/** Copies the files of a store to another name in the server's directory, as the server's user. */
export function duplicateStore(from: string, to: string): void {
  for (const suffix of SUFFIXES)
    if (existsSync(from + suffix)) copyFileSync(from + suffix, to + suffix)
}

function versionOf(path: string): string {
  return SUFFIXES.map((suffix) => {
    const stats = statSync(path + suffix, { bigint: true, throwIfNoEntry: false })
    return `${stats?.size} ${stats?.mtimeNs}`
  }).join()
}
