import { expect, test } from 'vitest'
import { Nacos, type Instance } from '../../../src/client/index.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { eventually, HANG_MS, TestServer } from '../../support/server.ts'

const LONG_TIMEOUT = { timeout: HANG_MS }

async function expectInDns(server: TestServer, addresses: readonly string[]): Promise<void> {
  using dns = new DnsClient(server.dns)
  await eventually(async () => {
    expect((await dns.addresses('orders.nacos')).toSorted()).toEqual(addresses)
  })
}

test('an instance of the Node client survives a server restart and ends with its client', async () => {
  const port = await freeHttpPort()
  const flags = [`--http.port=${port}`]
  const address = `127.0.0.1:${port}`
  const first = new Nacos(address, LONG_TIMEOUT)
  const second = new Nacos(address, LONG_TIMEOUT)
  const lists: (readonly Instance[])[] = []
  const read = async (): Promise<void> => {
    for await (const list of first.watch('orders')) lists.push(list)
  }
  await using killed = await TestServer.start({ flags })
  await first.register('orders', { ip: '10.0.0.1', port: 80 })
  await second.register('orders', { ip: '10.0.0.2', port: 80 })
  await expectInDns(killed, ['10.0.0.1', '10.0.0.2'])
  const reading = read()
  await eventually(() => expect(lists).toHaveLength(1))
  await killed.stop('SIGKILL')
  await using server = await TestServer.start({ flags })
  await expectInDns(server, ['10.0.0.1', '10.0.0.2'])
  expect(await first.pick('orders')).toMatchObject({ port: 80 })
  await second.close()
  await expectInDns(server, ['10.0.0.1'])
  await first.close()
  await reading
  // The watcher never saw an empty list during the restart.
  expect(lists.filter(({ length }) => length === 0)).toEqual([])
  await expectInDns(server, [])
})
