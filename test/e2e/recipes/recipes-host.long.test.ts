import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { ADDRESS, ADDRESS_2, CAN_CREATE_MACHINE, Machine } from '../../support/machine.ts'
import { hasProgram, hasServer, recipe } from '../../support/recipe.ts'
import { eventually } from '../../support/server.ts'

const RESOLV_CONF = recipe('resolv-conf', ADDRESS, 53).replace('10.0.0.2', ADDRESS_2)

const RESOLVED = '/usr/lib/systemd/systemd-resolved'
const hasResolved = CAN_CREATE_MACHINE && hasProgram(RESOLVED)
const hasMusl = CAN_CREATE_MACHINE && ['/usr/bin/musl-gcc', '/usr/bin/gcc'].every(hasProgram)
/** Prints what getaddrinfo(3) finds for the last argument, as getent does. */
const FIND = `
#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
int main(int argc, char **argv) {
  struct addrinfo hints = { .ai_family = AF_INET, .ai_socktype = SOCK_STREAM }, *found;
  if (getaddrinfo(argv[argc - 1], 0, &hints, &found)) return 2;
  for (; found; found = found->ai_next)
    puts(inet_ntoa(((struct sockaddr_in *)found->ai_addr)->sin_addr));
}
`
if (!CAN_CREATE_MACHINE) {
  console.warn('no root, unshare, overlay, ip, getent, curl or dig: no machine of its own')
} else {
  if (!hasResolved) console.warn('no systemd-resolved: its recipe is not tested')
  if (!hasMusl) console.warn('no musl-gcc or gcc: musl is not tested')
}

test.skipIf(!CAN_CREATE_MACHINE)('resolv.conf: getent and curl find services', async () => {
  await using machine = await Machine.start('--dns.port=53')
  machine.write('/etc/resolv.conf', RESOLV_CONF)
  await machine.followsChanges()
  await isFoundByCurl(machine)
})

test.skipIf(!hasMusl)('resolv.conf: a musl program finds services', async () => {
  await using machine = await Machine.start('--dns.port=53')
  machine.write('/etc/resolv.conf', RESOLV_CONF)
  machine.write('/run/find.c', FIND)
  machine.succeeds('musl-gcc', '-static', '-o', '/run/find', '/run/find.c')
  await machine.followsChanges(['/run/find'])
})

test.skipIf(!CAN_CREATE_MACHINE || !hasServer('dnsmasq', '--version'))(
  'resolv.conf: falls back to the next server for names unknown during warm-up',
  async () => {
    await using machine = await Machine.start('--dns.port=53', '--dns.warm-up=10m')
    await using _ = machine.run(...otherServer('--host-record=orders.nacos,10.30.0.2'))
    machine.write('/etc/resolv.conf', RESOLV_CONF)
    await eventually(() => expect(machine.addresses('orders.nacos')).toEqual(['10.30.0.2']))
    machine.call('POST', 'serviceName=orders&ip=10.20.0.1&port=80')
    await eventually(() => expect(machine.addresses('orders.nacos')).toEqual(['10.20.0.1']))
  },
)

/** `orders` is looked up in the first domain, then found in the second. */
const SEARCH = 'search corp.example nacos\n'

describe('a search list with the service zone last:', () => {
  test.skipIf(!CAN_CREATE_MACHINE)(
    'glibc continues and uses other servers for the rest',
    async () => {
      await using machine = await startSearching()
      await findsOrders(machine)
      if (!hasServer('dnsmasq', '--version')) return
      await using _ = machine.run(...otherServer('--host-record=wiki.corp.example,10.30.0.1'))
      const both = `nameserver ${ADDRESS}\nnameserver ${ADDRESS_2}\n${SEARCH}`
      machine.write('/etc/resolv.conf', both)
      await eventually(() => expect(machine.addresses('wiki')).toEqual(['10.30.0.1']))
      await findsOrders(machine)
    },
  )

  test.skipIf(!hasMusl)('musl continues if the first domain is an empty zone', async () => {
    await using machine = await startSearching()
    machine.write('/run/find.c', FIND)
    machine.succeeds('musl-gcc', '-static', '-o', '/run/find', '/run/find.c')
    const zone = join(machine.server.folder, 'zones/corp.example.zone')
    writeFileSync(zone, recipe('empty-zone', ADDRESS, 53))
    // The server is PID 1 in the machine.
    machine.succeeds('sh', '-c', 'kill -HUP 1')
    await machine.server.logged('reloaded')
    await findsOrders(machine, '/run/find')
  })

  test.skipIf(!hasMusl || !hasServer('dnsmasq', '--version'))(
    'musl continues if Cairn can forward, even during the warm-up',
    async () => {
      await using machine = await startSearching(`--dns.forward=${ADDRESS_2}`, '--dns.warm-up=10m')
      await using _ = machine.run(...otherServer('--host-record=wiki.corp.example,10.30.0.1'))
      machine.write('/run/find.c', FIND)
      machine.succeeds('musl-gcc', '-static', '-o', '/run/find', '/run/find.c')
      await findsOrders(machine, '/run/find')
      for (const name of ['wiki', 'wiki.corp.example']) {
        expect(machine.addresses(name, ['/run/find'])).toEqual(['10.30.0.1'])
      }
    },
  )

  test.skipIf(!hasResolved)('programs behind systemd-resolved continue', async () => {
    await using machine = await startSearching()
    const settings = `[Resolve]\nDNS=${ADDRESS}\nDomains=corp.example nacos\n`
    machine.write('/etc/systemd/resolved.conf.d/cairn.conf', settings)
    await using _ = machine.run(RESOLVED)
    machine.succeeds('ln', '-sf', '/run/systemd/resolve/stub-resolv.conf', '/etc/resolv.conf')
    await eventually(() => {
      expect(machine.inside('cat', '/etc/resolv.conf')).toContain(SEARCH)
    })
    await findsOrders(machine)
  })
})

async function startSearching(...flags: readonly string[]): Promise<Machine> {
  const machine = await Machine.start('--dns.port=53', ...flags)
  machine.write('/etc/resolv.conf', `nameserver ${ADDRESS}\n${SEARCH}`)
  machine.call('POST', 'serviceName=orders&ip=10.20.0.1&port=80')
  return machine
}

async function findsOrders(machine: Machine, ...where: readonly string[]): Promise<void> {
  await eventually(() => expect(machine.addresses('orders', where)).toEqual(['10.20.0.1']))
}

/** Returns the command for a second DNS server that serves only `records` in `corp.example`. */
function otherServer(...records: readonly string[]): readonly string[] {
  const alone = ['--keep-in-foreground', '--conf-file=/dev/null', '--no-resolv', '--no-hosts']
  const where = [`--listen-address=${ADDRESS_2}`, '--bind-interfaces', '--local=/corp.example/']
  return ['/usr/sbin/dnsmasq', ...alone, ...where, ...records]
}

test.skipIf(!hasResolved)('systemd-resolved: programs behind its stub find services', async () => {
  await using machine = await Machine.start('--dns.port=5300')
  machine.write('/etc/resolv.conf', 'nameserver 127.0.0.53\n')
  machine.writeRecipe(recipe('systemd-resolved', ADDRESS, 5300))
  await using resolved = machine.run(RESOLVED)
  const dig = (...words: readonly string[]): string =>
    machine.inside('dig', '@127.0.0.53', '+tries=1', '+time=1', ...words)
  await eventually(() => {
    const facts = JSON.stringify({ said: resolved.output, log: machine.server.log })
    expect(dig('nope.nacos'), facts).toContain('status: NXDOMAIN')
  })
  await machine.followsChanges()
  await isFoundByCurl(machine)

  expect(dig('orders.nacos', 'MX')).toMatch(/status: NOERROR[^]*ANSWER: 0/)
  expect(dig('orders.nacos', 'SRV', '+short')).toMatch(/^0 1 80 10-20-0-2\.nacos\.$/m)
})

test.skipIf(!hasResolved)(
  'systemd-resolved, DNSSEC=yes: needs a negative trust anchor',
  async () => {
    const zones = '--dns.zone=nacos.,nacos.internal.'
    await using machine = await Machine.start('--dns.port=5300', zones)
    machine.write('/etc/resolv.conf', 'nameserver 127.0.0.53\n')
    const both = 'Domains=~nacos.internal\nDNSSEC=yes\n'
    machine.writeRecipe(`${recipe('systemd-resolved', ADDRESS, 5300)}${both}`)
    const statusIs = async (status: string, other: string): Promise<void> => {
      await using resolved = machine.run(RESOLVED)
      await eventually(() => {
        expect(machine.inside('dig', 'nope.nacos'), resolved.output).toContain(`status: ${status}`)
      })
      expect(machine.inside('dig', 'nope.nacos.internal')).toContain(`status: ${other}`)
      machine.succeeds('pkill', '-KILL', '-x', 'systemd-resolve')
    }
    // Some zones are private by default, until a file overrides that list.
    await statusIs('SERVFAIL', 'NXDOMAIN')
    const anchors = '/etc/dnssec-trust-anchors.d/nacos.negative'
    machine.write(anchors, recipe('systemd-resolved-negative', ADDRESS, 5300))
    await statusIs('NXDOMAIN', 'SERVFAIL')
  },
)

/** Checks that an unmodified program (curl) resolves a service. */
async function isFoundByCurl(machine: Machine): Promise<void> {
  const { http } = machine.server
  machine.call('POST', `serviceName=itself&ip=${ADDRESS}&port=${http}`)
  await eventually(() => {
    const body = machine.inside('curl', '-s', '-m', '3', `http://itself.nacos:${http}/readyz`)
    expect(body).toBe('ok')
  })
}
