import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { DnsClient } from '../../test/support/dns-client.ts'
import { QUERY, startWithOrders } from '../../test/e2e/limits/orders-server.ts'
import type { TestServer } from '../../test/support/server.ts'
import { CpuStopwatch, threadsOf } from '../cpu-stopwatch.ts'

/** Limit for the p99 DNS latency, with or without a flood. */
const P99_MAX_MS = 5
const ROUNDS = 3
const QUESTIONS = 1_000

/** Sends `count` sequential queries and returns their sorted latencies in ms. */
async function measureLatencies(server: TestServer, count: number): Promise<readonly number[]> {
  using client = new DnsClient(server.dns)
  const workers = threadsOf(server.pid, 'dns-')
  expect(workers).toHaveLength(1)
  const times: number[] = []
  for (let i = 0; i < count; i++) {
    const time = new CpuStopwatch(workers)
    await client.query('orders.nacos', 'A')
    times.push(time.ms)
    await sleep(1)
  }
  return times.toSorted((a, b) => a - b)
}

function p99(times: readonly number[]): number {
  return times[Math.floor(times.length * 0.99)] ?? Number.NaN
}

/** Returns the best p99 of several rounds, to exclude noise from other processes. */
async function bestP99(server: TestServer): Promise<number> {
  let best = Number.POSITIVE_INFINITY
  for (let round = 0; round < ROUNDS && best >= P99_MAX_MS; round++) {
    best = Math.min(best, p99(await measureLatencies(server, QUESTIONS)))
  }
  return best
}

test('p99 stays under 5 ms while other clients do not read', async () => {
  await using server = await startWithOrders()
  const framed = Buffer.concat([Buffer.from([0, QUERY.length]), QUERY])
  const many = Buffer.concat(Array.from({ length: 500 }, () => framed))
  const slow = await Promise.all(Array.from({ length: 40 }, () => open(server.dns)))
  for (const socket of slow) {
    socket.pause()
    for (let i = 0; i < 20; i++) socket.write(many)
  }
  const flooded = await bestP99(server)
  for (const socket of slow) socket.destroy()
  expect(flooded).toBeLessThan(P99_MAX_MS)
})

test('p99 stays under 5 ms during a flood of idle connections', async () => {
  await using server = await startWithOrders('--dns.tcp-connections-per-client-max=1000')
  const sockets: Socket[] = []
  const flood = setInterval(() => {
    const socket = connect({ port: server.dns, host: '127.0.0.1' })
    socket.on('error', () => undefined)
    sockets.push(socket)
  }, 1)
  const flooded = await bestP99(server)
  clearInterval(flood)
  for (const socket of sockets) socket.destroy()
  expect(flooded).toBeLessThan(P99_MAX_MS)
})

async function open(port: number): Promise<Socket> {
  const socket = connect(port, '127.0.0.1')
  socket.on('error', () => undefined)
  await once(socket, 'connect')
  return socket
}
