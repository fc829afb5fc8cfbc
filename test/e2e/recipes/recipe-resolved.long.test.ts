import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test, vi } from 'vitest'
import {
  ADDRESS,
  ADDRESS_2,
  CAN_CREATE_MACHINE,
  Machine,
  type MachineProcess,
} from '../../support/machine.ts'
import { hasProgram, hasServer, UNPACKED } from '../../support/recipe.ts'
import { eventually } from '../../support/server.ts'
import { STALLS_ON_SIGWINCH } from '../../support/stalled-main.ts'

const RESOLVED = '/usr/lib/systemd/systemd-resolved'
/** Starts a program of Debian 13 with its own loader and libraries. */
const WITH_LIBRARIES = `
  cd "$1"/usr/lib/*-linux-gnu
  exec ./ld-linux-*.so.* --library-path "$PWD:$PWD/systemd" "$1$2"
`
/** Writes the process ID to a file, so that the test can kill the process. */
const NOTED = 'echo $$ >/run/resolved.pid && exec "$@"'
const DEBIAN_13 = ['sh', '-c', WITH_LIBRARIES, 'sh', `${UNPACKED}/debian-13`, RESOLVED]
const VERSIONS = [
  { debian: 12, path: RESOLVED, command: [RESOLVED] },
  { debian: 13, path: `/debian-13${RESOLVED}`, command: DEBIAN_13 },
]
const SETTINGS = `[Resolve]\nDNS=${ADDRESS} ${ADDRESS_2}\nDomains=~.\n`

/** Names that Cairn cannot resolve but the second server can. */
const NAMES = {
  'orders.nacos': '10.30.0.1',
  'www.broken.test': '10.30.0.2',
  'wiki.corp.example': '10.30.0.3',
}

describe.each(VERSIONS)('systemd-resolved of Debian $debian', ({ path, command }) => {
  const isThere = CAN_CREATE_MACHINE && hasProgram(path) && hasServer('dnsmasq', '--version')
  if (!isThere) console.warn(`no ${path} or dnsmasq: what it does after SERVFAIL is not tested`)

  test.skipIf(!isThere)('queries its second server when Cairn returns SERVFAIL', async () => {
    await using machine = await Machine.start('--dns.port=53', '--dns.warm-up=10m')
    writeFileSync(join(machine.server.folder, 'zones/broken.test.zone'), 'no record\n')
    machine.succeeds('sh', '-c', 'kill -HUP 1')
    await machine.server.logged('zone_refused')
    machine.write('/etc/systemd/resolved.conf.d/cairn.conf', SETTINGS)
    await using _ = machine.run(...otherServer())
    for (const [name, address] of Object.entries(NAMES)) {
      expect(await firstAnswer(machine, command, name)).toContain(`\t${address}\n`)
    }
    // An answer with an EDE: no instance is healthy.
    machine.call('POST', 'serviceName=ill&ip=10.20.0.1&port=80&healthy=false')
    const ill = await firstAnswer(machine, command, 'ill.nacos')
    expect(ill).toContain('\t10.20.0.1\n')
    // The other server refuses it.
    expect(await firstAnswer(machine, command, 'nope.nacos')).toMatch(/status: (REFUSED|SERVFAIL)/)
  })

  test.skipIf(!isThere)('uses an answer that is marked as stale', async () => {
    vi.stubEnv('NODE_OPTIONS', STALLS_ON_SIGWINCH)
    await using machine = await Machine.start('--dns.port=53').finally(() => vi.unstubAllEnvs())
    machine.call('POST', 'serviceName=orders&ip=10.20.0.1&port=80')
    machine.succeeds('sh', '-c', 'kill -WINCH 1')
    await eventually(() => {
      expect(machine.inside('dig', `@${ADDRESS}`, 'orders.nacos')).toContain('Stale Answer')
    })
    machine.write('/etc/systemd/resolved.conf.d/cairn.conf', SETTINGS)
    await using _ = machine.run(...otherServer())
    expect(await firstAnswer(machine, command, 'orders.nacos')).toContain('\t10.20.0.1\n')
  })
})

function otherServer(): readonly string[] {
  const alone = ['--keep-in-foreground', '--conf-file=/dev/null', '--no-resolv', '--no-hosts']
  const records = Object.entries(NAMES).map((record) => `--host-record=${record.join()}`)
  return [
    '/usr/sbin/dnsmasq',
    ...alone,
    `--listen-address=${ADDRESS_2}`,
    '--bind-interfaces',
    ...records,
  ]
}

/**
 * Returns a fresh process's first answer, since systemd-resolved sticks to the last working server.
 */
async function firstAnswer(
  machine: Machine,
  command: readonly string[],
  name: string,
): Promise<string> {
  await using resolved = machine.run('sh', '-c', NOTED, 'sh', ...command)
  await isListening(machine, resolved)
  const output = machine.inside('dig', '@127.0.0.53', '+tries=1', '+time=60', name)
  machine.succeeds('sh', '-c', 'kill -KILL "$(cat /run/resolved.pid)"')
  return output
}

async function isListening(machine: Machine, resolved: MachineProcess): Promise<void> {
  await eventually(() => {
    expect(machine.inside('ss', '-lun'), resolved.output).toContain('127.0.0.53%lo:53')
  })
}
