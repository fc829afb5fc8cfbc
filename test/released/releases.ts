import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export interface Release {
  readonly version: string
  readonly commit: string
}

/** The recorded releases, oldest first. */
export const RELEASES: readonly Release[] = readFileSync(
  join(import.meta.dirname, 'commits.txt'),
  'utf8',
)
  .trimEnd()
  .split('\n')
  .map((line) => {
    const [version = '', commit = ''] = line.split(' ')
    return { version, commit }
  })

/** Lists the versions whose directory has a file, oldest first. */
export function listVersionsWith(file: string): readonly string[] {
  const versions = RELEASES.map(({ version }) => version)
  return versions.filter((version) => existsSync(join(import.meta.dirname, version, file)))
}
