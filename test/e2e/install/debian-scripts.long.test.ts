import { spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { describe, expect, test } from 'vitest'
import { HAS_OVERLAY, runInOverlay } from './overlay-root.ts'

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const isAble = HAS_OVERLAY && spawnSync('dpkg', ['--version']).status === 0

const run = (scenario: string): string => runInOverlay('debian-scripts.sh', ROOT, scenario)

describe.skipIf(!isAble)('the maintainer scripts (skipped without root or dpkg)', () => {
  test('keep a later installation when a removed package is purged', () => {
    expect(run('later_install'))
      .toBe(`cairn: Cairn is installed as a Debian package; run: apt remove cairn
refused: 69
port = 5353
its data
`)
  })

  test('keep edited settings without a prompt, and create them on a first installation', () => {
    expect(run('upgrade')).toBe('port = 5353\n# settings of 0.3\n')
  })

  test('move backups to a private directory on a purge, as uninstall.sh does', () => {
    const once = `cairn: moved the backups to /var/backups/cairn-DATE; they contain configs and password hashes
700 0
before-update.backup 0
daily.backup 0
`
    expect(run('purge')).toBe(once + once)
  })
})

test.skipIf(!HAS_OVERLAY)('an upgrade rejects settings that the service cannot read', () => {
  expect(runInOverlay('check-settings.sh', ROOT)).toBe(`# no files
cairn server --check-config with 5300
# only root can read a drop-in
/etc/cairn/conf.d/my dns.toml: the service's user cannot read it
exit 78
# a group of the service can read it
cairn server --check-config with 5300
# only root can read conf.d
/etc/cairn/conf.d: the service's user cannot read it
exit 78
# deploy: only root can read conf.d
failed /etc/cairn/conf.d: the service's user cannot read it
exit 1
# deploy: the service can read it
ready
# rollback: the key belongs to 0
failed cat: /etc/cairn/server.key: Permission denied
exit 1
# rollback: the key belongs to 61234
`)
})
