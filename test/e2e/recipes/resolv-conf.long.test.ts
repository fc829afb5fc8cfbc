import { expect, test } from 'vitest'
import { writeFiles } from '../../support/tls-fixture.ts'
import { FakeUpstream } from '../../adapters/dns/forward/fake-upstream.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { makeDirectory, runCairn, TestServer } from '../../support/server.ts'

test('an emptied resolv.conf is reported, and its name servers stay in use', async () => {
  await using upstream = await FakeUpstream.start()
  const folder = makeDirectory()
  writeFiles(folder, { 'resolv.conf': `nameserver ${upstream.address}\n` })
  const flags = [`--dns.resolv-conf=${folder}/resolv.conf`]
  await using server = await TestServer.start({ flags }, folder)
  using dns = new DnsClient(server.dns)
  writeFiles(folder, { 'resolv.conf': '' })
  expect(await server.logged('file_refused')).toMatchObject({ setting: 'dns.resolv_conf' })
  expect(await dns.addresses('www.example')).toEqual(['192.0.2.7'])
  const status = async () => (await runCairn(['status', '--server', server.url])).stdout
  await expect.poll(status).toMatch(/is\s+unreadable/)
})
