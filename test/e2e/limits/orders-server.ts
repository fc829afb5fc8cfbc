import { encode } from 'dns-packet'
import { NacosApi } from '../../support/nacos-api.ts'
import { TestServer } from '../../support/server.ts'

/** A DNS query that the server from `startWithOrders` can answer. */
export const QUERY: Buffer = encode({
  type: 'query',
  id: 7,
  flags: 0x100,
  questions: [{ name: 'orders.nacos', type: 'A' }],
})

/** A server with one DNS worker and one service. */
export async function startWithOrders(...flags: readonly string[]): Promise<TestServer> {
  const server = await TestServer.start({
    flags: ['--listen=127.0.0.1', '--dns.workers=1', ...flags],
  })
  await new NacosApi(server.url).register('orders', '10.0.0.7', 8080)
  return server
}
