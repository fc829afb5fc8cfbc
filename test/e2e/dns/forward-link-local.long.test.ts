import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ADDRESS, CAN_CREATE_MACHINE, Machine } from '../../support/machine.ts'
import { hasServer } from '../../support/recipe.ts'
import { eventually, makeDirectory } from '../../support/server.ts'

const LINK = 'cairn1'
const isAvailable = CAN_CREATE_MACHINE && hasServer('dnsmasq', '--version')
if (!isAvailable)
  console.warn('no machine of its own, or no dnsmasq: link-local servers are not tested')

/** Ways to write the interface of a link-local address in resolv.conf. systemd uses the index. */
const ZONES = [
  ['name', (): string => LINK],
  ['number', (machine: Machine) => machine.inside('ip', '-o', 'link', 'show', LINK).split(':')[0]],
] as const

test.skipIf(!isAvailable).each(ZONES)(
  'a resolv.conf with only a link-local name server, and the %s of its interface',
  async (_, zoneOf) => {
    const conf = join(makeDirectory(), 'resolv.conf')
    writeFileSync(conf, '')
    await using machine = await Machine.start('--dns.port=53', `--dns.resolv-conf=${conf}`)
    machine.succeeds('ip', 'addr', 'add', 'fe80::53/64', 'dev', LINK, 'nodad')
    await using router = machine.run(...routerOf('www.corp.example'))
    writeFileSync(conf, `nameserver fe80::53%${zoneOf(machine)}\n`)
    const dig = (type: string): string =>
      machine.inside('dig', `@${ADDRESS}`, '+short', 'www.corp.example', type)
    await eventually(() => expect(dig('A'), router.output).toBe('192.0.2.1\n'))
    // Too long for UDP.
    expect(dig('TXT')).toContain(TEXT)
  },
)

const TEXT = 'x'.repeat(250)

function routerOf(name: string): readonly string[] {
  const alone = ['--keep-in-foreground', '--conf-file=/dev/null', '--no-resolv', '--no-hosts']
  const where = [`--interface=${LINK}`, '--except-interface=lo', '--bind-interfaces']
  const record = `--host-record=${name},192.0.2.1`
  const text = `--txt-record=${[name, ...Array.from({ length: 6 }, () => TEXT)].join()}`
  return ['/usr/sbin/dnsmasq', ...alone, ...where, record, text]
}
