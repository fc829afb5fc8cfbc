import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, TestServer, type LogLine } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'

const HEAD = '$TTL 60\n@ SOA ns1 host 1 1h 15m 1w 30\n@ NS ns1\nns1 A 192.0.2.1\n'

function folder(): string {
  const made = makeDirectory()
  mkdirSync(join(made, 'zones', 'parts'), { recursive: true })
  return made
}

const shared = sharedServer(async () => {
  const cwd = folder()
  writeFileSync(
    join(cwd, 'zones/a.test.zone'),
    `${HEAD}www A 192.0.2.80\n$INCLUDE parts/more.inc\n`,
  )
  writeFileSync(join(cwd, 'zones/parts/more.inc'), 'more A 192.0.2.90\n')
  return await TestServer.start({}, cwd)
})

test('zone files reload without a signal: new, changed, replaced, broken, deleted', async () => {
  const server = shared()
  const cwd = server.folder
  const put = (name: string, text: string): void => writeFileSync(join(cwd, 'zones', name), text)
  using dns = new DnsClient(server.dns)
  const becomes = (name: string, addresses: readonly string[]): Promise<void> =>
    eventually(async () => expect(await dns.addresses(name)).toEqual(addresses))
  expect(await dns.addresses('www.a.test')).toEqual(['192.0.2.80'])

  put('b.test.zone', `${HEAD}www A 192.0.2.81\n`)
  await becomes('www.b.test', ['192.0.2.81'])

  // Write to a temporary file and rename it, as editors and deployments do.
  put('b.test.zone.new', `${HEAD}www A 192.0.2.82\n`)
  renameSync(join(cwd, 'zones/b.test.zone.new'), join(cwd, 'zones/b.test.zone'))
  await becomes('www.b.test', ['192.0.2.82'])

  put('parts/more.inc', 'more A 192.0.2.91\n')
  await becomes('more.a.test', ['192.0.2.91'])

  put('b.test.zone', `${HEAD}www A 192.0.2\n`)
  const refused = await server.logged('zone_refused')
  expect(refused['message']).toBe('b.test.zone:5:7: "192.0.2" is not an IPv4 address')
  expect(await dns.addresses('www.b.test')).toEqual(['192.0.2.82'])

  rmSync(join(cwd, 'zones/b.test.zone'))
  await eventually(async () => expect(rcodeOf(await dns.query('www.b.test', 'A'))).toBe('SERVFAIL'))
  expect(await dns.addresses('www.a.test')).toEqual(['192.0.2.80'])
})

function isBigLoaded({ event, ...facts }: LogLine): boolean {
  return event === 'zone_loaded' && facts['zone'] === 'big.test.'
}

test('a zone of 100,000 records loads without blocking other requests', async () => {
  const server = shared()
  const path = join(server.folder, 'zones/big.test.zone')
  const hosts = Array.from(
    { length: 100_000 },
    (_, i) => `h${i} A 10.1.${(i >> 8) & 255}.${i & 255}\n`,
  )
  using dns = new DnsClient(server.dns)
  writeFileSync(`${path}.new`, HEAD + hosts.join(''))
  renameSync(`${path}.new`, path)
  await eventually(async () => {
    expect((await sendRequest(`${server.url}/livez`)).status).toBe(200)
    expect(await dns.addresses('www.a.test')).toEqual(['192.0.2.80'])
    expect(server.log.some(isBigLoaded)).toBe(true)
  })
  expect(await dns.addresses('h99999.big.test')).toEqual(['10.1.134.159'])
})
