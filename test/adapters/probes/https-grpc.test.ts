import { X509Certificate } from 'node:crypto'
import { createServer as createHttp } from 'node:http'
import { createServer as createHttp2, type ServerHttp2Stream } from 'node:http2'
import { createServer as createHttps } from 'node:https'
import { createServer as createTcp } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { describe, expect, test } from 'vitest'
import type { Checker } from '../../../src/core/registry/checkers/checker.ts'
import { makeIssuedCertificate, hasOpenssl } from '../../support/certificate.ts'
import { createKeyPair, listen, runCheck, summarize } from './fixture.ts'

const HTTPS: Checker<'HTTPS'> = { type: 'HTTPS', path: '/', headers: [], expected: 200 }

/** Starts an HTTPS server that records the server name and the `Host` header of each request. */
async function startHttps(pair = createKeyPair()) {
  const requests: string[] = []
  const server = createHttps(pair, ({ socket, headers }, response) => {
    requests.push(`${(socket as TLSSocket).servername} ${headers.host?.replace(/:\d+$/, ':PORT')}`)
    response.end()
  })
  return { port: await listen(server), requests, cert: pair.cert }
}

describe.skipIf(!hasOpenssl)('HTTPS', () => {
  test('accepts any certificate by default and reports its expiry', async () => {
    const { port, cert } = await startHttps()
    const certificateExpiresAt = new X509Certificate(cert).validToDate.getTime()
    const expected = { outcome: 'passed', error: '', certificateExpiresAt }
    expect([await runCheck(port, HTTPS), await runCheck(port, HTTPS)]).toEqual([expected, expected])
  })

  test.each<[string, Partial<Checker<'HTTPS'>>, string]>([
    ['127.0.0.1', {}, 'false 127.0.0.1:PORT'],
    ['web.test', {}, 'web.test web.test:PORT'],
    ['web.test', { serverName: 'a.test' }, 'a.test a.test:PORT'],
    ['web.test', { headers: [['host', 'b.test:1']] }, 'b.test b.test:PORT'],
    ['web.test', { serverName: 'a.test', headers: [['Host', 'b.test']] }, 'a.test b.test'],
  ])('a check of %s with %j has the server name and host %s', async (host, options, expected) => {
    const { port, requests } = await startHttps()
    await runCheck(port, { ...HTTPS, ...options }, { host })
    expect(requests).toEqual([expected])
  })

  test('sends no request unless the certificate is valid', async () => {
    const { port, requests, cert: ca } = await startHttps()
    const check = async (options: Partial<Checker<'HTTPS'>>, host = '127.0.0.1') =>
      summarize(await runCheck(port, { ...HTTPS, ...options }, { host }))
    expect(await check({ verify: true })).toBe('failed certificate_untrusted')
    expect(await check({ ca: createKeyPair().cert })).toBe('failed certificate_untrusted')
    expect(await check({ ca, serverName: 'other.test' })).toBe('failed certificate_name')
    expect(await check({ ca }, 'other.test')).toBe('failed certificate_name')
    expect(requests).toEqual([])
    expect(await check({ ca })).toBe('passed')
    expect(await check({ ca }, 'localhost')).toBe('passed')
    expect(await check({ ca, verify: false }, 'other.test')).toBe('passed')
  })

  test("trusts an issuing CA or the server's own certificate without the root", async () => {
    const { ca: issuer, cert, key } = makeIssuedCertificate()
    const port = await listen(createHttps({ cert, key }, (_, response) => response.end()))
    const check = async (ca: string) => summarize(await runCheck(port, { ...HTTPS, ca }))
    expect([await check(issuer), await check(cert)]).toEqual(['passed', 'passed'])
    expect(await check(makeIssuedCertificate().ca)).toBe('failed certificate_untrusted')
  })

  test('an expired certificate fails verification and still reports its expiry', async () => {
    const pair = createKeyPair({ isExpired: true })
    const { port } = await startHttps(pair)
    expect(await runCheck(port, { ...HTTPS, ca: pair.cert })).toEqual({
      outcome: 'failed',
      error: 'certificate_expired',
      certificateExpiresAt: new X509Certificate(pair.cert).validToDate.getTime(),
    })
  })

  test('a server without TLS fails the handshake', async () => {
    expect(summarize(await runCheck(await listen(createHttp()), HTTPS))).toBe(
      'failed tls_handshake',
    )
  })
})

test('a plain HTTP check sends the host name', async () => {
  const server = createHttp(({ headers }, response) => {
    response.writeHead(headers.host === `web.test:${port}` ? 200 : 421).end()
  })
  const port = await listen(server)
  const result = await runCheck(port, { ...HTTPS, type: 'HTTP' }, { host: 'web.test' })
  expect(summarize(result)).toBe('passed')
})

function respond(hex: string, status: string | undefined = '0') {
  return (stream: ServerHttp2Stream): void => {
    stream.respond({ ':status': 200 }, { waitForTrailers: true })
    stream.once('wantTrailers', () => stream.sendTrailers(status ? { 'grpc-status': status } : {}))
    stream.end(Buffer.from(hex, 'hex'))
  }
}

describe('gRPC', () => {
  const GRPC = { type: 'GRPC', service: '' } as const

  test.each<[string, (stream: ServerHttp2Stream) => void, string]>([
    ['SERVING', respond('00000000020801'), 'passed'],
    ['an empty message', respond('0000000000'), 'failed not_serving'],
    ['SERVING and an error status', respond('00000000020801', '14'), 'failed grpc_14'],
    ['SERVING and no status', respond('00000000020801', ''), 'failed protocol'],
    ['text as its status', respond('00000000020801', 'hello'), 'failed protocol'],
    ['a truncated message', respond('00000000090801'), 'failed protocol'],
    ['a compressed message', respond('01000000020801'), 'failed protocol'],
    ['a huge message', respond('00'.repeat(200_000)), 'failed too_long'],
    ['HTTP 404', (stream) => stream.respond({ ':status': 404 }), 'failed status_404'],
    ['a stream reset', (stream) => stream.close(2), 'failed protocol'],
  ])('a server that responds with %s', async (_, handler, expected) => {
    const server = createHttp2().on('stream', (stream: ServerHttp2Stream) => {
      stream.on('error', () => {})
      handler(stream)
    })
    expect(summarize(await runCheck(await listen(server), GRPC))).toBe(expected)
  })

  test('the option authority selects a virtual host', async () => {
    const server = createHttp2().on('stream', (stream: ServerHttp2Stream, headers) => {
      if (headers[':authority'] === 'orders.test') respond('00000000020801')(stream)
      else stream.respond({ ':status': 404 })
    })
    const checker = { ...GRPC, authority: 'orders.test' }
    expect(summarize(await runCheck(await listen(server), checker))).toBe('passed')
  })

  test('a server that responds with HTTP/1.1 fails', async () => {
    const server = createTcp((socket) => socket.resume().end('HTTP/1.1 400 Bad Request\r\n\r\n'))
    expect(await runCheck(await listen(server), GRPC)).toMatchObject({ outcome: 'failed' })
  })
})
