import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import type { LookupsResponse } from '../../../src/api/callers.ts'
import { dig, HAS_DIG } from '../../support/dig.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { makeDirectory, runCairn, TestServer } from '../../support/server.ts'

const ZONE = `$TTL 60
@ SOA ns admin 1 60 60 60 60
@ NS ns
ns A 10.0.0.1
WWW A 10.0.0.2
*.apps A 10.0.0.3
sub NS ns
old DNAME apps
dead CNAME gone
`
/** Each query, and the names for which it counts. */
const QUERIES = {
  'Orders.default.ns.nacos': 'orders.nacos',
  '+tcp _http._tcp.orders.nacos SRV': 'orders.nacos',
  '+tcp +nocookie shop.nacos': 'shop.nacos',
  'crm.lan': 'crm.lan orders.nacos',
  '+nocookie nas': 'nas.lan',
  '+nocookie www.file.test AAAA': 'www.file.test',
  'x.old.file.test': '*.apps.file.test old.file.test',
  'x.sub.file.test': 'sub.file.test',
  'dead.file.test': 'dead.file.test',
  '_why.orders.nacos TXT': '',
  'file.test SOA': '',
  'missing.file.test': '',
}

async function cairn({ url }: TestServer, command: string): Promise<string> {
  const { stdout, stderr } = await runCairn([...command.split(' '), '--server', url])
  return stdout + stderr
}

test.skipIf(!HAS_DIG)(
  'lookups count for their names, through a restart and a kill (skipped without dig)',
  async () => {
    const folder = makeDirectory()
    mkdirSync(join(folder, 'zones'))
    writeFileSync(join(folder, 'zones/file.test.zone'), ZONE)
    await using server = await TestServer.start({ flags: ['--dns.workers=2'] }, folder)
    const api = new NacosApi(server.url)
    for (const name of ['orders', 'idle', 'followed'])
      await api.register(name, '127.0.0.7', 80, EPHEMERAL)
    await cairn(server, 'service set orders names.shop=*')
    await api.call('POST', '/cairn/v1/record?name=crm.lan&values=orders.nacos')
    await api.call('POST', '/cairn/v1/record?name=nas.lan&values=10.0.0.5&short=true&wait=true')
    for (const [i, [question, expected]] of Object.entries(QUERIES).entries()) {
      const ip = `127.77.66.${i + 1}`
      dig(server.dns, `-b ${ip} ${question}`)
      const { names } = JSON.parse(
        await api.call('GET', `/cairn/v1/host/lookups?ip=${ip}`),
      ) as LookupsResponse
      expect([
        question,
        names
          .map(({ name }) => name)
          .toSorted()
          .join(' '),
      ]).toEqual([question, expected])
    }
    await api.call('GET', '/cairn/v1/dns/explain?name=idle.nacos')
    await using subscriber = createSocket('udp4')
    await once(subscriber.bind(0, '127.0.0.1'), 'listening')
    await api.call(
      'GET',
      `/nacos/v1/ns/instance/list?serviceName=followed&udpPort=${subscriber.address().port}`,
    )
    expect(await cairn(server, 'service list --not-asked-for 1d')).toMatch(
      /^SERVICE.*\nidle .*\nwarning: lookups have been observed only since/,
    )
    expect(await cairn(server, 'callers followed')).toMatch(/127\.0\.0\.1 .*Nacos +subscribed/)
    expect((await cairn(server, 'callers shop.nacos')).match(/127\.\S+/g)).toEqual(['127.77.66.3'])
    expect((await cairn(server, 'callers crm.lan')).match(/127\.\S+/g)).toEqual(['127.77.66.4'])

    await server.stop()
    for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
      if (entry.isFile())
        expect(readFileSync(join(entry.parentPath, entry.name)).includes('127.77.66.')).toBe(false)
    }
    await using second = await TestServer.start({}, folder)
    expect(await cairn(second, 'callers nas')).toMatch(
      /Last lookup +\d.*\nDNS clients +0 \(recorded since .*\)\nwarning: the name was added .*\n$/,
    )
    await second.stop('SIGKILL')
    await using third = await TestServer.start({}, folder)
    const show = ['record', 'show', 'nas', '--server', third.url]
    expect(await runCairn(show)).toMatchObject({ code: 0, stderr: '' })
    const terminal = join(folder, 'terminal.cjs')
    writeFileSync(
      terminal,
      'Object.assign(process.stdout, { isTTY: true, hasColors: () => false })',
    )
    const { stderr } = await runCairn(show, { env: { NODE_OPTIONS: `--require ${terminal}` } })
    expect(stderr).toMatch(/Lookups +last \d.*\n.*has lost its lookups/)
  },
)
