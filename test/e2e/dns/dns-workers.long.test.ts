import { once } from 'node:events'
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { FakeUpstream, WELL_BEHAVED } from '../../adapters/dns/forward/fake-upstream.ts'
import { isBatchEngineAvailable } from '../../adapters/dns/udp-batch/availability.ts'
import { freePort } from '../../support/free-port.ts'
import { DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { Inspector } from '../../support/inspector.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, HANG_MS, TestServer } from '../../support/server.ts'

async function startInspected(
  workers: number,
  ...flags: readonly string[]
): Promise<{ server: TestServer; inspector: Inspector }> {
  const port = await freePort()
  const server = await TestServer.start({
    env: { NODE_OPTIONS: `--inspect=127.0.0.1:${port}` },
    flags: [`--dns.workers=${workers}`, ...flags],
  })
  await new NacosApi(server.url).register('order-service', '10.0.0.7', 8080)
  return { server, inspector: await Inspector.attach(port) }
}

/** Sends `count` queries and returns how many were answered. */
async function answersTo(count: number, { dns }: TestServer): Promise<number> {
  using client = new DnsClient(dns)
  const queries = Array.from({ length: count }, () => client.addresses('order-service.nacos'))
  return (await Promise.all(queries)).filter(({ length }) => length === 1).length
}

/**
 * Script that creates the file `blocked`, then blocks the main thread until the file `free` exists.
 */
const BLOCK = `{
  const { existsSync, writeFileSync } = process.getBuiltinModule('node:fs')
  const nothing = new Int32Array(new SharedArrayBuffer(4))
  writeFileSync('blocked', '')
  while (!existsSync('free')) Atomics.wait(nothing, 0, 0, 10)
}`

test('every query is answered while the main thread is blocked', async () => {
  const { server, inspector } = await startInspected(2)
  await using _server = server
  using _inspector = inspector
  await eventually(async () => expect(await answersTo(1, server)).toBe(1))
  inspector.start(BLOCK)
  await eventually(() => expect(existsSync(join(server.folder, 'blocked'))).toBe(true))
  let isBlocked = true
  const http = sendRequest(`${server.url}/readyz`).then(() => (isBlocked = false))
  for (let i = 0; i < 50; i++) expect(await answersTo(2, server)).toBe(2)
  expect(isBlocked).toBe(true)
  writeFileSync(join(server.folder, 'free'), '')
  await http
})

test('workers that die are replaced, and the port is served again', async () => {
  const { server, inspector } = await startInspected(2)
  await using _server = server
  using _inspector = inspector
  const killed = await inspector.inWorkers('setImmediate(() => { throw new Error("planted") })')
  expect(killed).toBe(2)
  const line = await server.logged('dns_worker_died')
  expect(line.level).toBe('error')
  expect(JSON.stringify(line)).toContain('planted')
  using client = new DnsClient(server.dns)
  // Both workers are back, because queries from many source ports are all answered.
  const sources = await Promise.all(Array.from({ length: 20 }, () => answersTo(1, server)))
  expect(sources).not.toContain(0)
  expect(rcodeOf(await client.query('nope.nacos', 'A'))).toBe('NXDOMAIN')
  await eventually(async () => {
    expect((await sendRequest(`${server.url}/readyz`)).status).toBe(200)
  })
  // Later registrations are also served, because the new workers share the table.
  await new NacosApi(server.url).register('late-service', '10.0.0.9', 8080)
  await eventually(async () => {
    expect(await client.addresses('late-service.nacos')).toEqual(['10.0.0.9'])
  })
  inspector[Symbol.dispose]()
  expect(await server.stop()).toBe(0)
})

// Only the batched engine can do this, because Node's sockets close with their thread.
test.runIf(isBatchEngineAvailable)(
  'a query sent while no worker runs waits for the next',
  async () => {
    const { server, inspector } = await startInspected(1, '--dns.engine=batch')
    await using _server = server
    using _inspector = inspector
    using client = new DnsClient(server.dns)
    await inspector.inWorkers('setImmediate(() => { throw new Error("planted") })')
    await server.logged('dns_worker_died')
    // Query at once, without retries. The next worker starts 100 ms later.
    const { answers } = await client.query('order-service.nacos', 'A', HANG_MS)
    expect(answers).toHaveLength(1)
  },
)

test('a restarted worker whose port is in use retries until it can bind', async () => {
  const { server, inspector } = await startInspected(1)
  await using _server = server
  using _inspector = inspector
  // The port stays free for as long as the blocked main thread cannot replace the worker.
  await inspector.inWorkers(`setInterval(() => {
    if (process.getBuiltinModule('node:fs').existsSync('blocked')) throw new Error('planted')
  }, 10)`)
  inspector.start(BLOCK)
  const thief = await eventually(async () => {
    const blocker = createServer()
    blocker.listen({ port: server.dns, host: '127.0.0.1', exclusive: true })
    await once(blocker, 'listening')
    return blocker
  })
  writeFileSync(join(server.folder, 'free'), '')
  const died = (): number => server.log.filter(({ event }) => event === 'dns_worker_died').length
  await eventually(() => expect(died()).toBeGreaterThan(1))
  const closed = once(thief, 'close')
  thief.close()
  await closed
  using client = new DnsClient(server.dns)
  expect(await client.addresses('order-service.nacos')).toHaveLength(1)
})

test('workers that die leave no upstream socket open, whether waiting or kept', async () => {
  await using upstream = await FakeUpstream.start()
  upstream.behaviour = (query, reply) => {
    if (!/dead/i.test(query.name)) WELL_BEHAVED(query, reply)
  }
  const { server, inspector } = await startInspected(2, `--dns.forward=${upstream.address}`)
  await using _server = server
  using _inspector = inspector
  const countDescriptors = (): number => readdirSync(`/proc/${server.pid}/fd`).length
  const before = countDescriptors()
  {
    using client = new DnsClient(server.dns)
    for (let i = 0; i < 50; i++) client.query(`h${i}.dead.com`, 'A', HANG_MS).catch(() => undefined)
    await eventually(() => expect(countDescriptors()).toBeGreaterThan(before + 40))
    const alive = Array.from({ length: 20 }, (_, i) => client.addresses(`h${i}.alive.com`))
    expect((await Promise.all(alive)).flat()).toHaveLength(20)
  }
  await inspector.inWorkers('setImmediate(() => { throw new Error("planted") })')
  await server.logged('dns_worker_died')
  expect(await answersTo(1, server)).toBe(1)
  await eventually(() => expect(countDescriptors()).toBeLessThanOrEqual(before))
})
