import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { connect, type Socket } from 'node:net'
import { expect, test, vi } from 'vitest'
import { TlsListener } from '../../../src/adapters/http/tls-listener.ts'
import { HttpFixture } from './fixture.ts'
import { BACKLOG } from '../../../src/adapters/http/admission/accept-backlog.ts'
import { FairScheduler } from '../../../src/kernel/fair-scheduler.ts'
import { whenClosed } from '../../support/sockets.ts'

const INSTANCE = '/nacos/v1/ns/instance'
const LIST = `GET ${INSTANCE}/list?serviceName=a`
const LATE = /^HTTP\/1\.1 503 [^]*onnection: close\r\n[^]*send it again$/

async function listen({ server }: HttpFixture): Promise<() => Socket> {
  await server.listen({ host: '127.0.0.1', port: 0 })
  const address = server.server.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  return () => connect({ host: '127.0.0.1', port })
}

/** Sends a request and reads until the response matches `enough` or the connection closes. */
async function send(socket: Socket, request: string, enough: RegExp): Promise<string> {
  socket.write(`${request} HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n`)
  let text = ''
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
    text += String(chunk)
    if (enough.test(text)) break
  }
  return text
}

function register(ip: string): string {
  return `POST ${INSTANCE}?serviceName=a&port=80&ip=${ip}`
}

test('a write on a connection from before a stall is rejected, however late it is read', async () => {
  await using fixture = new HttpFixture()
  const open = await listen(fixture)
  const old = open()
  expect(await send(old, register('10.0.0.1'), /ok$/)).toMatch(/ 200 /)
  fixture.clock.stall(10_000)
  fixture.clock.pass(12_000)
  expect(await send(old, register('10.0.0.2'), /$^/)).toMatch(LATE)
  const fresh = open()
  expect(await send(fresh, register('10.0.0.3'), /ok$/)).toMatch(/ 200 /)
  expect(await fixture.hosts('serviceName=a')).toBe('10.0.0.1:80/DEFAULT+ 10.0.0.3:80/DEFAULT+')
  fresh.destroy()
})

test('a write that follows a response from after the stall is fresh', async () => {
  await using fixture = new HttpFixture()
  const old = (await listen(fixture))()
  await send(old, register('10.0.0.1'), /ok$/)
  fixture.clock.stall(10_000)
  expect(await send(old, LIST, /}$/)).toContain('10.0.0.1')
  expect(await send(old, register('10.0.0.2'), /ok$/)).toMatch(/ 200 /)
  old.destroy()
})

test('a write that was pipelined behind a read during a stall is rejected', async () => {
  await using fixture = new HttpFixture()
  const old = (await listen(fixture))()
  await send(old, LIST, /}$/)
  fixture.clock.stall(10_000)
  const requests = `${LIST} HTTP/1.1\r\nHost: x\r\n\r\n${register('10.0.0.1')}`
  expect(await send(old, requests, /ok$/)).toMatch(/ 200 [^]* 503 [^]*send it again$/)
})

test('a write is given up once its client has left and 2.5 s have passed', async () => {
  await using fixture = new HttpFixture()
  const open = await listen(fixture)
  const begin = async () => {
    const socket = open()
    socket.write(`POST ${INSTANCE} HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n`)
    const [request] = (await once(fixture.server.server, 'request')) as [IncomingMessage]
    return { socket, request, ...fixture.admission.ageOf(request) }
  }
  using _queue = vi.spyOn(FairScheduler.prototype, 'run').mockImplementation(() => undefined)
  const patient = await begin()
  const gone = await begin()
  gone.socket.destroy()
  await whenClosed(gone.request.socket)
  expect(gone.isAbandoned?.()).toBe(false)
  fixture.clock.pass(2_600)
  expect([patient.isAbandoned?.(), gone.isAbandoned?.()]).toEqual([false, true])
  patient.socket.destroy()
})

test('a write that was given up in the accept backlog of a slow server has no effect', async () => {
  await using fixture = new HttpFixture()
  const open = await listen(fixture)
  fixture.server.server.on('connection', () => fixture.clock.pass(250))
  const sendAndLeave = (ip: string) =>
    once(
      open()
        .end(`${register(ip)} HTTP/1.1\r\nHost: x\r\n\r\n`)
        .resume(),
      'close',
    )
  const ahead = Array.from({ length: 20 }, open)
  const patient = open()
  await Promise.all([sendAndLeave('10.0.0.1'), send(patient, register('10.0.0.2'), /ok$/)])
  // Without a backlog, a client need not wait for the response.
  await send(patient, LIST, /}$/)
  await sendAndLeave('10.0.0.3')
  expect(await fixture.hosts('serviceName=a')).toBe('10.0.0.2:80/DEFAULT+ 10.0.0.3:80/DEFAULT+')
  expect(fixture.member.stalls.lastStall()).toBe(0)
  for (const socket of [patient, ...ahead]) socket.destroy()
})

test('an idle connection from before a stall is closed', async () => {
  await using fixture = new HttpFixture()
  const old = (await listen(fixture))()
  await send(old, LIST, /}$/)
  fixture.clock.stall(10_000)
  fixture.member.stalls.detect()
  await whenClosed(old.resume())
  expect(old.readableEnded).toBe(true)
})

test('connections count as fresh again although new ones never stop arriving', async () => {
  await using fixture = new HttpFixture()
  fixture.clock.stall(10_000)
  let accepted = 0
  while (fixture.admission.accept() === 0 && ++accepted < 2 * BACKLOG) {
    await new Promise((done) => void setImmediate(done))
  }
  expect(accepted).toBe(BACKLOG + 2)
})

test('requests in the accept queue during a stall are rejected as possibly abandoned', async () => {
  await using fixture = new HttpFixture()
  const open = await listen(fixture)
  const waiting = Array.from({ length: 20 }, open)
  const answers = waiting.map((socket, i) => send(socket, register(`10.0.1.${i}`), /$^/))
  // Nothing was accepted yet.
  fixture.clock.stall(10_000)
  for (const answer of answers) expect(await answer).toMatch(LATE)
  expect(await fixture.hosts('serviceName=a')).toBe('')
  expect(new Map(fixture.admission.stats().refused).get('late')).toBe(20)
})

test('with TLS on the same port, a write queued behind idle connections is rejected', async () => {
  await using fixture = new HttpFixture()
  using _listener = new TlsListener(fixture.server.server, {
    // No TLS handshake completes in this test.
    identity: { cert: '', key: '', ticketKeys: new Uint8Array(48) },
    setupMax: 100,
    accept: () => fixture.admission.accept(),
  })
  const open = await listen(fixture)
  const silent = Array.from({ length: 20 }, open)
  const answer = send(open(), register('10.0.0.1'), /$^/)
  // Nothing was accepted yet, and a timer detects the stall first.
  fixture.clock.stall(10_000)
  fixture.member.stalls.lastStall()
  expect(await answer).toMatch(LATE)
  expect(await fixture.hosts('serviceName=a')).toBe('')
  for (const socket of silent) socket.destroy()
})

test('a write whose body is in transit when the stall begins is rejected', async () => {
  await using fixture = new HttpFixture()
  const open = await listen(fixture)
  const socket = open()
  const form = 'serviceName=a&port=80&ip=10.0.0.1'
  const head = `POST ${INSTANCE} HTTP/1.1\r\nHost: x\r\nContent-Length: ${form.length}\r\n\r\n`
  socket.write(head + form.slice(0, 5))
  await once(fixture.server.server, 'request')
  fixture.clock.stall(10_000)
  socket.write(form.slice(5))
  let text = ''
  for await (const chunk of socket) text += String(chunk)
  expect(text).toMatch(LATE)
})

test('config writes are also rejected after a stall, and a retry succeeds', async () => {
  await using fixture = new HttpFixture()
  const open = await listen(fixture)
  const config = 'POST /nacos/v1/cs/configs?dataId=a&group=G&content='
  const old = open()
  expect(await send(old, `${config}1`, /true$/)).toMatch(/ 200 /)
  fixture.clock.stall(60_000)
  expect(await send(old, `${config}2`, /$^/)).toMatch(/ 503 /)
  expect(await fixture.text('GET /nacos/v1/cs/configs?dataId=a&group=G')).toBe('1')
  const fresh = open()
  expect(await send(fresh, `${config}3`, /true$/)).toMatch(/ 200 /)
  fresh.destroy()
})

test.each([`PUT ${INSTANCE}/beat?`, 'POST /nacos/v3/client/ns/instance?heartBeat=true&'])(
  'a late %s revives a silent instance, and is refused for an unknown one',
  async (route) => {
    await using fixture = new HttpFixture()
    const open = await listen(fixture)
    const sockets = [open(), open()]
    for (const socket of sockets) await send(socket, register('10.0.0.1'), /ok$/)
    fixture.clock.pass(16_000)
    fixture.clock.stall(10_000)
    const responses = await Promise.all(
      sockets.map((socket, i) =>
        send(socket, `${route}serviceName=a&port=80&ip=10.0.0.${i + 1}`, /}$/),
      ),
    )
    expect(responses.map((text) => text.split(' ')[1])).toEqual(['200', '503'])
    fixture.clock.pass(14_000)
    expect(await fixture.hosts('serviceName=a')).toBe('10.0.0.1:80/DEFAULT+')
    for (const socket of sockets) socket.destroy()
  },
)
