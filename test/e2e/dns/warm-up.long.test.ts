import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, TestServer } from '../../support/server.ts'

test('during warm-up unknown services are SERVFAIL and known ones resolve', async () => {
  await using server = await TestServer.start({ flags: ['--dns.warm-up=10m'] })
  using dns = new DnsClient(server.dns)
  const rcodes = async (): Promise<readonly string[]> => {
    const answers = [await dns.query('nope.nacos', 'A'), await dns.query('orders.nacos', 'A')]
    return answers.map(rcodeOf)
  }
  expect(await rcodes()).toEqual(['SERVFAIL', 'SERVFAIL'])
  await new NacosApi(server.url).register('orders', '10.20.0.1', 8080)
  await eventually(async () => expect(await rcodes()).toEqual(['SERVFAIL', 'NOERROR']))
})

test('after the warm-up unknown services are NXDOMAIN', async () => {
  await using server = await TestServer.start({ flags: ['--dns.warm-up=2s'] })
  using dns = new DnsClient(server.dns)
  await eventually(async () => expect(rcodeOf(await dns.query('nope.nacos', 'A'))).toBe('NXDOMAIN'))
})

test('after a quick restart only empty services are SERVFAIL, unless instances are lost', async () => {
  const options = { flags: ['--dns.warm-up=10m'] }
  await using first = await TestServer.start(options)
  await sendRequest(`${first.url}/nacos/v1/ns/service?serviceName=empty`, { method: 'POST' })
  await first.stop()
  const rcodesAfterStart = async (): Promise<readonly string[]> => {
    const server = await TestServer.start(options, first.folder)
    using dns = new DnsClient(server.dns)
    const names = ['www.example.com.nacos', 'empty.nacos']
    const answers = await Promise.all(names.map((name) => dns.query(name, 'A')))
    await server.stop()
    return answers.map(rcodeOf)
  }
  expect(await rcodesAfterStart()).toEqual(['NXDOMAIN', 'SERVFAIL'])
  writeFileSync(join(first.folder, 'data/copy.db'), 'damaged'.repeat(1_000))
  expect(await rcodesAfterStart()).toEqual(['SERVFAIL', 'SERVFAIL'])
})
