import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { DnsClient } from '../../support/dns-client.ts'
import { freePort } from '../../support/free-port.ts'
import { hasEtcd } from '../../support/etcd-process.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'
import {
  axfr,
  hasProgram,
  KEY,
  KEY_NAME,
  KEY_SECRET,
  sameSerial,
  Secondary,
  serialOf,
  tool,
} from './knot.ts'

const ZONE = 'corp.test.'
const HAS_KNOT = hasProgram('knotd', '-V') && hasProgram('kdig', '-V')

async function run(server: TestServer, line: string): Promise<void> {
  const { folder, url } = server
  const { code, stderr } = await runCairn([...line.split(' '), `--server=${url}`], { folder })
  expect(code, stderr).toBe(0)
}

test.skipIf(!HAS_KNOT)('Knot follows a stored zone from its file to a restore', async () => {
  const [port, primaryPort] = [await freePort(), await freePort()]
  const folder = makeDirectory()
  writeFileSync(join(folder, 'keys'), `${KEY_NAME} ${KEY_SECRET}\n`)
  mkdirSync(join(folder, 'zones'))
  const file = join(folder, 'zones', `${ZONE}zone`)
  writeFileSync(file, '$TTL 60\n@ SOA ns admin 7 1d 1d 1w 5\n@ NS ns\nns A 10.0.0.1\n')
  const flags = [
    `--dns.port=${primaryPort}`,
    '--dns.tsig-keys-file=keys',
    `--dns.secondaries=127.0.0.1:${port} ${KEY_NAME}`,
    '--server.drain=0s',
  ]
  const transfer = async (): Promise<string> => {
    // After a restore, the primary raises its serial by itself, possibly between the two transfers.
    // They are then repeated. Transfers of one serial must be equal at the first attempt.
    const { ofSecondary, ofPrimary } = await eventually(async () => {
      const serial = await sameSerial(primaryPort, port, ZONE)
      const transfers = {
        ofSecondary: await axfr(port, ZONE),
        ofPrimary: await axfr(primaryPort, ZONE, '-y', KEY),
      }
      expect(await serialOf(primaryPort, ZONE)).toBe(serial)
      return transfers
    })
    expect(ofSecondary).toEqual(ofPrimary)
    return ofSecondary.join('\n')
  }
  await using first = await TestServer.start({ flags }, folder)
  await using _ = Secondary.knot({ folder, primaryPort, port, zones: [ZONE] })
  await transfer()

  await run(first, `record import ${file}`)
  expect(await serialOf(primaryPort, ZONE)).toBe(7)
  rmSync(file)
  await eventually(async () => expect(await serialOf(port, ZONE)).toBe(8))
  await run(first, 'record add *.apps.corp.test 10.0.0.80')
  await run(first, 'backup saved')
  await run(first, 'record set *.apps.corp.test ns.corp.test')
  expect(await transfer()).toContain('*.apps.corp.test. 60 IN CNAME ns.corp.test.')

  await first.stop()
  expect(await runCairn(['restore', 'saved', '--yes'], { folder })).toMatchObject({ code: 0 })
  await using second = await TestServer.start({ flags }, folder)
  // The restore raises the serial to 11. It rises again once the secondary has responded.
  expect(await serialOf(second.dns, ZONE)).toBeGreaterThanOrEqual(11)
  const history = await runCairn(['record', 'history', `--server=${second.url}`], { folder })
  expect(history.stderr).toContain('may have undone')
  expect(await transfer()).toContain('*.apps.corp.test. 60 IN A 10.0.0.80')
})

function zoneText(serial: number): string {
  return `$TTL 60\n@ SOA ns admin ${serial} 1d 1d 1w 5\n@ NS ns\nns A 10.0.0.1\nns AAAA fd00::1\n`
}

test.skipIf(!HAS_KNOT)('IXFR distrusts serials that a file or a secondary has used', async () => {
  const [folder, otherFolder] = [makeDirectory(), makeDirectory()]
  for (const each of [folder, otherFolder]) mkdirSync(join(each, 'zones'))
  writeFileSync(join(otherFolder, 'zones', `${ZONE}zone`), zoneText(101))
  await using ahead = await TestServer.start({}, otherFolder)
  const flags = [
    `--dns.secondaries=127.0.0.1:${ahead.dns}`,
    `--dns.forward-zones=corp.test=127.0.0.1:${ahead.dns}`,
  ]
  await using server = await TestServer.start({ flags }, folder)
  const output = async (line: string): Promise<string> => {
    const { stdout, stderr } = await runCairn([...line.split(' '), `--server=${server.url}`], {
      folder,
    })
    return stdout + stderr
  }
  const isWhole = async (serial: number): Promise<boolean> => {
    const words = ['@127.0.0.1', '-p', String(server.dns), ZONE, `IXFR=${serial}`]
    const text = await tool('kdig', words)
    expect(text).toContain('SOA')
    return /\sNS\s/.test(text)
  }
  expect(await output('record add ns.corp.test 10.0.0.1')).toContain('AAAA')
  await run(server, `zone add ${ZONE} --serial 100 --accept ${ZONE}`)
  await eventually(async () => expect(await output(`zone show ${ZONE}`)).toContain('ahead'))
  await run(server, 'record add a.corp.test 10.0.0.2')
  // The change skips the secondary's serial.
  await eventually(async () => expect(await serialOf(server.dns, ZONE)).toBe(102))
  expect(await isWhole(1)).toBe(true)
  await run(server, 'record add b.corp.test 10.0.0.2')
  expect([await isWhole(102), await isWhole(101)]).toEqual([false, true])

  const file = join(folder, 'zones', `${ZONE}zone`)
  // After a file with the zone's own serial, a jump tells the other members.
  for (const [ofFile, afterwards] of [
    [100, 103],
    [103, 105],
  ] as const) {
    writeFileSync(file, zoneText(ofFile))
    await eventually(async () => expect(String(await axfr(server.dns, ZONE))).toContain('fd00::1'))
    rmSync(file)
    await eventually(async () => expect(await serialOf(server.dns, ZONE)).toBe(afterwards))
    expect(await isWhole(102)).toBe(true)
  }
})

test.skipIf(!hasEtcd)('all members serve a record, with one serial, after --wait', async () => {
  await using cluster = await Cluster.start(['a', 'b', 'c'])
  const { servers } = cluster
  using clients = new DisposableStack()
  const resolvers = servers.map(({ dns }) => clients.use(new DnsClient(dns)))
  const askAll = async (name: string, type: 'A' | 'SOA' | 'NS'): Promise<unknown[][]> => {
    const responses = await Promise.all(resolvers.map((client) => client.query(name, type)))
    return responses.map(({ answers = [] }) => answers.map((it) => 'data' in it && it.data))
  }
  for (const server of servers) await eventually(() => run(server, `zone add ${ZONE} --wait`))
  for (const [index, server] of servers.entries()) {
    const address = `10.0.0.${index + 1}`
    await run(server, `record set nas.corp.test ${address} --wait`)
    expect(await askAll('nas.corp.test', 'A')).toEqual([[address], [address], [address]])
    const [soa, ...others] = await askAll(ZONE, 'SOA')
    expect([soa?.length, others]).toEqual([1, [soa, soa]])
  }
  const [[nameServer] = []] = await askAll(ZONE, 'NS')
  expect(await askAll(String(nameServer), 'A')).toEqual(servers.map(() => ['127.0.0.1']))

  await cluster.etcd[Symbol.asyncDispose]()
  expect(await askAll('nas.corp.test', 'A')).toEqual(servers.map(() => ['10.0.0.3']))
})
