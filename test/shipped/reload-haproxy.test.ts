import { spawnSync } from 'node:child_process'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { makeDirectory } from '../support/server.ts'

const SCRIPT = join(import.meta.dirname, '../../systemd/reload-haproxy.sh')

test.each([
  ['loaded', 0, ''],
  ['not-found', 1, 'cairn: cannot reload the unit proxy, whose state is not-found\n'],
  ['masked', 1, 'cairn: cannot reload the unit proxy, whose state is masked\n'],
])('the reload of a unit that is %s and not running exits with %i', (state, status, stderr) => {
  const folder = makeDirectory()
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const systemctl = `#!/bin/sh\ncase "$*" in *LoadState*) echo ${state} ;; *) echo 0 ;; esac\n`
  writeFileSync(join(folder, 'systemctl'), systemctl, { mode: 0o755 })
  const options = { env: { PATH: folder }, encoding: 'utf8' } as const
  expect(spawnSync('/bin/sh', [SCRIPT, 'proxy'], options)).toMatchObject({ status, stderr })
})
