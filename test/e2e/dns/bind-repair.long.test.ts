import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { readRecipe } from '../../trials/cluster/page-blocks.ts'
import { axfr, hasProgram, KEY, KEY_NAME, KEY_SECRET, Secondary, tool } from './knot.ts'

const ZONE = 'corp.example.'
const isAbsent = !hasProgram('knotd', '-V') || !hasProgram('kdig', '-V') || !hasProgram('dig', '-v')

function zoneFile(serial: number, lease: string): string {
  const apex = `$TTL 60\n@ SOA ns1 root ${serial} 1h 15m 1w 60\n@ NS ns1\nns1 A 10.0.0.10\n`
  return `$ORIGIN ${ZONE}\n${apex}${lease} A 10.0.7.50\n`
}

test.skipIf(isAbsent)(
  'the repair in "Coming from BIND" ends old leases and keeps new ones (needs knotd and dig)',
  async () => {
    const port = await freePort()
    const folder = makeDirectory()
    mkdirSync(join(folder, 'knot'))
    writeFileSync(join(folder, 'knot', `${ZONE}zone`), zoneFile(113, 'begun'))
    writeFileSync(join(folder, 'db.corp'), zoneFile(101, 'ended'))
    writeFileSync(join(folder, 'keys'), `${KEY_NAME} ${KEY_SECRET}\n`)
    const flags = ['--dns.tsig-keys-file=keys', `--dns.secondaries=127.0.0.1:${port} ${KEY_NAME}`]
    await using server = await TestServer.start({ flags }, folder)
    const cairn = async (line: string): Promise<string> => {
      const env = { CAIRN_HTTP_PORT: String(server.http) }
      const { code, stdout, stderr } = await runCairn(line.split(' '), { folder, env })
      expect(code, stderr).toBe(0)
      return stdout
    }
    await using _ = Secondary.knot({ folder, primaryPort: server.dns, port, zones: [ZONE] })
    await cairn('record import db.corp --yes')
    await cairn('record add later.corp.example 10.0.7.51')
    await eventually(async () => expect(await cairn(`zone show ${ZONE}`)).toContain('is ahead'))

    const lines = readRecipe('docs/dns/bind.md', 'repair').split('\n')
    const [transfer, ...commands] = lines.filter((line) => /^(dig|cairn) /.test(line))
    expect(transfer).toMatch(/^dig .* AXFR >current.corp$/)
    const copy = await tool('dig', ['@127.0.0.1', '-p', String(port), ZONE, 'AXFR'])
    writeFileSync(join(folder, 'current.corp'), copy)
    for (const line of commands) await cairn(line.replace(/^cairn /, '').replace(/ +#.*/, ''))

    const records = await axfr(server.dns, ZONE, '-y', KEY)
    const hosts = records.filter((record) => record.includes(' A '))
    expect(hosts.map((record) => record.split('.')[0])).toEqual(['begun', 'later', 'ns1'])
    expect(await cairn(`record export ${ZONE}`)).not.toContain('repair')
    await eventually(async () => expect(await axfr(port, ZONE)).toEqual(records))
  },
)
