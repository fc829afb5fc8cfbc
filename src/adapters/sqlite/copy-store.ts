import { chmodSync, copyFileSync, existsSync, statSync } from 'node:fs'
import { CairnError } from '../../kernel/errors.ts'
import { assertUnusedDirectory } from './missing-store.ts'
import { MARKER_SUFFIX } from './revision-marker.ts'

const SUFFIXES = ['', '-wal', MARKER_SUFFIX] as const

/**
 * Copies the files of a store that cannot be opened in place, because SQLite needs write access to
 * apply its write-ahead log. Throws if the store is empty or changes during the copy.
 */
export function copyStore(from: string, to: string): void {
  if (statSync(from).size === 0) assertUnusedDirectory(from)
  const before = versionOf(from)
  for (const suffix of SUFFIXES.filter((candidate) => existsSync(from + candidate))) {
    copyFileSync(from + suffix, to + suffix)
    chmodSync(to + suffix, 0o600)
  }
  if (versionOf(from) !== before) {
    const advice = 'stop the server, or back it up with --server URL'
    throw new CairnError('unavailable', `${from} changed while it was copied: ${advice}`)
  }
}

function versionOf(path: string): string {
  return SUFFIXES.map((suffix) => {
    const stats = statSync(path + suffix, { bigint: true, throwIfNoEntry: false })
    return `${stats?.size} ${stats?.mtimeNs}`
  }).join()
}
