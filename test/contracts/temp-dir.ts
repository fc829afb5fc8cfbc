import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'

/** Creates an empty directory that is removed when the test finishes. */
export function newTempDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'cairn-store-'))
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }))
  return dir
}
