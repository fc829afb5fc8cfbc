// Runs the playbook's two Cairn tasks against a stand-in for `cairn`. The trial `rolling-release`
// runs the whole playbook on real hosts.
import { spawnSync } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { makeDirectory } from '../../support/server.ts'

const GUIDE = join(import.meta.dirname, '../../../docs/services/release.md')
const HAS_ANSIBLE = spawnSync('sh', ['-c', 'command -v ansible-playbook']).status === 0
const CAIRN = `#!/bin/sh
echo "$2 $3 $4 $5" >>"$(dirname "$0")/calls"
[ "$3" != web2 ] || echo 'warning: member b did not confirm the drain' >&2
`

test.skipIf(!HAS_ANSIBLE)('the play stops at a drain that is not confirmed', () => {
  const folder = makeDirectory()
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [, playbook = ''] = /```yaml\n([^`]*)```/.exec(readFileSync(GUIDE, 'utf8')) ?? []
  const cairnTasks = playbook.replace(/- name: Install[^]*(?=- name: Return)/, '')
  expect(cairnTasks).not.toMatch(/builtin\.(?!command)/)
  writeFileSync(join(folder, 'release.yml'), cairnTasks)
  writeFileSync(join(folder, 'hosts'), '[web]\nweb[1:3] ansible_connection=local\n')
  writeFileSync(join(folder, 'cairn'), CAIRN, { mode: 0o755 })
  const env = {
    PATH: `${folder}:${process.env['PATH']}`,
    HOME: folder,
    LC_ALL: 'C.UTF-8',
    ANSIBLE_REMOTE_TMP: folder,
    // A task that follows `--become` fails.
    ANSIBLE_BECOME_EXE: 'false',
    ANSIBLE_BECOME_USER: 'nobody',
  }
  // Ansible refuses to write to the non-blocking pipes of this process.
  const script = 'ansible-playbook -i hosts --become release.yml </dev/null >log 2>&1'
  const { status } = spawnSync('sh', ['-c', script], { cwd: folder, env })
  expect(readFileSync(join(folder, 'log'), 'utf8')).toContain('did not confirm')
  expect(readFileSync(join(folder, 'calls'), 'utf8')).toBe(
    'drain web1 --owner release\nundrain web1 --owner release\ndrain web2 --owner release\n',
  )
  expect(status).toBe(2)
})
