import { once } from 'node:events'
import { createServer, type IncomingMessage, type Server as HttpServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { httpTransport } from '../../src/client/http1/transport.ts'
import { parseClientOptions } from '../../src/client/options.ts'
import type { NacosServerAddress } from '../../src/client/servers.ts'
import type {
  ConfigConnectionListener,
  Instance,
  NamingConnectionListener,
  Transport,
} from '../../src/client/transport.ts'
import type { TransportDeps } from '../../src/client/runtime.ts'
import { md5 } from '../../src/kernel/hash.ts'
import { HttpFixture } from '../adapters/http/fixture.ts'
import { TestRuntime } from './fixture.ts'

/**
 * The metrics response of Nacos 1.4.8. Cairn handles all other requests in the same way as that
 * version.
 */
const METRICS = '{"status":"UP","serviceCount":0,"instanceCount":0,"raftNotifyTaskCount":0}'
const ORDERS = { group: 'DEFAULT_GROUP', name: 'orders' }
const CONFIG = { group: 'DEFAULT_GROUP', dataId: 'app.yaml' }
const NEVER = new AbortController().signal

let registry: HttpFixture
let proxy: HttpServer
let metrics = METRICS
let server: NacosServerAddress
let time: TestRuntime
let deps: TransportDeps
let transport: Transport
const requests: string[] = []
const events: string[] = []

beforeEach(async () => {
  registry = new HttpFixture()
  metrics = METRICS
  requests.length = 0
  events.length = 0
  proxy = createServer((request, response) => {
    handle(request).then(
      ({ status, text }) => response.writeHead(status).end(text),
      () => response.destroy(),
    )
  })
  proxy.listen(0, '127.0.0.1')
  await once(proxy, 'listening')
  server = { host: '127.0.0.1', port: (proxy.address() as AddressInfo).port, path: '/nacos' }
  time = new TestRuntime()
  deps = {
    settings: parseClientOptions('a'),
    access: { run: (_server, _signal, request) => request('secret') },
    clock: time,
  }
  transport = httpTransport(deps)
})

afterEach(async () => {
  proxy.close().closeAllConnections()
  await registry[Symbol.asyncDispose]()
})

async function handle(request: IncomingMessage): Promise<{ status: number; text: string }> {
  const { method = '', url = '', headers } = request
  requests.push(`${method} ${url}`)
  if (url.endsWith('/operator/metrics')) return { status: 200, text: metrics }
  let body = ''
  for await (const chunk of request.setEncoding('utf8')) body += String(chunk)
  return registry.request(`${method} ${url}`, body === '' ? undefined : body, headers)
}

const listener: NamingConnectionListener & ConfigConnectionListener = {
  onEnd: (cause) => void events.push(`ended: ${cause.message}`),
  onRedirect: () => void events.push('moved'),
  onChange: ({ dataId }) => void events.push(`changed: ${dataId}`),
  onInstances: (service, instances) => {
    events.push(`${service.name}: ${instances.map(({ ip }) => ip).join(' ')}`)
  },
}

function at(ip: string): Instance {
  const about = { weight: 2, healthy: true, enabled: true, cluster: 'c', metadata: { zone: 'a' } }
  return { ip, port: 80, ...about }
}

/** Advances the clock until the check passes. */
async function until(check: () => void | Promise<void>): Promise<void> {
  await expect
    .poll(async () => {
      await time.pass(100)
      await check()
      return true
    })
    .toBe(true)
}

test('heartbeats keep an instance alive and re-register it if the server lost it', async () => {
  const naming = await transport.openNaming(server, listener, NEVER)
  expect(naming.localAddress).toBe('127.0.0.1')
  await naming.setInstances(ORDERS, [at('10.0.0.1'), at('10.0.0.2')], NEVER)
  const query = 'serviceName=orders'
  expect(await registry.hosts(query)).toBe('10.0.0.1:80/c+ 10.0.0.2:80/c+')
  await registry.request(`DELETE /nacos/v1/ns/instance?${query}&ip=10.0.0.1&port=80&clusterName=c`)
  expect(await registry.hosts(query)).toBe('10.0.0.2:80/c+')
  await until(async () => {
    expect(await registry.hosts(query)).toBe('10.0.0.1:80/c+ 10.0.0.2:80/c+')
  })
  await naming.setInstances(ORDERS, [], NEVER)
  await time.pass(20_000)
  expect(await registry.hosts(query)).toBe('')
  expect(time.timers).toBe(0)
  expect(requests.slice(1).every((line) => line.includes('accessToken=secret'))).toBe(true)
  naming.close()
})

test('an instance registered by others at the same address is not changed or removed', async () => {
  transport = httpTransport(deps, ({ metadata }) => metadata['zone'] !== 'a')
  const naming = await transport.openNaming(server, listener, NEVER)
  const query = 'serviceName=orders&ip=10.0.0.1&port=80&clusterName=c'
  const path = `/nacos/v1/ns/instance?${query}`
  const zone = async (): Promise<string> => (await registry.request(`GET ${path}`)).text
  await naming.setInstances(ORDERS, [at('10.0.0.1')], NEVER)
  expect(await zone()).toContain('"zone":"a"')
  await registry.request(`POST ${path}&metadata=zone%3Db`)
  await naming.setInstances(ORDERS, [{ ...at('10.0.0.1'), weight: 5 }, at('10.0.0.2')], NEVER)
  expect(await zone()).toContain('"zone":"b"')
  await naming.setInstances(ORDERS, [], NEVER)
  expect(await registry.hosts('serviceName=orders')).toBe('10.0.0.1:80/c+')
  expect(time.timers).toBe(0)
  naming.close()
})

const writes = (): number => requests.filter((line) => line.startsWith('POST')).length

test('an unchanged instance is not re-registered with the others', async () => {
  const naming = await transport.openNaming(server, listener, NEVER)
  const first = at('10.0.0.1')
  const second = at('10.0.0.2')
  const third = at('10.0.0.3')
  await naming.setInstances(ORDERS, [first], NEVER)
  await naming.setInstances(ORDERS, [first, second], NEVER)
  await naming.setInstances(ORDERS, [first, second, third], NEVER)
  expect(writes()).toBe(3)
  await naming.setInstances(ORDERS, [{ ...first, weight: 5 }, second, third], NEVER)
  expect(writes()).toBe(4)
  naming.close()
})

test('lists are polled, also after the last instance is removed', async () => {
  const naming = await transport.openNaming(server, listener, NEVER)
  await naming.subscribe(ORDERS, NEVER)
  expect(events).toEqual(['orders: '])
  await naming.setInstances(ORDERS, [at('10.0.0.1')], NEVER)
  await until(() => expect(events.at(-1)).toBe('orders: 10.0.0.1'))
  await naming.setInstances(ORDERS, [], NEVER)
  await until(() => expect(events.at(-1)).toBe('orders: '))
  await naming.unsubscribe(ORDERS, NEVER)
  naming.close()
  await time.pass(20_000)
  expect(events.filter((line) => line.startsWith('ended'))).toEqual([])
})

test('a config can be published, read and watched', async () => {
  const configs = await transport.openConfigs(server, listener, NEVER)
  const publish = (content: string, ifMd5?: string): Promise<boolean> => {
    return configs.publish(CONFIG, { content, type: 'yaml', ifMd5 }, NEVER)
  }
  expect(await configs.get(CONFIG, NEVER)).toBeUndefined()
  await configs.listen([{ config: CONFIG, md5: '' }], NEVER)
  expect(events).toEqual([])
  expect(await publish('a: 1 + 1\n')).toBe(true)
  await until(() => expect(events).toEqual(['changed: app.yaml']))
  expect(await configs.get(CONFIG, NEVER)).toBe('a: 1 + 1\n')
  // Another client changes the config before this client listens again.
  await publish('a: 2')
  await configs.listen([{ config: CONFIG, md5: md5('a: 1 + 1\n') }], NEVER)
  expect(events).toEqual(['changed: app.yaml', 'changed: app.yaml'])
  await expect(publish('a: 3', md5('a: 2'))).rejects.toMatchObject({ code: 'INVALID' })
  await configs.remove(CONFIG, NEVER)
  expect(await configs.get(CONFIG, NEVER)).toBeUndefined()
  configs.close()
})

test('a rejection names the server and the reason', async () => {
  const naming = await transport.openNaming(server, listener, NEVER)
  const wrong = naming.setInstances(ORDERS, [{ ...at('10.0.0.1'), weight: -1 }], NEVER)
  await expect(wrong).rejects.toMatchObject({
    code: 'INVALID',
    server: `127.0.0.1:${server.port}`,
    message: expect.stringContaining('weight') as string,
  })
  naming.close()
})

test.each([
  ['of Nacos 2', '{"status":"UP"}', 'not a Nacos 1.x server'],
  ['of Cairn', '{"status":"UP","serviceCount":0,"clientCount":0}', 'not a Nacos 1.x server'],
  ['that starts', METRICS.replace('UP', 'STARTING'), 'the server is not ready yet'],
])('a server %s is rejected', async (_, state, reason) => {
  metrics = state
  await expect(transport.openNaming(server, listener, NEVER)).rejects.toThrow(reason)
})

test('an unreachable server ends the connection only once', async () => {
  const naming = await transport.openNaming(server, listener, NEVER)
  await naming.subscribe(ORDERS, NEVER)
  await naming.setInstances(ORDERS, [at('10.0.0.1')], NEVER)
  proxy.close().closeAllConnections()
  await until(() => expect(events.at(-1)).toMatch(/^ended: .* is unreachable/))
  await time.pass(20_000)
  expect(events.filter((line) => line.startsWith('ended'))).toHaveLength(1)
})
