import { connect, type Socket } from 'node:net'
import { expect, test } from 'vitest'
import { queryOverTcp, DnsClient } from '../../support/dns-client.ts'
import { QUERY, startWithOrders } from './orders-server.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, type TestServer } from '../../support/server.ts'
import { FloodSource } from '../../support/udp-flood.ts'

async function metric(server: TestServer, pattern: RegExp): Promise<number> {
  const text = await (await sendRequest(`${server.url}/metrics`)).text()
  return Number(pattern.exec(text)?.[1] ?? Number.NaN)
}

test.each([
  // The batch engine has a queueing timeout, while dgram only detects the stall. No buffer is full.
  ['batch', 2_000, 1_600],
  ['dgram', 4_000, 700],
])('after a stall, answers new queries and drops old ones (%s)', async (engine, ...load) => {
  await using server = await startWithOrders(`--dns.engine=${engine}`)
  const dropped = (): Promise<number> => metric(server, /dropped_total\{cause="overload"\} (\d+)/)
  // If the server resumes too late, the newest queries are stale too.
  await eventually(async () => {
    const before = await dropped()
    await using source = await FloodSource.open('127.0.0.9', server.dns)
    server.signal('SIGSTOP')
    try {
      await source.flood(...load, () => QUERY)
    } finally {
      server.signal('SIGCONT')
    }
    // The server responds immediately, however long the backlog was.
    using client = new DnsClient(server.dns)
    await client.query('orders.nacos', 'A')
    await eventually(async () => {
      const old = (await dropped()) - before
      expect(old).toBeGreaterThan(0)
      // Queries that the kernel dropped are in neither count.
      expect(source.seen.full + old).toBeLessThanOrEqual(source.seen.sent)
      expect(source.seen.full).toBeGreaterThan(200)
    }, 5_000)
  })
})

test('clients that do not read do not block other clients', async () => {
  await using server = await startWithOrders()
  const framed = Buffer.concat([Buffer.from([0, QUERY.length]), QUERY])
  const many = Buffer.concat(Array.from({ length: 10_000 }, () => framed))
  const slow = Array.from({ length: 40 }, () => connect(server.dns, '127.0.0.1').pause())
  for (const socket of slow) socket.on('error', () => undefined).write(many)
  await eventually(async () => {
    expect(await metric(server, /tcp_connections\{proto="tcp"\} (\d+)/)).toBe(slow.length)
  })
  expect((await queryOverTcp(server.dns, 'orders.nacos', 'A')).answers).toHaveLength(1)
  using client = new DnsClient(server.dns)
  expect(await client.addresses('orders.nacos')).toEqual(['10.0.0.7'])
  for (const socket of slow) socket.destroy()
})

test('a flood of idle connections is bounded and does not block other clients', async () => {
  await using server = await startWithOrders('--dns.tcp-connections-per-client-max=300')
  using client = new DnsClient(server.dns)
  const sockets: Socket[] = []
  const flood = setInterval(() => {
    const socket = connect({ port: server.dns, host: '127.0.0.1' })
    socket.on('error', () => undefined)
    sockets.push(socket)
  }, 1)
  await eventually(async () => {
    expect(await client.addresses('orders.nacos')).toEqual(['10.0.0.7'])
    expect(await metric(server, /tcp_connections\{proto="tcp"\} (\d+)/)).toBeLessThanOrEqual(300)
    expect(await metric(server, /tcp_accepted_total\{proto="tcp"\} (\d+)/)).toBeGreaterThan(500)
  })
  clearInterval(flood)
  for (const socket of sockets) socket.destroy()
})
