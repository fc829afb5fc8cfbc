import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createHttps } from 'node:https'
import { connect, type AddressInfo, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { HttpWebhookSender } from '../../../src/adapters/webhooks/http-sender.ts'
import { hasOpenssl, makeCertificate } from '../../support/certificate.ts'
import { basicAuthOf } from '../../../src/adapters/webhooks/http-proxy.ts'

const ADDRESSES: Readonly<Record<string, readonly string[]>> = {
  '127.0.0.1': ['127.0.0.1'],
  localhost: ['127.0.0.1'],
  'other.test': ['127.0.0.1'],
  'mixed.test': ['127.0.0.1', '127.0.0.9'],
}
const SENDER = new HttpWebhookSender(
  'a',
  (address) => (address === '127.0.0.9' ? 'blocked' : undefined),
  { resolve: (host) => Promise.resolve(ADDRESSES[host] ?? []) },
)

function post(url: string, transport: Parameters<typeof SENDER.post>[2]) {
  return SENDER.post({ url, headers: {}, body: '{}' }, [], transport)
}

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return (server.address() as AddressInfo).port
}

/** Starts a proxy that responds to plain requests itself, and tunnels to `tunnelPort` if set. */
async function startProxy(tunnelPort?: number) {
  const seen: string[] = []
  const server = createServer(({ url, headers }, response) => {
    seen.push(`${url} ${headers['proxy-authorization']}`)
    response.end('proxied')
  })
  server.on('connect', ({ url, headers }, socket) => {
    seen.push(`${url} ${headers['proxy-authorization']}`)
    socket.on('error', () => undefined)
    if (tunnelPort === undefined) {
      socket.end('HTTP/1.1 407 Denied\r\n\r\n')
      return
    }
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    const upstream = connect(tunnelPort, '127.0.0.1').on('error', () => undefined)
    socket.pipe(upstream).pipe(socket)
  })
  return { seen, proxy: `http://ann:p%40ss@127.0.0.1:${await listen(server)}` }
}

const BASIC = `Basic ${btoa('ann:p@ss')}`

test('an http webhook is sent to the proxy in absolute form', async () => {
  const { seen, proxy } = await startProxy()
  expect(await post('http://other.test/a?b=1', { proxy })).toEqual({ status: 200, text: 'proxied' })
  expect(seen).toEqual([`http://other.test/a?b=1 ${BASIC}`])
})

test('the egress policy applies to every address of a proxied target', async () => {
  const { seen, proxy } = await startProxy()
  const blocked = await post('http://mixed.test/', { proxy, proxyResolves: true })
  expect(blocked).toEqual({ status: 0, text: '127.0.0.9: blocked' })
  expect((await post('http://unknown.test/', { proxy })).text).toContain('proxy_resolves')
  expect(seen).toEqual([])
  expect((await post('http://unknown.test/', { proxy, proxyResolves: true })).status).toBe(200)
})

test('a refused tunnel is not reported as a response of the webhook', async () => {
  const { proxy } = await startProxy()
  expect(await post('https://other.test/secret', { proxy })).toEqual({
    status: 0,
    text: 'the proxy refused the connection to other.test:443 with HTTP 407',
  })
})

test.skipIf(!hasOpenssl)('a private CA is verified directly and through a tunnel', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'cairn-webhook-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const files = makeCertificate(folder)
  const ca = readFileSync(files.cert, 'utf8')
  const port = await listen(
    createHttps({ cert: ca, key: readFileSync(files.key) }, ({ url, headers }, response) => {
      response.end(`${url} ${headers['proxy-authorization']}`)
    }),
  )
  const { seen, proxy } = await startProxy(port)
  for (const route of [{}, { proxy }]) {
    const url = `https://localhost:${port}/a`
    expect(await post(url, { ...route, ca })).toEqual({ status: 200, text: '/a undefined' })
    expect((await post(url, route)).text).toMatch(/self.signed/)
    expect((await post(`https://other.test:${port}/`, { ...route, ca })).text).toContain('altnames')
  }
  expect(seen[0]).toBe(`localhost:${port} ${BASIC}`)
})

test('a bare % in a password stands for itself', () => {
  expect(basicAuthOf(new URL('http://a:50%+é%40@example.com'))).toBe('a:50%+é@')
})
