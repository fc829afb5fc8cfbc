import { expect, test } from 'vitest'
import {
  ADDRESS,
  ADDRESS_2,
  CAN_CREATE_MACHINE,
  Machine,
  type MachineProcess,
} from '../../support/machine.ts'
import { hasProgram, hasServer, recipe } from '../../support/recipe.ts'
import { eventually } from '../../support/server.ts'
import { HAS_UNBOUND } from '../../support/unbound.ts'

const RESOLVED = '/usr/lib/systemd/systemd-resolved'
const HOST = 'pg.cloud.example'
const canRun = CAN_CREATE_MACHINE && hasServer('dnsmasq', '--version')
if (!canRun) console.warn('no network namespaces or dnsmasq: host names are not tested with glibc')

/** A TTL above 0 makes the resolvers cache every record of the service except its CNAME. */
const FLAGS = ['--dns.port=53', '--dns.ttl=60s']

/** Starts the DNS server of the hosted endpoint, whose address is that of Cairn's HTTP port. */
function startProvider(machine: Machine): MachineProcess {
  return machine.run(
    '/usr/sbin/dnsmasq',
    '--keep-in-foreground',
    '--conf-file=/dev/null',
    '--no-resolv',
    '--no-hosts',
    `--listen-address=${ADDRESS_2}`,
    '--bind-interfaces',
    '--local=/example/',
    `--host-record=${HOST},${ADDRESS},60`,
  )
}

async function expectReachable(machine: Machine): Promise<void> {
  const { http } = machine.server
  machine.call('POST', `serviceName=db&ip=${HOST}&port=${http}`)
  await eventually(() => {
    expect(machine.inside('getent', 'hosts', 'db.nacos').split(/\s+/)).toEqual(
      expect.arrayContaining([ADDRESS, HOST, 'db.nacos']),
    )
  })
  // Each SRV query follows address queries, while a resolver could still hold the CNAME.
  for (let round = 0; round < 3; round++) {
    expect(machine.inside('curl', '-s', '-m', '10', `http://db.nacos:${http}/readyz`)).toBe('ok')
    const srv = machine.inside('dig', '+short', `_${http}._tcp.db.nacos`, 'SRV')
    expect(srv).toBe(`0 1 ${http} ${HOST}.\n`)
  }
  machine.call('POST', `serviceName=db&ip=${ADDRESS_2}&port=${http}`)
  await eventually(() => expect(machine.addresses('db.nacos')).toEqual([ADDRESS_2]))
}

test.skipIf(!canRun)('getent and curl reach a host name through the forwarder', async () => {
  await using machine = await Machine.start(...FLAGS, `--dns.forward=${ADDRESS_2}`)
  await using _ = startProvider(machine)
  machine.write('/etc/resolv.conf', `nameserver ${ADDRESS}\n`)
  await expectReachable(machine)
})

test.skipIf(!canRun || !HAS_UNBOUND)(
  'getent and curl reach a host name behind unbound',
  async () => {
    await using machine = await Machine.start(...FLAGS)
    await using _ = startProvider(machine)
    const settings = [
      'server:\n  interface: 127.0.0.2\n  username: ""\n  chroot: ""\n  pidfile: ""',
      '  use-syslog: no\n  module-config: "iterator"',
      `forward-zone:\n  name: "."\n  forward-addr: ${ADDRESS_2}`,
      recipe('unbound-stub', ADDRESS, 53),
    ]
    machine.write('/run/unbound.conf', settings.join('\n'))
    await using __ = machine.run('/usr/sbin/unbound', '-d', '-c', '/run/unbound.conf')
    machine.write('/etc/resolv.conf', 'nameserver 127.0.0.2\n')
    await expectReachable(machine)
  },
)

test.skipIf(!canRun || !hasProgram(RESOLVED))(
  'getent and curl reach a host name behind systemd-resolved',
  async () => {
    await using machine = await Machine.start(...FLAGS)
    await using _ = startProvider(machine)
    machine.writeRecipe(recipe('systemd-resolved', ADDRESS, 53))
    // The link's server, as DHCP would set it, resolves every name outside `nacos.`.
    const [index] = machine.succeeds('ip', '-o', 'link', 'show', 'cairn0').split(':')
    const link = `SERVERS=${ADDRESS_2}\nDOMAINS=~.\n`
    machine.write(`/run/systemd/resolve/netif/${index}`, link)
    machine.succeeds('chown', '-R', 'systemd-resolve:', '/run/systemd/resolve')
    await using __ = machine.run(RESOLVED)
    machine.write('/etc/resolv.conf', 'nameserver 127.0.0.53\n')
    await expectReachable(machine)
  },
)
