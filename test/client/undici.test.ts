import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Agent } from 'undici'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { pickWeighted } from '../../src/client/weighted-pick.ts'
import { NacosError } from '../../src/client/errors.ts'
import { fetchWith } from '../../src/client/undici.ts'
import { makeClusterCertificates, readFiles } from '../support/cluster-certificates.ts'
import { freePort } from '../support/free-port.ts'
import { SeededRng } from '../../src/kernel/rng.ts'
import { SEED } from '../support/seed.ts'

const rng = new SeededRng(SEED)
/** The contents of the fake registry. */
const services = new Map<string, readonly (readonly [port: number, weight: number])[]>()
const nacos = {
  async pick(service: string, { group = '' } = {}) {
    for await (const instances of nacos.watch(service, { group })) {
      const instance = pickWeighted(instances, rng.f64())
      if (instance !== undefined) return instance
      break
    }
    throw new NacosError('NO_INSTANCE', `no provider of ${service}`)
  },
  async *watch(service: string, { group = '' } = {}) {
    const instances = services.get(`${group}/${service}`) ?? []
    yield instances.map(([port, weight]) => {
      return { ip: '127.0.0.1', port, weight, healthy: true, enabled: true }
    })
  },
}
const servers: Server[] = []
let first = 0
let second = 0
let refusing = 0

/**
 * Starts a server that responds with its number, the Host header and the request body. Returns its
 * port.
 */
async function listen(server: Server): Promise<number> {
  servers.push(server)
  const name = servers.length
  server.on('request', (request, response) => {
    request
      .setEncoding('utf8')
      .reduce((all, chunk) => `${all}${String(chunk)}`, '')
      .then(
        (body) => response.end(`${name} ${request.headers.host} ${body}`),
        () => response.destroy(),
      )
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

beforeAll(async () => {
  first = await listen(createServer())
  second = await listen(createServer())
  refusing = await freePort()
})

afterAll(() => {
  for (const server of servers) server.close().closeAllConnections()
})

test('requests are balanced by weight and keep the service name as Host', async () => {
  services.set('/orders', [
    [first, 3],
    [second, 1],
  ])
  const fetch = fetchWith(nacos)
  const counts = new Map<string, number>()
  for (let i = 0; i < 200; i++) {
    const text = await (await fetch('http://orders/42')).text()
    counts.set(text, (counts.get(text) ?? 0) + 1)
  }
  expect(new Set(counts.keys())).toEqual(new Set(['1 orders ', '2 orders ']))
  expect(counts.get('1 orders ')).toBeGreaterThan(110)
})

test('a refused request is retried with its body on the next instance', async () => {
  services.set('/orders', [
    [refusing, 1e9],
    [second, 1],
  ])
  const response = await fetchWith(nacos)('http://orders/', { method: 'POST', body: 'two shoes' })
  expect(await response.text()).toBe('2 orders two shoes')
})

test('only read requests are retried when an instance drops the connection', async () => {
  let isOver = false
  const ending = createServer((request, response) => {
    if (isOver) request.socket.destroy()
    else response.end('here')
  })
  ending.listen(0, '127.0.0.1')
  await once(ending, 'listening')
  servers.push(ending)
  services.set('/orders', [
    [(ending.address() as AddressInfo).port, 1e9],
    [second, 1],
  ])
  const fetch = fetchWith(nacos)
  expect(await (await fetch('http://orders/')).text()).toBe('here')
  isOver = true
  expect(await (await fetch('http://orders/')).text()).toBe('2 orders ')
  const written = fetch('http://orders/', { method: 'POST', body: 'two shoes' })
  await expect(written).rejects.toMatchObject({ cause: { code: 'UND_ERR_SOCKET' } })
  const instances = services.get('/orders') ?? []
  services.set('/orders', [...instances, [refusing, 1e5]])
  expect(await (await fetch('http://orders/')).text()).toBe('2 orders ')
})

test('if all instances refuse, the connection error is the cause', async () => {
  services.set('/orders', [[refusing, 1]])
  const response = fetchWith(nacos)('http://orders/')
  await expect(response).rejects.toMatchObject({ cause: { code: 'ECONNREFUSED' } })
})

test('without an instance the cause is NO_INSTANCE', async () => {
  const response = fetchWith(nacos)('http://nobody/')
  await expect(response).rejects.toMatchObject({ cause: { code: 'NO_INSTANCE' } })
})

test('the last label of the host is the group, and case is preserved', async () => {
  services.set('Shop/OrderService', [[first, 1]])
  const fetch = fetchWith(nacos)
  const response = await fetch('http://OrderService.Shop/')
  expect(await response.text()).toBe('1 orderservice.shop ')
})

test('a port in the URL is kept', async () => {
  services.set('/orders', [[refusing, 1]])
  const response = await fetchWith(nacos)(`http://orders:${second}/`)
  expect(await response.text()).toBe(`2 orders:${second} `)
})

test('an IP address or localhost is fetched directly', async () => {
  const fetch: typeof globalThis.fetch = fetchWith(nacos)
  expect(await (await fetch(`http://127.0.0.1:${second}/`)).text()).toBe(`2 127.0.0.1:${second} `)
  expect(await (await fetch(`http://localhost:${second}/`)).text()).toBe(`2 localhost:${second} `)
})

test('a native Request is sent with its body', async () => {
  services.set('/orders', [[second, 1]])
  const request = new Request('http://orders/', { method: 'POST', body: 'two shoes' })
  expect(await (await fetchWith(nacos)(request)).text()).toBe('2 orders two shoes')
})

test('a native FormData body is sent', async () => {
  services.set('/orders', [[second, 1]])
  const body = new FormData()
  body.set('shoes', 'two')
  const response = await fetchWith(nacos)('http://orders/', { method: 'POST', body })
  expect(await response.text()).toContain('name="shoes"')
})

test('the certificate must be for the service', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'cairn-fetch-'))
  const files = makeClusterCertificates(dir, ['orders']).get('orders')
  if (files === undefined) throw new Error('no certificate')
  const { ca, cert, key } = readFiles(files)
  const secure = await listen(createSecureServer({ cert, key }))
  services.set('/orders', [[secure, 1]])
  services.set('/billing', [[secure, 1]])
  const fetch = fetchWith(nacos, { dispatcher: new Agent({ connect: { ca } }) })
  expect(await (await fetch('https://orders/')).text()).toBe('4 orders ')
  await expect(fetch('https://billing/')).rejects.toMatchObject({
    cause: { code: 'ERR_TLS_CERT_ALTNAME_INVALID' },
  })
})

test('a DNS name of Cairn gets a hint', async () => {
  await expect(fetchWith(nacos)('http://api.nacos/')).rejects.toMatchObject({
    cause: { code: 'NO_INSTANCE', message: expect.stringContaining('http://api/') as string },
  })
})
