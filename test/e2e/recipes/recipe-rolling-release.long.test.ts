// Runs the two Cairn tasks of the guide's playbook, against a stand-in for `cairn` and against a
// real server. The trial `rolling-release` runs the whole playbook on real hosts.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { seedObservation } from '../../support/caller-table.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { NODE_FLAGS } from '../../support/node-flags.ts'
import { eventually, MAIN, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { Backends } from '../release/backends.ts'

const GUIDE = join(import.meta.dirname, '../../../docs/services/release.md')
const HAS_ANSIBLE = spawnSync('sh', ['-c', 'command -v ansible-playbook']).status === 0
const STAND_IN = `#!/bin/sh
echo "$2 $3 $4 $5" >>"$(dirname "$0")/calls"
[ "$3" != web2 ] || echo 'warning: member b did not confirm the drain' >&2
`
const LOOKUP_PAUSE_MS = 20
/** A restart lasts until the caller has made this many lookups. */
const RESTART_LOOKUPS = 10

interface Play {
  readonly hosts: readonly string[]
  /** The script that the playbook runs as `cairn`. */
  readonly cairn: string
  /** The tasks that take the place of those that install and restart the application. */
  readonly tasks?: string
}

async function runPlaybook(
  folder: string,
  { hosts, cairn, tasks = '' }: Play,
): Promise<{ status: number | null; log: string }> {
  const [, playbook = ''] = /```yaml\n([^`]*)```/.exec(readFileSync(GUIDE, 'utf8')) ?? []
  const ownPlaybook = playbook.replace(/- name: Install[^]*(?=- name: Return)/, tasks)
  expect(ownPlaybook).not.toMatch(/builtin\.(?!command)/)
  writeFileSync(join(folder, 'release.yml'), ownPlaybook)
  const inventory = hosts.map((host) => `${host} ansible_connection=local\n`)
  writeFileSync(join(folder, 'hosts'), `[web]\n${inventory.join('')}`)
  writeFileSync(join(folder, 'cairn'), cairn, { mode: 0o755 })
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
  const script = 'exec ansible-playbook -i hosts --become release.yml </dev/null >log 2>&1'
  const ansible = spawn('sh', ['-c', script], { cwd: folder, env, stdio: 'ignore' })
  onTestFinished(() => void ansible.kill())
  await once(ansible, 'exit')
  return { status: ansible.exitCode, log: readFileSync(join(folder, 'log'), 'utf8') }
}

test.skipIf(!HAS_ANSIBLE)('the play stops at a drain that is not confirmed', async () => {
  const folder = makeDirectory()
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const play = { hosts: ['web1', 'web2', 'web3'], cairn: STAND_IN }
  const { status, log } = await runPlaybook(folder, play)
  expect(log).toContain('did not confirm')
  expect(readFileSync(join(folder, 'calls'), 'utf8')).toBe(
    'drain web1 --owner release\nundrain web1 --owner release\ndrain web2 --owner release\n',
  )
  expect(status).toBe(2)
})

/** The hosts of the service, with the keys of their instances. Only the first three get traffic. */
const INSTANCES = {
  '127.5.0.1': 'metadata = { colour = "blue" }',
  '127.5.0.2': 'metadata = { colour = "blue" }',
  '127.5.0.3': 'metadata = { colour = "blue", version = "v2" }',
  '127.5.0.4': 'metadata = { colour = "blue" }, standby = true',
  '127.5.0.5': 'metadata = { colour = "green" }',
}

function formatServiceFile(port: number): string {
  const instances = Object.entries(INSTANCES).map(
    ([host, keys]) => `{ address = "${host}:${port}", ${keys} }`,
  )
  return `[service.orders]
instances = [${instances.join(', ')}]
check = { type = "http", path = "/ok", interval = "1s", timeout = "20s", rise = 1 }
route = "colour=blue"
split = { "version=v2" = 10 }
names.orders-v2 = "version=v2"
names.orders-standby = "dns.standby=true"
names.orders-green = "colour=green"
`
}

test.skipIf(!HAS_ANSIBLE)(
  'the play restarts a canary, a standby and an idle colour too, and no caller notices',
  async () => {
    const hosts = Object.keys(INSTANCES)
    using backends = new Backends(await freeHttpPort())
    for (const host of hosts) await backends.start(host)
    // The guard is stricter on a server that has observed lookups for a day.
    const folder = makeDirectory()
    seedObservation(join(folder, 'data'))
    await using server = await TestServer.start({ flags: ['--health.checks=true'] }, folder)
    writeFileSync(join(folder, 'orders.toml'), formatServiceFile(backends.port))
    const apply = ['apply', 'orders.toml', '--owner=git', '--wait', '--server', server.url]
    expect(await runCairn(apply, { folder })).toMatchObject({ code: 0 })
    using dns = new DnsClient(server.dns)
    const lookUp = async (): Promise<readonly string[]> =>
      (await dns.addresses('_all.orders.nacos')).toSorted()
    await eventually(async () => expect(await lookUp()).toEqual(hosts.slice(0, 3)))

    // The play restarts an application with a request for `/HOST`.
    const restarted: string[] = []
    let lookups = 0
    const restart = async (host: string): Promise<void> => {
      backends.stop(host)
      const end = lookups + RESTART_LOOKUPS
      await eventually(() => expect(lookups).toBeGreaterThan(end))
      await backends.start(host)
      restarted.push(host)
    }
    const restarterPort = await freeHttpPort()
    await using restarter = createServer(({ url = '' }, response) => {
      void restart(url.slice(1)).then(() => response.end())
    })
    await once(restarter.listen(restarterPort, '127.0.0.1'), 'listening')
    const tasks = `- name: Restart the application
      ansible.builtin.command: curl -sf http://127.0.0.1:${restarterPort}/{{ address }}
      become: false
    `
    const command = [process.execPath, ...NODE_FLAGS, MAIN].map((word) => `'${word}'`).join(' ')
    const cairn = `#!/bin/sh\nexec ${command} "$@" --server ${server.url}\n`

    const over = new AbortController()
    const playing = runPlaybook(folder, { hosts, cairn, tasks }).finally(() => over.abort())
    const failures = new Set<string>()
    for (; !over.signal.aborted; lookups++) {
      const answer = await lookUp()
      if (answer.length === 0) failures.add('no address')
      for (const host of answer) if (!backends.isRunning(host)) failures.add(`${host} is down`)
      await sleep(LOOKUP_PAUSE_MS)
    }

    expect(await playing).toMatchObject({ status: 0, log: expect.stringContaining('PLAY RECAP') })
    expect(restarted).toEqual(hosts)
    expect([...failures]).toEqual([])
    expect(await lookUp()).toEqual(hosts.slice(0, 3))
  },
)
