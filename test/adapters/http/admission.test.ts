import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { expect, test } from 'vitest'
import { BODY_FREE_BYTES } from '../../../src/adapters/http/admission/body-budget.ts'
import { DEFAULT_HTTP_LIMITS } from '../../../src/adapters/http/dependencies.ts'
import { admissionOf, HttpFixture } from './fixture.ts'

const NS = '/nacos/v1/ns'
const MIB = 2 ** 20
const LIVEZ = 'GET /livez HTTP/1.1\r\nHost: x\r\n\r\n'
const BUSY = /^HTTP\/1\.1 503 [^]*onnection: close\r\n[^]*request bodies \(http\.bodies_max\)/

const LISTENING = 'Listening-Configs=a%02G%02%01'
const POLL =
  'POST /nacos/v1/cs/configs/listener HTTP/1.1\r\nHost: x\r\nLong-Pulling-Timeout: 30000\r\n' +
  `Content-Length: ${LISTENING.length}\r\n\r\n${LISTENING}`

/** Naming forms are normally short. A higher metadata limit raises their limit to 10 MiB. */
const LARGE = { ...DEFAULT_HTTP_LIMITS, metadata: { keysMax: 64, bytesMax: 2 * MIB } }

async function listen({ server }: HttpFixture): Promise<number> {
  await server.listen({ host: '127.0.0.1', port: 0 })
  const address = server.server.address()
  return typeof address === 'object' && address !== null ? address.port : 0
}

async function open(port: number, localAddress = '127.0.0.1'): Promise<Socket> {
  const socket = connect({ host: '127.0.0.1', port, localAddress })
  socket.on('error', () => {})
  await once(socket, 'connect')
  return socket
}

/** Reads until the text matches `enough` or the peer closes the connection. */
async function read(socket: Socket, enough = /$^/): Promise<string> {
  let text = ''
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
    text += String(chunk)
    if (enough.test(text)) break
  }
  return text
}

async function isServed(socket: Socket): Promise<boolean> {
  socket.write(LIVEZ)
  return (await read(socket, /ok$/)).startsWith('HTTP/1.1 200 ')
}

function post(bytes: number, sent: number): string {
  const head = `POST ${NS}/instance HTTP/1.1\r\nHost: x\r\nContent-Length: ${bytes}\r\n\r\n`
  return head + 'x'.repeat(sent)
}

test.each([
  ['connections', { connectionsMax: 2 }],
  ['client', { connectionsPerClientMax: 2 }],
])('over the limit, a new connection evicts an idle one: %s', async (cause, limits) => {
  const admission = admissionOf(limits)
  await using fixture = new HttpFixture({ admission })
  const port = await listen(fixture)
  const first = await open(port)
  const second = await open(port)
  expect([await isServed(first), await isServed(second)]).toEqual([true, true])
  expect(await isServed(first)).toBe(true)
  const third = await open(port)
  expect(await isServed(third)).toBe(true)
  expect([await read(second), await isServed(first)]).toEqual(['', true])
  expect(admission.stats().connections).toBe(2)
  expect(new Map(admission.stats().refused).get(cause)).toBe(1)
  for (const socket of [first, third]) socket.destroy()
  await expect.poll(() => admission.stats().connections).toBe(0)
})

test('a reverse proxy is exempt from the per-client limit', async () => {
  const admission = admissionOf({ connectionsPerClientMax: 1, proxies: [{ text: '127.0.0.1' }] })
  await using fixture = new HttpFixture({ admission })
  const port = await listen(fixture)
  const first = await open(port)
  const second = await open(port)
  expect([await isServed(second), await isServed(first)]).toEqual([true, true])
  for (const socket of [first, second]) socket.destroy()
})

test('a pending long poll does not count as idle', async () => {
  const admission = admissionOf({ connectionsPerClientMax: 2 })
  await using fixture = new HttpFixture({ admission })
  const port = await listen(fixture)
  const poll = await open(port)
  const idle = await open(port)
  poll.write(POLL)
  await expect.poll(() => fixture.member.configs.count().waiting).toBe(1)
  expect(await isServed(idle)).toBe(true)
  const third = await open(port)
  expect(await isServed(third)).toBe(true)
  expect(await read(idle)).toBe('')
  expect(fixture.member.configs.count().waiting).toBe(1)
  for (const socket of [poll, third]) socket.destroy()
})

test('new connections do not evict each other before sending a request', async () => {
  await using fixture = new HttpFixture({ admission: admissionOf({ connectionsPerClientMax: 2 }) })
  const port = await listen(fixture)
  const polls = [await open(port), await open(port)]
  for (const socket of polls) socket.write(POLL)
  await expect.poll(() => fixture.member.configs.count().waiting).toBe(2)
  const fresh = [await open(port), await open(port)]
  expect(await Promise.all(fresh.map(isServed))).toEqual([true, true])
  for (const socket of [...polls, ...fresh]) socket.destroy()
})

test('five addresses that fill the limit block neither new clients nor heartbeats', async () => {
  const admission = admissionOf({ connectionsMax: 50, connectionsPerClientMax: 10 })
  await using fixture = new HttpFixture({ admission })
  const port = await listen(fixture)
  const beat = `PUT ${NS}/instance/beat?serviceName=x&ip=1.1.1.1&port=80`
  await fixture.request(`POST ${NS}/instance?serviceName=x&ip=1.1.1.1&port=80`)
  const beating = await open(port, '127.0.0.9')
  const request = `${beat} HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n`
  beating.write(request)
  expect(await read(beating, /}$/)).toMatch(/^HTTP\/1\.1 200 /)
  const greedy: Socket[] = []
  for (let i = 0; i < 100; i++) greedy.push(await open(port, `127.0.0.${1 + (i % 5)}`))
  const fresh = await open(port, '127.0.0.8')
  expect(await isServed(fresh)).toBe(true)
  beating.write(request)
  expect(await read(beating, /}$/)).toMatch(/^HTTP\/1\.1 200 /)
  expect(admission.stats().connections).toBe(50)
  for (const socket of [beating, fresh, ...greedy]) socket.destroy()
})

test('the servers of one process count their connections together', async () => {
  const admission = admissionOf({ connectionsMax: 1 })
  await using serverA = new HttpFixture({ admission })
  await using serverB = new HttpFixture({ admission })
  const first = await open(await listen(serverA))
  expect(await isServed(first)).toBe(true)
  const second = await open(await listen(serverB))
  expect(await isServed(second)).toBe(true)
  expect(await read(first)).toBe('')
  second.destroy()
})

test('pending bodies share a budget: a large one over it gets 503, a small one is read', async () => {
  const admission = admissionOf({ bodiesBytesMax: 4 * MIB })
  await using fixture = new HttpFixture({ admission, limits: LARGE })
  const port = await listen(fixture)
  const holder = await open(port)
  holder.write(post(9 * MIB, 3.5 * MIB))
  await expect.poll(() => admission.bodyBytes).toBeGreaterThan(3.4 * MIB)
  const large = await open(port)
  large.write(post(8 * MIB, 8 * MIB))
  expect(await read(large)).toMatch(BUSY)
  expect(new Map(admission.stats().refused).get('bodies')).toBe(1)
  const form = 'serviceName=x&ip=1.1.1.1&port=80'
  const small = await open(port)
  small.write(post(form.length, 0) + form)
  expect(await read(small, /ok$/)).toMatch(/^HTTP\/1\.1 200 /)
  holder.destroy()
  small.destroy()
  await expect.poll(() => admission.bodyBytes).toBe(0)
  expect(fixture.faults).toEqual([])
  expect(fixture.observed).toContain('POST /nacos/v1/ns/instance 503 true')
})

test('a rejected body is released before it ends', async () => {
  const admission = admissionOf({ bodiesBytesMax: MIB })
  await using fixture = new HttpFixture({ admission, limits: LARGE })
  const socket = await open(await listen(fixture))
  socket.write(post(9 * MIB, 2 * MIB))
  expect(await read(socket, /later\n$/)).toMatch(BUSY)
  expect(admission.bodyBytes).toBe(0)
  expect(admission.stats().connections).toBe(1)
  socket.destroy()
})

test('a body in one-byte chunks is charged for the chunk overhead', async () => {
  const admission = admissionOf({ bodiesBytesMax: 64 * 1_024 })
  await using fixture = new HttpFixture({ admission })
  const socket = await open(await listen(fixture))
  socket.write(`POST ${NS}/instance HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n`)
  const isRefused = (): boolean => new Map(admission.stats().refused).get('bodies') === 1
  let sent = 0
  // Node merges chunks that it reads together, so send them one per tick.
  for (; !isRefused(); sent++) {
    socket.write('1\r\nx\r\n')
    await new Promise((next) => void setImmediate(next))
  }
  expect(await read(socket, /later\n$/)).toMatch(BUSY)
  expect(sent).toBeLessThan(64 * 1_024)
  socket.destroy()
})

test('a short body that arrives byte by byte counts with its chunks', async () => {
  await using fixture = new HttpFixture()
  const socket = (await open(await listen(fixture))).setNoDelay()
  socket.write(post(1_000, 0))
  for (let sent = 0; sent < 999; sent++) {
    socket.write('x')
    await new Promise((next) => void setImmediate(next))
  }
  expect(fixture.admission.bodyBytes).toBeGreaterThan(0)
  socket.destroy()
})

test('an oversized, aborted or unrouted body releases its budget', async () => {
  const admission = admissionOf({})
  await using fixture = new HttpFixture({ admission, limits: LARGE })
  const port = await listen(fixture)
  const sockets = await Promise.all([open(port), open(port), open(port)])
  const [tooLarge, unknown, pipelined] = sockets
  const body = 'x'.repeat(MIB)
  tooLarge?.write(post(11 * MIB, MIB))
  unknown?.write(`POST /x HTTP/1.1\r\nHost: x\r\nContent-Length: ${2 * MIB}\r\n\r\n${body}`)
  pipelined?.write(`GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n${post(2 * MIB, MIB)}`)
  await expect.poll(() => admission.bodyBytes).toBeGreaterThan(MIB - BODY_FREE_BYTES)
  for (const socket of sockets) socket.destroy()
  await expect.poll(() => admission.bodyBytes).toBe(0)
  expect(fixture.faults).toEqual([])
})
