import { expect, test } from 'vitest'
import { DnsClient } from '../../support/dns-client.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, TestServer } from '../../support/server.ts'

const DRAIN = '/cairn/v1/instance/drain?serviceName=orders&ip=10.0.0.1&port=80'

/**
 * The drain endpoint. Exact cache timing is tested in
 * `test/engine/naming/drain-caches.prop.test.ts`.
 */
test('a drained instance leaves DNS answers, stays registered, and can return', async () => {
  await using server = await TestServer.start({ flags: ['--dns.ttl=3s'] })
  using dns = new DnsClient(server.dns)
  const api = new NacosApi(server.url)
  await api.register('orders', '10.0.0.1', 80)
  await api.register('orders', '10.0.0.2', 80)
  const answered = (...all: readonly string[]): Promise<void> =>
    eventually(async () => {
      expect((await dns.addresses('_all.orders.nacos')).toSorted()).toEqual(all)
    })
  await answered('10.0.0.1', '10.0.0.2')
  const drain = JSON.parse(await api.call('POST', DRAIN)) as Record<string, string>
  const [outAt, clearAt] = [drain['outOfAnswersAt'], drain['clearOfCachesAt']]
  expect(Date.parse(clearAt ?? '') - Date.parse(outAt ?? '')).toBe(3_000)
  await answered('10.0.0.2')
  expect(await api.listed('orders')).toEqual(['10.0.0.1', '10.0.0.2'])
  expect((await dns.query('orders.nacos', 'A')).answers).toMatchObject([{ ttl: 3 }])
  await api.call('DELETE', DRAIN)
  await answered('10.0.0.1', '10.0.0.2')
})
