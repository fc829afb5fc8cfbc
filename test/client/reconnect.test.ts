import { setMaxListeners } from 'node:events'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { NacosError } from '../../src/client/errors.ts'
import { Nacos, type Instance } from '../../src/client/index.ts'
import type { NacosOptions } from '../../src/client/options.ts'
import { TestServer, TestRuntime } from './fixture.ts'

let fixture: TestRuntime
let log: string[]
let clients: Nacos[]
beforeEach(() => {
  fixture = new TestRuntime()
  log = []
  clients = []
})
afterEach(async () => {
  const closed = Promise.all(clients.map((entry) => entry.close()))
  await fixture.pass(10_000)
  await closed
})

function client(servers: string, options: NacosOptions = {}): Nacos {
  const nacos = new Nacos(servers, { log: (line) => log.push(line), ...options }, fixture)
  clients.push(nacos)
  return nacos
}

function start(name: string): TestServer {
  const server = new TestServer()
  fixture.servers.set(`${name}:8848`, server)
  return server
}

/** Advances the clock by `ms` and returns the result of the call. */
async function after<T>(ms: number, call: Promise<T>): Promise<T> {
  call.catch(() => undefined)
  await fixture.pass(ms)
  return call
}

/** Collects the lists from a watch, each as a string of its ports. */
function collect(lists: AsyncIterable<readonly Instance[]>): string[] {
  const received: string[] = []
  const read = async (): Promise<void> => {
    for await (const list of lists) received.push(list.map(({ port }) => port).join(' '))
    received.push('over')
  }
  read().catch((error: unknown) => received.push(String(error)))
  return received
}

const ORDERS = 'DEFAULT_GROUP@@orders'

test('without a server a call times out, names the server and logs one line', async () => {
  const failed = after(3_000, client('a').register('orders', { port: 80 }))
  await expect(failed).rejects.toMatchObject({
    code: 'UNREACHABLE',
    server: 'a:8848',
    message: 'could not reach any server within 3 s: a:8848 refuses',
  })
  await fixture.pass(60_000)
  expect(log).toEqual(['nacos: no connection for services: a:8848 refuses'])
  // Retries stop when no call is waiting.
  expect(fixture.attempts.length).toBeLessThan(20)
  expect([fixture.holds, fixture.timers]).toEqual([0, 0])
})

test('a replacement server gets all registrations, and watchers see no empty list', async () => {
  const old = start('a')
  const clientA = client('a')
  const clientB = client('a')
  await after(0, clientA.register('orders', { port: 80 }))
  await after(0, clientA.register('orders', { port: 81 }))
  await after(0, clientB.register('orders', { port: 82 }))
  const received = collect(clientA.watch('orders'))
  await fixture.pass(20_000)
  expect(received).toEqual(['80 81 82'])
  fixture.servers.clear()
  old.kill()
  await fixture.pass(1_000)
  const fresh = start('a')
  await fixture.pass(1_000)
  expect(
    fresh
      .list(ORDERS)
      .map(({ port }) => port)
      .toSorted((a, b) => a - b),
  ).toEqual([80, 81, 82])
  await fixture.pass(60_000)
  expect(received).toEqual(['80 81 82'])
  expect(log.filter((line) => line.includes('no connection'))).toHaveLength(2)
})

test('an instance that does not return after a restart is removed after a grace period', async () => {
  const old = start('a')
  const clientA = client('a')
  const clientB = client('a')
  await after(0, clientA.register('orders', { port: 80 }))
  await after(0, clientB.register('orders', { port: 82 }))
  const received = collect(clientA.watch('orders'))
  await fixture.pass(20_000)
  fixture.servers.clear()
  old.kill()
  await after(0, clientB.close())
  start('a')
  await fixture.pass(14_000)
  expect(received).toEqual(['80 82'])
  await fixture.pass(3_000)
  expect(received).toEqual(['80 82', '80'])
})

test('with three servers and one killed, no pick fails', async () => {
  const servers = ['a', 'b', 'c'].map(start)
  const clientA = client('a,b,c')
  const clientB = client('a,b,c')
  for (const server of servers) {
    // Cluster members have the same instances.
    server.list = () => [{ ...INSTANCE, port: 80 }]
  }
  await after(0, clientA.register('orders', { port: 80 }))
  await after(0, clientB.pick('orders'))
  for (const [name, server] of Array.from(fixture.servers)) {
    fixture.servers.delete(name)
    server.kill()
    for (let n = 0; n < 50; n++) {
      expect(await after(10, clientB.pick('orders'))).toMatchObject({ port: 80 })
    }
    fixture.servers.set(name, server)
  }
})

const INSTANCE: Instance = {
  ip: '10.0.0.7',
  port: 0,
  weight: 1,
  healthy: true,
  enabled: true,
  cluster: 'DEFAULT',
  metadata: {},
}

test('waits for a busy server unless there are other servers', async () => {
  start('a').slowMs = 10_000
  const nacos = client('a', { timeout: 60_000 })
  expect(await after(10_000, nacos.register('orders', { port: 80 }))).toMatchObject({ port: 80 })
  expect(fixture.attempts).toHaveLength(1)
  start('b')
  fixture.firstServerIndex = () => 0
  const other = client('a,b', { timeout: 60_000 })
  expect(await after(5_000, other.register('orders', { port: 81 }))).toMatchObject({ port: 81 })
  expect(other.status().services.server).toBe('b:8848')
})

test('when the last instance is removed, watchers get an empty list and pick fails', async () => {
  start('a')
  const nacos = client('a')
  const me = await after(0, nacos.register('orders', { port: 80 }))
  const received = collect(nacos.watch('orders'))
  await fixture.pass(0)
  await after(0, me.remove())
  expect(received).toEqual(['80', ''])
  await expect(nacos.pick('orders')).rejects.toMatchObject({ code: 'NO_INSTANCE' })
})

test('no instance is lost when a server redirects its clients', async () => {
  const a = start('a')
  const b = start('b')
  const nacos = client('a,b')
  await after(0, nacos.register('orders', { port: 80 }))
  const [from, to] = a.list(ORDERS).length > 0 ? [a, b] : [b, a]
  from.redirect(to === a ? 'a' : 'b')
  await fixture.pass(0)
  expect([from.list(ORDERS), to.list(ORDERS)].map(({ length }) => length)).toEqual([0, 1])
})

test('a server that closes connections keeps each instance until it is re-registered', async () => {
  const server = start('a')
  const nacos = client('a')
  await after(0, nacos.register('orders', { port: 80 }))
  server.leave()
  for (let n = 0; n < 100; n++) {
    expect(server.list(ORDERS)).not.toEqual([])
    await fixture.pass(10)
  }
  expect(server.list(ORDERS)).toHaveLength(1)
  server.leave()
  await after(0, nacos.close())
  expect(server.list(ORDERS)).toEqual([])
})

test('a rejected registration is retried only if it was confirmed before', async () => {
  const server = start('a')
  const nacos = client('a')
  server.refuses.set('announce', new NacosError('DENIED', 'no'))
  await expect(after(0, nacos.register('orders', { port: 80 }))).rejects.toThrow('no')
  await fixture.pass(10_000)
  const { length } = server.calls
  await fixture.pass(60_000)
  expect(server.calls).toHaveLength(length)
  server.refuses.clear()
  await after(0, nacos.register('orders', { port: 80 }))
  server.refuses.set('announce', new NacosError('DENIED', 'no more'))
  server.kill()
  await fixture.pass(10_000)
  server.refuses.clear()
  await fixture.pass(4_000)
  expect(server.list(ORDERS)).toHaveLength(1)
  expect(log.filter((line) => line.includes('no more'))).toHaveLength(1)
})

test('close deregisters, ends the watches and leaves nothing running', async () => {
  const server = start('a')
  const nacos = client('a')
  await after(0, nacos.register('orders', { port: 80 }))
  const received = collect(nacos.watch('orders'))
  await after(0, nacos.config('a'))
  expect(fixture.holds).toBe(2)
  await after(0, nacos.close())
  expect(received).toEqual(['80', 'over'])
  expect(server.calls).toContain('announce orders 0')
  expect([fixture.holds, fixture.timers]).toEqual([0, 0])
  await expect(nacos.pick('orders')).rejects.toMatchObject({ code: 'CLOSED' })
})

test('clients of a restarted server reconnect within 10 s, with jitter', async () => {
  const old = start('a')
  const all = Array.from({ length: 200 }, () => client('a'))
  await Promise.all(all.map((entry, n) => after(0, entry.register('orders', { port: n + 1 }))))
  await fixture.pass(20_000)
  fixture.servers.clear()
  old.kill()
  await fixture.pass(5_000)
  const from = fixture.now()
  const fresh = start('a')
  await fixture.pass(10_000)
  expect(fresh.list(ORDERS)).toHaveLength(200)
  const back = fixture.attempts.filter(({ at }) => at >= from)
  const busiest = Math.max(
    ...Array.from({ length: 100 }, (_, n) => {
      return back.filter(({ at }) => Math.floor((at - from) / 100) === n).length
    }),
  )
  expect(busiest).toBeLessThan(100)
})

test('close ends a watch that has no list yet', async () => {
  const nacos = client('a')
  const received = collect(nacos.watch('orders'))
  await fixture.pass(300)
  await after(0, nacos.close())
  expect(received).toEqual(['over'])
  expect(fixture.holds).toBe(0)
})

test('a failed update keeps the previous registration', async () => {
  const server = start('a')
  const nacos = client('a')
  await after(0, nacos.register('orders', { port: 80 }))
  server.refuses.set('announce', new NacosError('TIMEOUT', 'too busy'))
  const update = after(0, nacos.register('orders', { port: 80, weight: 2 }))
  await expect(update).rejects.toThrow('too busy')
  server.refuses.clear()
  server.kill()
  await fixture.pass(5_000)
  expect(server.list(ORDERS)).toMatchObject([{ port: 80, weight: 1 }])
  const me = await after(0, nacos.register('orders', { port: 80, weight: 3 }))
  expect(server.list(ORDERS)).toMatchObject([{ port: 80, weight: 3 }])
  await after(0, me.remove())
  expect(server.list(ORDERS)).toEqual([])
  // Nothing is registered that would keep the process alive.
  expect(fixture.holds).toBe(0)
  expect(nacos.status().registered).toEqual([])
})

test('removing a superseded registration keeps the new one', async () => {
  const server = start('a')
  const nacos = client('a')
  const old = await after(0, nacos.register('orders', { port: 80 }))
  await after(0, nacos.register('orders', { port: 80, weight: 2 }))
  await after(0, old.remove())
  expect(server.list(ORDERS)).toMatchObject([{ port: 80, weight: 2 }])
  expect(await after(0, nacos.pick('orders'))).toMatchObject({ port: 80, weight: 2 })
})

test('a call fails over in time if the first server does not respond', async () => {
  start('a').slowMs = 1e9
  start('b')
  fixture.firstServerIndex = () => 0
  const nacos = client('a,b')
  expect(await after(3_000, nacos.register('orders', { port: 80 }))).toMatchObject({ port: 80 })
  // Each connection rotates through the servers independently.
  expect(await after(3_000, nacos.config('a'))).toBeUndefined()
})

test('repeated server failures do not shrink a list', async () => {
  let server = start('a')
  const clientA = client('a')
  const clientB = client('a')
  await after(0, clientA.register('orders', { port: 80 }))
  const received = collect(clientB.watch('orders'))
  await fixture.pass(20_000)
  await after(0, clientA.close())
  await fixture.pass(0)
  expect(received).toEqual(['80', ''])
  const clientC = client('a')
  await after(0, clientC.register('orders', { port: 81 }))
  for (let n = 0; n < 3; n++) {
    // The provider cannot re-register in between.
    fixture.servers.clear()
    server.kill()
    await fixture.pass(30_000)
    server = start('a')
    server.refuses.set('announce', new NacosError('UNREACHABLE', 'not yet'))
    await fixture.pass(7_000)
    expect(clientB.status().services.state).toBe('connected')
  }
  expect(received).toEqual(['80', '', '81'])
})

test('redirected clients return to the server if no other is reachable', async () => {
  const a = start('a')
  fixture.firstServerIndex = () => 0
  const nacos = client('a,b')
  await after(0, nacos.register('orders', { port: 80 }))
  a.redirect()
  await fixture.pass(10_000)
  expect(nacos.status().services).toEqual({
    state: 'connected',
    server: 'a:8848',
    error: undefined,
  })
  expect(a.list(ORDERS)).toHaveLength(1)
})

test('many calls sharing one signal cause no listener leak warning', async () => {
  start('a')
  const nacos = client('a')
  const warnings: Error[] = []
  const onWarning = (warning: Error): void => void warnings.push(warning)
  process.on('warning', onWarning)
  const { signal } = new AbortController()
  // The default of Node 22.
  setMaxListeners(10, signal)
  const calls = Array.from({ length: 20 }, (_, n) => nacos.config(`${n}`, { signal }))
  const received = Array.from({ length: 20 }, (_, n) => collect(nacos.watch(`${n}`, { signal })))
  await after(0, Promise.all(calls))
  expect(received.flat()).toHaveLength(20)
  process.off('warning', onWarning)
  expect(warnings).toEqual([])
})
