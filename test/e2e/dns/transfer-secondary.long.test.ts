import { freePort } from '../../support/free-port.ts'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { ChangingZone } from './changing-zone.ts'
import {
  axfr,
  hasProgram,
  KEY,
  KEY_NAME,
  KEY_SECRET,
  sameSerial,
  Secondary,
  serialOf,
  type SecondaryOptions,
} from './knot.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, TestServer } from '../../support/server.ts'

const ZONE = 'follow.test.'

const KINDS = [
  { name: 'Knot', program: 'knotd', start: (o: SecondaryOptions) => Secondary.knot(o) },
  { name: 'NSD', program: 'nsd', start: (o: SecondaryOptions) => Secondary.nsd(o) },
]

for (const { name, program, start } of KINDS) {
  const isAbsent = !hasProgram(program, '-V') || !hasProgram('kdig', '-V')
  const notice = `(skipped without ${program} and kdig)`
  test.skipIf(isAbsent)(`${name} replicates each version of a zone file ${notice}`, async () => {
    const port = await freePort()
    const folder = makeDirectory()
    const zone = new ChangingZone(folder, 'follow.test', 5)
    zone.change(300)
    await using server = await startPrimary(folder, port)
    const primaryPort = server.dns
    await using _ = start({ folder, primaryPort, port, zones: [ZONE] })
    await sameSerial(primaryPort, port, ZONE)
    for (let version = 2; version <= 4; version++) {
      zone.change(10)
      server.signal('SIGHUP')
      await eventually(async () => expect(await serialOf(port, ZONE)).toBe(version))
      const ours = await axfr(primaryPort, ZONE, '-y', KEY)
      expect(ours.length).toBeGreaterThan(200)
      expect(await axfr(port, ZONE)).toEqual(ours)
    }
    const counted = await (await sendRequest(`${server.url}/metrics`)).text()
    expect(counted).toMatch(/cairn_dns_transfers_total\{kind="ixfr",result="full"\} [1-9]/)
    expect(counted).toMatch(/cairn_dns_notifies_total\{result="acknowledged"\} [1-9]/)
  })
}

async function startPrimary(folder: string, secondaryPort: number): Promise<TestServer> {
  writeFileSync(join(folder, 'keys'), `${KEY_NAME} ${KEY_SECRET}  # for the tests\n`)
  const flags = [
    '--dns.tsig-keys-file=keys',
    `--dns.secondaries=127.0.0.1:${secondaryPort} ${KEY_NAME}`,
    '--server.drain=0s',
  ]
  return await TestServer.start({ flags }, folder)
}
