import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const SCRIPT = join(ROOT, 'test/e2e/removed-package.sh')
const OWN = ['-m', '-n', '--propagation', 'private']

/** Probes the test's requirements: root, dpkg and overlayfs. */
const LAYERS = 'mount -t tmpfs t /mnt && mkdir /mnt/u /mnt/w && dpkg --version && '
const MOUNT = 'mount -t overlay o -o lowerdir=/etc,upperdir=/mnt/u,workdir=/mnt/w /etc'
const isAble = spawnSync('unshare', [...OWN, 'sh', '-c', LAYERS + MOUNT]).status === 0

test.skipIf(!isAble)(
  'purging a removed package keeps a later install (skipped without root or dpkg)',
  () => {
    const folder = mkdtempSync(join(tmpdir(), 'cairn-removed-'))
    const args = [...OWN, 'sh', SCRIPT, folder, ROOT]
    const { stdout, stderr } = spawnSync('unshare', args, { encoding: 'utf8' })
    rmSync(folder, { recursive: true })
    expect(stdout, stderr)
      .toBe(`cairn: Cairn is installed as a Debian package; run: apt remove cairn
refused: 69
port = 5353
its data
`)
  },
)
