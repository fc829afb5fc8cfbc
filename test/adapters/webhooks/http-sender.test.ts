import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer as createHttp, type IncomingMessage, type RequestListener } from 'node:http'
import { createServer as createHttps } from 'node:https'
import { createServer as createTcp, type AddressInfo, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { expect, test, vi } from 'vitest'
import { HttpWebhookSender } from '../../../src/adapters/webhooks/http-sender.ts'
import { createWebhookClient } from '../../../src/app/server/webhooks.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import { makeIssuedCertificate, hasOpenssl, makeCertificate } from '../../support/certificate.ts'
import { SimClock } from '../../sim/clock.ts'

const EVERYWHERE = ['0.0.0.0/0', '::/0']
const LOOPBACK = { resolve: () => Promise.resolve(['127.0.0.1']) }

async function listen(server: Server): Promise<AsyncDisposable & { readonly port: number }> {
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    [Symbol.asyncDispose]: async () => {
      server.close()
      await once(server, 'close')
    },
  }
}

function recordingHandler(received: (string | undefined)[]): RequestListener {
  return (request: IncomingMessage, response) => {
    received.push(
      request.method,
      request.url,
      request.headers.host,
      request.headers['content-type'],
    )
    request.resume().once('end', () => response.end('thanks'))
  }
}

function requestTo(url: string) {
  return { url, headers: { 'Content-Type': 'application/json' }, body: '{"a":"ü"}' }
}

test('posts to the URL exactly as written', async () => {
  const received: string[] = []
  await using server = await listen(createHttp(recordingHandler(received)))
  const poster = new HttpWebhookSender('a', () => undefined, LOOPBACK)
  const url = `http://localhost:${server.port}/hook?key=1&x=%20`
  expect(await poster.post(requestTo(url), EVERYWHERE)).toEqual({ status: 200, text: 'thanks' })
  expect(received).toEqual([
    'POST',
    '/hook?key=1&x=%20',
    `localhost:${server.port}`,
    'application/json',
  ])
})

test('a protocol upgrade response does not count as a delivery', async () => {
  const head =
    'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n'
  await using server = await listen(
    createTcp((socket) => socket.on('error', () => undefined).once('data', () => socket.end(head))),
  )
  const poster = new HttpWebhookSender('a', () => undefined, LOOPBACK)
  const request = requestTo(`http://127.0.0.1:${server.port}/`)
  expect(await poster.post(request, EVERYWHERE)).toEqual({ status: 101, text: '' })
})

test('a truncated 200 response counts as a delivery', async () => {
  const answer = 'HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nok'
  await using server = await listen(
    createTcp((socket) => {
      socket.on('error', () => undefined).once('data', () => socket.end(answer))
    }),
  )
  const poster = new HttpWebhookSender('a', () => undefined, LOOPBACK)
  const request = requestTo(`http://127.0.0.1:${server.port}/`)
  expect(await poster.post(request, EVERYWHERE)).toEqual({ status: 200, text: 'ok' })
})

test('nothing is sent outside the allowed networks or to health.check_never', async () => {
  const received: string[] = []
  await using server = await listen(createHttp(recordingHandler(received)))
  const request = requestTo(`http://127.0.0.1:${server.port}/`)
  const host = { name: 'vm1', cores: 1 }
  const flags = [{ key: 'health.check_never', written: '', text: '127.0.0.0/8' }]
  const refused = {
    status: 0,
    text: '127.0.0.1: blocked by notify.NAME.networks (default: health.check_networks) or health.check_never',
  }
  const open = resolveSettings({ file: undefined, env: {}, flags: [] }, host).settings
  const poster = createWebhookClient(open, new SimClock())
  expect(await poster.post(request, ['10.0.0.0/8'])).toEqual(refused)
  const closed = resolveSettings({ file: undefined, env: {}, flags }, host).settings
  expect(await createWebhookClient(closed, new SimClock()).post(request, EVERYWHERE)).toEqual(
    refused,
  )
  expect(received).toEqual([])
  expect(await poster.post(request, EVERYWHERE)).toMatchObject({ status: 200 })
})

test.skipIf(!hasOpenssl)('over HTTPS the certificate must be valid for the host name', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'cairn-webhook-'))
  const files = makeCertificate(dir)
  const cert = readFileSync(files.cert, 'utf8')
  const key = readFileSync(files.key, 'utf8')
  rmSync(dir, { recursive: true })
  const received: string[] = []
  await using server = await listen(createHttps({ cert, key }, recordingHandler(received)))
  const poster = new HttpWebhookSender('a', () => undefined, LOOPBACK)
  const request = requestTo(`https://localhost:${server.port}/`)
  const untrusted = await poster.post(request, EVERYWHERE)
  expect(untrusted).toEqual({ status: 0, text: expect.stringContaining('certificate') as string })
  expect(received).toEqual([])
  const before = getCACertificates('default')
  setDefaultCACertificates([cert])
  const trusted = await poster.post(request, EVERYWHERE)
  setDefaultCACertificates(before)
  expect(trusted).toEqual({ status: 200, text: 'thanks' })
})

test.skipIf(!hasOpenssl)('ca may hold an issuing CA without its root', async () => {
  const { ca, cert, key } = makeIssuedCertificate()
  await using server = await listen(createHttps({ cert, key }, recordingHandler([])))
  const poster = new HttpWebhookSender('a', () => undefined, LOOPBACK)
  const request = requestTo(`https://localhost:${server.port}/`)
  expect(await poster.post(request, EVERYWHERE, { ca })).toMatchObject({ status: 200 })
})

test.each([
  ['30', 30_000],
  ['Thu, 01 Jan 2026 00:01:00 GMT', 60_000],
  ['Wed, 31 Dec 2025 00:00:00 GMT', undefined],
  ['-5', undefined],
  ['soon', undefined],
])('Retry-After %j is a delay of %s ms', async (header, ms) => {
  using _ = vi.spyOn(Date, 'now').mockReturnValue(Date.UTC(2026, 0, 1))
  await using server = await listen(
    createHttp((_request, response) => response.writeHead(429, { 'Retry-After': header }).end()),
  )
  const request = requestTo(`http://127.0.0.1:${server.port}/`)
  const answer = await new HttpWebhookSender('a', () => undefined, LOOPBACK).post(
    request,
    EVERYWHERE,
  )
  expect(answer).toEqual({ status: 429, text: '', retryAfterMs: ms })
})

test('tries every allowed address of a host name, and no other', async () => {
  const received: string[] = []
  await using server = await listen(createHttp(recordingHandler(received)))
  const request = requestTo(`http://hooks.test:${server.port}/`)
  const resolver = { resolve: () => Promise.resolve(['127.0.0.2', '127.0.0.3', '127.0.0.1']) }
  const post = (denied: string) =>
    new HttpWebhookSender(
      'a',
      (address) => (address === denied ? 'denied' : undefined),
      resolver,
    ).post(request, EVERYWHERE)
  expect(await post('127.0.0.1')).toEqual({
    status: 0,
    text: `connect ECONNREFUSED 127.0.0.2:${server.port}`,
  })
  expect(received).toEqual([])
  expect(await post('127.0.0.2')).toEqual({ status: 200, text: 'thanks' })
})
