import { expect, test } from 'vitest'
import { DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, TestServer } from '../../support/server.ts'

test('during warm-up unknown services are SERVFAIL and known ones resolve', async () => {
  await using server = await TestServer.start({ flags: ['--dns.warm-up=4s'] })
  using dns = new DnsClient(server.dns)
  const rcodes = async (): Promise<readonly string[]> => {
    const answers = [await dns.query('nope.nacos', 'A'), await dns.query('orders.nacos', 'A')]
    return answers.map(rcodeOf)
  }
  expect(await rcodes()).toEqual(['SERVFAIL', 'SERVFAIL'])
  await new NacosApi(server.url).register('orders', '10.20.0.1', 8080)
  await eventually(async () => expect(await rcodes()).toEqual(['SERVFAIL', 'NOERROR']))
  await eventually(async () => expect(await rcodes()).toEqual(['NXDOMAIN', 'NOERROR']))
})
