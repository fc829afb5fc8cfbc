import { mkdirSync, mkdtempSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { ClientSnapshotStore } from '../../src/client/snapshot-store.ts'
import { Nacos } from '../../src/client/index.ts'
import { TestServer, TestRuntime } from './fixture.ts'
import { NacosError } from '../../src/client/errors.ts'

const SWITCH = '00-00---000-VIPSRV_FAILOVER_SWITCH-000---00-00'
const ORDERS = join('services', 'public', 'DEFAULT_GROUP%40%40orders')

let dir: string
let fixture: TestRuntime
let log: string[]
let clients: Nacos[]
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'cairn-copies-'))
  fixture = new TestRuntime()
  log = []
  clients = []
})
afterEach(async () => {
  const closed = Promise.all(clients.map((nacos) => nacos.close()))
  await fixture.pass(10_000)
  await closed
  rmSync(dir, { recursive: true, force: true })
})

function client(): Nacos {
  const nacos = new Nacos('a', { cacheDir: dir, log: (line) => log.push(line) }, fixture)
  clients.push(nacos)
  return nacos
}

function start(): TestServer {
  const server = new TestServer()
  fixture.servers.set('a:8848', server)
  return server
}

/** Advances the clock until the call settles, and returns its result. */
async function during<T>(call: Promise<T>): Promise<T> {
  let isOver = false
  const end = (): void => void (isOver = true)
  call.then(end, end)
  await expect
    .poll(async () => {
      await fixture.pass(100)
      return isOver
    })
    .toBe(true)
  return call
}

/** Runs and closes a client, leaving an instance list and a config in the disk cache. */
async function populateCache(): Promise<void> {
  start().configs.set('DEFAULT_GROUP@@app.yaml', 'a: 1')
  const nacos = client()
  await during(nacos.register('orders', { port: 80, ip: '10.0.0.1' }))
  expect((await during(nacos.pick('orders'))).port).toBe(80)
  expect(await during(nacos.config('app.yaml'))).toBe('a: 1')
  await expect.poll(() => readdirSync(join(dir, 'configs', 'public'))).toHaveLength(1)
  await expect.poll(() => readFileSync(join(dir, ORDERS), 'utf8')).toContain('10.0.0.1')
  fixture.servers.clear()
  // Close without a server, so that the cached list stays unchanged.
  for (const nacos of clients.splice(0)) await during(nacos.close())
}

test('a client that starts without a server uses the cached lists and configs', async () => {
  await populateCache()
  writeFileSync(join(dir, ORDERS), readFileSync(join(dir, ORDERS), 'utf8').replace('80', '81'))
  const nacos = client()
  expect((await during(nacos.pick('orders'))).port).toBe(81)
  expect(await during(nacos.config('app.yaml'))).toBe('a: 1')
  const texts = nacos.watchConfig('app.yaml')
  expect((await during(texts.next())).value).toBe('a: 1')
  await expect(during(nacos.pick('others'))).rejects.toMatchObject({ code: 'UNREACHABLE' })
  // Once a server responds, its data takes precedence.
  start().configs.set('DEFAULT_GROUP@@app.yaml', 'a: 2')
  expect(await during(nacos.config('app.yaml'))).toBe('a: 2')
  fixture.servers.clear()
})

test('only the cache is used while the failover switch is on', async () => {
  const server = start()
  const nacos = client()
  await during(nacos.register('orders', { port: 80, ip: '10.0.0.1' }))
  const lists = nacos.watch('orders')
  const ports = async (): Promise<readonly number[] | undefined> => {
    return (await during(lists.next())).value?.map(({ port }) => port)
  }
  expect(await ports()).toEqual([80])
  await expect.poll(() => readFileSync(join(dir, ORDERS), 'utf8')).toContain('10.0.0.1')
  mkdirSync(join(dir, 'failover'))
  writeFileSync(join(dir, ORDERS), '{"hosts":[{"ip":"10.0.0.9","port":99}]}')
  writeFileSync(join(dir, 'failover', SWITCH), '1\n')
  expect(await ports()).toEqual([99])
  await during(nacos.register('orders', { port: 82, ip: '10.0.0.2' }))
  expect(server.list('DEFAULT_GROUP@@orders')).toHaveLength(2)
  expect((await during(nacos.pick('orders'))).port).toBe(99)
  writeFileSync(join(dir, 'failover', SWITCH), '0')
  expect(await ports()).toEqual([80, 82])
  expect(log.filter((line) => line.includes('switch is on'))).toHaveLength(1)
})

test('the cache is private to its owner and keeps the last of many changes', async () => {
  const copies = new ClientSnapshotStore(dir, (error) => log.push(String(error)))
  for (let i = 0; i < 100; i++) copies.save(String(i), 'a', '..', 'x'.repeat(300))
  copies.save('gone', 'b')
  copies.save(undefined, 'b')
  await copies.flush()
  expect(copies.read('a', '..', 'x'.repeat(300))).toBe('99')
  expect(copies.read('b')).toBeUndefined()
  expect(readdirSync(dir)).toEqual(['a'])
  expect(statSync(join(dir, 'a')).mode & 0o777).toBe(0o700)
  expect(log).toEqual([])
})

test('an unwritable cache directory logs one line and fails no call', async () => {
  rmSync(dir, { recursive: true })
  writeFileSync(dir, 'a file')
  const server = start()
  server.configs.set('DEFAULT_GROUP@@app.yaml', 'a: 1')
  const nacos = client()
  expect(await during(nacos.config('app.yaml'))).toBe('a: 1')
  await expect.poll(() => log.filter((line) => line.includes('copies')).length).toBe(1)
})

test.for([
  ['a read', 'a: 1'],
  ['a denial', 'TIMEOUT'],
  ['a deletion', 'TIMEOUT'],
])('in an outage after %s, config gives %s', async ([event, expected]) => {
  await populateCache()
  const server = start()
  if (event !== 'a deletion') server.configs.set('DEFAULT_GROUP@@app.yaml', 'a: 1')
  if (event === 'a denial') server.refuses.set('get', new NacosError('DENIED', 'no'))
  const nacos = client()
  const read = () => during(nacos.config('app.yaml').catch(({ code }: NacosError) => code))
  await read()
  server.refuses.set('get', new NacosError('TIMEOUT', 'silent'))
  expect(await read()).toBe(expected)
})

test('an empty snapshot counts as missing', () => {
  writeFileSync(join(dir, 'a'), '')
  expect(new ClientSnapshotStore(dir, () => undefined).read('a')).toBeUndefined()
})

test('an unchanged snapshot is not written again', async () => {
  const store = new ClientSnapshotStore(dir, () => undefined)
  const save = async (text: string): Promise<number> => {
    store.save(text, 'a')
    await store.flush()
    return statSync(join(dir, 'a')).ino
  }
  const inode = await save('1')
  expect(await save('1')).toBe(inode)
  expect(await save('2')).not.toBe(inode)
})
