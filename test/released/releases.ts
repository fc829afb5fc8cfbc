import { readFileSync } from 'node:fs'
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
