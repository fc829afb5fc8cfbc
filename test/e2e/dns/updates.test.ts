import { decode } from 'dns-packet'
import { expect, test } from 'vitest'
import { query } from '../../core/dns/answer/fixture.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'
import {
  encodeUpdate,
  parseKeyFile,
  rcodeOf,
  sendOverTcp,
  sendUpdate,
  sign,
} from '../../support/update-client.ts'

test('a key from cairn zone key updates and transfers its zone until it is deleted', async () => {
  await using server = await TestServer.start()
  using dns = new DnsClient(server.dns)
  const run = async (line: string): Promise<string> => {
    const args = [...line.split(' '), `--server=${server.url}`]
    const { code, stdout, stderr } = await runCairn(args, { folder: server.folder })
    expect(code, stderr).toBe(0)
    return stdout
  }
  await run('zone add lan --yes')
  const key = parseKeyFile(await run('zone key add lan dhcp --names *.lan --transfer'))
  const update = (...lines: string[]): Uint8Array => encodeUpdate('lan', lines, key)
  expect(await sendUpdate(server.dns, update('add a.lan 60 A 10.0.0.1'))).toBe('NOERROR')
  expect(await dns.addresses('a.lan')).toEqual(['10.0.0.1'])

  const large = `add b.lan 60 TXT${` ${'x'.repeat(250)}`.repeat(20)}`
  const pipelined = await sendOverTcp(server.dns, [
    update('lacks b.lan', large),
    update('lacks b.lan'),
  ])
  expect(pipelined.map(rcodeOf)).toEqual(['NOERROR', 'YXDOMAIN'])
  const transfer = await sendOverTcp(server.dns, [sign(query('lan', 'AXFR'), key)])
  const names = transfer.flatMap((message) => decode(message).answers ?? []).map(({ name }) => name)
  expect(names).toEqual(['lan', 'lan', 'a.lan', 'b.lan', 'lan'])

  expect(await run('zone key ls')).toMatch(/^dhcp +lan\. +\*\.lan +all /m)
  await run('zone key delete dhcp --yes')
  await eventually(async () => expect(await sendUpdate(server.dns, update())).toBe('NOTAUTH'))
  await server.logged('dns_update_rejected')
  expect(JSON.stringify(server.log)).not.toContain(key.secret)
})
