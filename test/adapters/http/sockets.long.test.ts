import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import { expect, test } from 'vitest'
import { millis } from '../../../src/kernel/brand.ts'
import { DEFAULT_HTTP_LIMITS, type HttpDeps } from '../../../src/adapters/http/dependencies.ts'
import { HttpFixture } from './fixture.ts'
import { whenClosed, whenEnded } from '../../support/sockets.ts'

const NS = '/nacos/v1/ns'
const QUICK = {
  ...DEFAULT_HTTP_LIMITS,
  headersMs: millis(100),
  requestMs: millis(200),
}

/**
 * Connects to the server. A half-open socket stays open after the server's FIN, like an
 * uncooperative client.
 */
async function open(fixture: HttpFixture, allowHalfOpen = false): Promise<Socket> {
  await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const address = fixture.server.server.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  const socket = connect({ host: '127.0.0.1', port, allowHalfOpen })
  // The response must survive a reset during our write. A failure shows in the text that was read.
  socket.on('error', () => {})
  await once(socket, 'connect')
  return socket
}

/** Sends the pieces and reads until `enough` or the end. */
async function talk(socket: Socket, pieces: readonly string[], enough = /$^/): Promise<string> {
  let read = ''
  for (const piece of pieces) socket.write(piece)
  for await (const chunk of socket) {
    read += String(chunk)
    if (enough.test(read)) break
  }
  return read
}

function request(line: string, body = '', headers = ''): string {
  return `${line} HTTP/1.1\r\nHost: x\r\nContent-Length: ${body.length}\r\n${headers}\r\n${body}`
}

test('a 1 MiB query is rejected with 431 and a hint', async () => {
  await using fixture = new HttpFixture()
  const query = 'a'.repeat(1_048_576)
  const text = await talk(await open(fixture), [
    request(`GET ${NS}/instance/list?serviceName=${query}`),
  ])
  expect(text).toMatch(/^HTTP\/1\.1 431 /)
  expect(text).toMatch(/Connection: close\r\n/)
  expect(text).toMatch(/exceed 65536 bytes: send the parameters as a form in the body\n$/)
  expect(fixture.observed).toEqual(['OTHER unparsed 431 true'])
})

test.each([
  ['no HTTP at all', 'HELLO\r\n\r\n'],
  ['a TLS ClientHello', '\u0016\u0003\u0001\u0002\u0000\u0001\r\n'],
  ['HTTP of another version', 'GET / HTTP/9.9\r\n\r\n'],
  ['two lengths', 'POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\nab'],
  [
    'a length and chunks',
    'POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n',
  ],
  ['raw UTF-8 in the URL', 'GET /nacos?a=\u00e9 HTTP/1.1\r\nHost: x\r\n\r\n'],
  ['a header without colon', 'GET / HTTP/1.1\r\nHost x\r\n\r\n'],
])('%s is rejected with 400, and the connection closes', async (_name, bytes) => {
  await using fixture = new HttpFixture()
  const text = await talk(await open(fixture), [bytes])
  expect(text).toMatch(/^HTTP\/1\.1 400 Bad Request\r\n/)
  expect(text).not.toMatch(/\n\s+at |\/src\//)
})

test.each([
  ['half a request line', ['GET /nacos']],
  ['half a header', ['GET / HTTP/1.1\r\nHost: x\r\nUser-Ag']],
  ['half a body', [`POST ${NS}/instance HTTP/1.1\r\nHost: x\r\nContent-Length: 9\r\n\r\nabc`]],
])('%s times out with 408', async (_name, pieces) => {
  await using fixture = new HttpFixture({ limits: QUICK })
  expect(await talk(await open(fixture), pieces)).toMatch(/^HTTP\/1\.1 408 Request Timeout\r\n/)
  expect(fixture.faults).toEqual([])
})

test('a client that disconnects mid-body is harmless', async () => {
  await using fixture = new HttpFixture()
  const socket = await open(fixture)
  socket.write(`POST ${NS}/instance HTTP/1.1\r\nHost: x\r\nContent-Length: 99\r\n\r\nabc`)
  socket.destroy()
  await whenClosed(socket)
  expect(await fixture.text('GET /livez')).toBe('ok')
  expect(fixture.faults).toEqual([])
})

test('a client that disconnects before its backup starts causes no internal error', async () => {
  const backup = new PassThrough()
  await using fixture = new HttpFixture({ backup: () => backup })
  const socket = await open(fixture)
  // With a Content-Length, even 0, Node reports the request as aborted and no error is logged.
  socket.write('GET /cairn/v1/backup HTTP/1.1\r\nHost: x\r\n\r\n')
  await once(backup, 'resume')
  socket.destroy()
  await once(backup, 'close')
  expect(fixture.faults).toEqual([])
})

test('a truncated heartbeat is rejected, and the connection stays usable', async () => {
  await using fixture = new HttpFixture()
  const form = 'serviceName=x&beat={"ip":"1.1.1.1","po'
  const cut = request(`PUT ${NS}/instance/beat`, form)
  const text = await talk(await open(fixture), [cut, request('GET /livez')], /ok$/)
  expect(text).toMatch(/^HTTP\/1\.1 400 [^]*Param 'beat' is illegal[^]*HTTP\/1\.1 200 OK[^]*ok$/)
})

test('a body over the limit is answered while it is still being sent', async () => {
  await using fixture = new HttpFixture({ limits: { ...DEFAULT_HTTP_LIMITS, bodyBytesMax: 1_000 } })
  const head = `POST ${NS}/instance HTTP/1.1\r\nHost: x\r\nContent-Length: 4000000\r\n\r\n`
  const pieces = [head, ...Array.from({ length: 40 }, () => 'x'.repeat(100_000))]
  const socket = await open(fixture)
  const text = await talk(socket, [...pieces, request('GET /livez')], /ok$/)
  expect(text).toMatch(/^HTTP\/1\.1 413 [^]*exceeds 1000 bytes[^]*HTTP\/1\.1 200 OK[^]*ok$/)
  expect(text).toMatch(/connection: keep-alive\r\n[^]*exceeds/i)
})

test('chunks over the limit are refused too', async () => {
  await using fixture = new HttpFixture({ limits: { ...DEFAULT_HTTP_LIMITS, bodyBytesMax: 1_000 } })
  const head = `POST ${NS}/instance HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n`
  const chunk = `400\r\n${'x'.repeat(1_024)}\r\n`
  const text = await talk(await open(fixture), [head, chunk, chunk, '0\r\n\r\n'], /\r\n\r\n/)
  expect(text).toMatch(/^HTTP\/1\.1 413 /)
})

test('without a User-Agent, Client-Version identifies the client', async () => {
  await using fixture = new HttpFixture()
  const line = `PUT ${NS}/instance?serviceName=x&ip=1.1.1.1&port=80`
  const asJava = request(line, '', 'Client-Version: Nacos-Java-Client:v1.0.0\r\n')
  const text = await talk(await open(fixture), [asJava, request(line)], /ok$/)
  expect(text).toMatch(/^HTTP\/1\.1 400 [^]*service not found, [^]*HTTP\/1\.1 200 OK[^]*ok$/)
})

test.each(['a.test', 'x'])('a second Host header, %s, is refused', async (second) => {
  await using fixture = new HttpFixture()
  const twice = request('GET /livez', '', `Host: ${second}\r\n`)
  const text = await talk(await open(fixture), [twice], /header\n$/)
  expect(text).toMatch(/^HTTP\/1\.1 400 [^]*more than one Host header\n$/)
})

test.each([
  'application/x-www-form-urlencoded',
  'application/x-www-form-urlencoded;charset=GBK',
  'multipart/form-data; boundary=x',
])('a request without a body may declare the content type %s', async (type) => {
  await using fixture = new HttpFixture()
  const head = `POST ${NS}/instance?serviceName=x&ip=1.1.1.1&port=80 HTTP/1.1\r\nHost: x\r\n`
  const text = await talk(await open(fixture), [`${head}Content-Type: ${type}\r\n\r\n`], /ok$/)
  expect(text).toMatch(/^HTTP\/1\.1 200 OK\r\n/)
})

test('many requests share one connection', async () => {
  await using fixture = new HttpFixture()
  const socket = await open(fixture)
  const some = request('GET /livez').repeat(7) + request('GET /nacos/serverlist')
  for (let i = 0; i < 250; i++) {
    socket.write(some)
    let text = ''
    while (!text.endsWith('8848')) text += String(((await once(socket, 'data')) as [Buffer])[0])
    expect(text.match(/HTTP\/1\.1 200 OK/g)).toHaveLength(8)
  }
  socket.destroy()
})

test('a rejected client that does not close is disconnected after a second', async () => {
  await using fixture = new HttpFixture()
  const accepted = once(fixture.server.server, 'connection')
  const socket = await open(fixture, true)
  const [served] = (await accepted) as [Socket]
  socket.write('HELLO\r\n\r\n')
  socket.resume()
  await whenEnded(socket)
  fixture.clock.pass(999)
  expect(served.destroyed).toBe(false)
  fixture.clock.pass(1)
  expect(served.destroyed).toBe(true)
  socket.destroy()
})

test('closing the server ends idle connections at once', async () => {
  const fixture = new HttpFixture()
  const socket = await open(fixture)
  socket.write(request('GET /livez'))
  await once(socket, 'data')
  const ended = whenClosed(socket)
  await fixture[Symbol.asyncDispose]()
  await ended
  expect(fixture.server.server.listening).toBe(false)
})

async function longMetrics(): ReturnType<HttpDeps['metrics']> {
  return { contentType: 'text/plain', body: 'x'.repeat(20_000_000) }
}

test('an unread response does not hold its connection forever', async () => {
  await using fixture = new HttpFixture({ metrics: longMetrics })
  const accepted = once(fixture.server.server, 'connection')
  const socket = await open(fixture)
  const [served] = (await accepted) as [Socket]
  socket.write(request('GET /metrics'))
  await expect.poll(() => served.bytesWritten).toBeGreaterThan(0)
  await whenClosed(served.setTimeout(100))
  // Node closes the socket on the second timeout.
  expect(new HttpFixture().server.server.timeout).toBe(30_000)
})

test('a draining server keeps serving, and closes each connection after its response', async () => {
  await using fixture = new HttpFixture()
  fixture.isDraining = true
  const text = await talk(await open(fixture), [request('GET /livez')])
  expect(text).toMatch(/^HTTP\/1\.1 200 OK\r\n[^]*connection: close\r\n[^]*ok$/i)
})
