import { spawnSync } from 'node:child_process'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const NAMESPACES = ['-m', '-n', '--propagation', 'private']
const PROBE =
  'mount -t tmpfs t /mnt && mkdir /mnt/u /mnt/w && ' +
  'mount -t overlay o -o lowerdir=/etc,upperdir=/mnt/u,workdir=/mnt/w /etc'

/** Whether overlay-root.sh works, which requires root and overlayfs. */
export const HAS_OVERLAY: boolean =
  spawnSync('unshare', [...NAMESPACES, 'sh', '-c', PROBE]).status === 0

/**
 * Runs a script of this directory in its own namespaces, with an empty directory as its first
 * argument. Returns its standard output and standard error.
 */
export function runInOverlay(script: string, ...args: readonly string[]): string {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-overlay-'))
  const command = [...NAMESPACES, 'sh', join(import.meta.dirname, script), folder.path, ...args]
  // The scripts test the default settings file, in their own /etc.
  const env = { ...process.env, CAIRN_CONFIG: undefined }
  const { stdout, stderr } = spawnSync('unshare', command, { env, encoding: 'utf8' })
  return stdout + stderr
}
