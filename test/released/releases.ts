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

/** The only release whose interfaces are recorded. */
export const LAST_RELEASE: string = RELEASES.at(-1)?.version ?? ''

/** Reads an interface fixture of the last release. */
export function readInterface(file: string): string {
  return readFileSync(join(import.meta.dirname, LAST_RELEASE, file), 'utf8')
}

export function readInterfaceLines(file: string): readonly string[] {
  return readInterface(file).trimEnd().split('\n')
}
