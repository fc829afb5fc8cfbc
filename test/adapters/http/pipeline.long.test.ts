import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { expect, test } from 'vitest'
import type { HttpAdmissionLimits } from '../../../src/adapters/http/admission/http-admission.ts'
import { DEFAULT_HTTP_LIMITS, type HttpLimits } from '../../../src/adapters/http/dependencies.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { admissionOf, DEFAULT_ADMISSION_LIMITS, HttpFixture } from './fixture.ts'
import { whenClosed } from '../../support/sockets.ts'

const METRICS = 'GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n'
const LIVEZ = 'GET /livez HTTP/1.1\r\nHost: x\r\n\r\n'
const MIB = 2 ** 20

/** A server with a large metrics page that counts how often the page is requested. */
class LargeResponseFixture extends HttpFixture {
  scrapes: number
  #listening: Promise<unknown> | undefined

  constructor(limits: Partial<HttpAdmissionLimits> = {}, http: Partial<HttpLimits> = {}, mib = 1) {
    const admission = admissionOf(limits)
    super({
      admission,
      limits: { ...DEFAULT_HTTP_LIMITS, ...http },
      metrics: async () => {
        this.scrapes++
        return { contentType: 'text/plain', body: 'x'.repeat(mib * MIB) }
      },
    })
    this.scrapes = 0
  }

  async connect(localAddress = '127.0.0.1'): Promise<Socket> {
    await (this.#listening ??= this.server.listen({ host: '127.0.0.1', port: 0 }))
    const address = this.server.server.address()
    const port = typeof address === 'object' && address !== null ? address.port : 0
    const socket = connect({ host: '127.0.0.1', port, localAddress })
    socket.on('error', () => {})
    await once(socket, 'connect')
    return socket
  }

  refused(cause: string): number | undefined {
    return new Map(this.admission.stats().refused).get(cause)
  }
}

/**
 * Serves another client `times` times, which gives the first connection time to make all possible
 * progress.
 */
async function serveOthers(fixture: LargeResponseFixture, times: number): Promise<void> {
  const socket = await fixture.connect()
  for (let i = 0; i < times; i++) {
    socket.write(LIVEZ)
    await once(socket, 'data')
  }
  socket.destroy()
}

/** Maximum number of pipelined requests on one connection. */
const WAITING = DEFAULT_ADMISSION_LIMITS.pipelinedMax

test('a pipelined request is not processed until the previous response is read', async () => {
  await using fixture = new LargeResponseFixture({ pipelinedMax: 4 }, {}, 16)
  const socket = await fixture.connect()
  socket.pause()
  socket.write(METRICS.repeat(3) + LIVEZ)
  await serveOthers(fixture, 200)
  // The kernel buffers hold a few megabytes.
  expect(fixture.scrapes).toBe(1)
  expect(fixture.admission.stats().responseBytes).toBe(16 * MIB)
  let text = ''
  let bytes = 0
  socket.on('data', (chunk: Buffer) => {
    bytes += chunk.length
    text = (text + chunk.toString('latin1')).slice(-1_000)
  })
  socket.resume()
  await expect.poll(() => text).toMatch(/200 OK[^]*keep-alive[^]*\r\n\r\nok$/)
  expect([fixture.scrapes, Math.floor(bytes / MIB)]).toEqual([3, 48])
  expect(fixture.refused('pipelined')).toBe(0)
  socket.destroy()
})

test('while requests wait, nothing more is read from their connection', async () => {
  await using fixture = new LargeResponseFixture()
  const accepted = once(fixture.server.server, 'connection')
  const socket = await fixture.connect()
  const [served] = (await accepted) as [Socket]
  socket.pause()
  // Each flushed response lets Node resume reading.
  for (let i = 0; i < 100; i++) socket.write(METRICS.repeat(2_000))
  await serveOthers(fixture, 200)
  expect(served.bytesRead).toBeLessThan(4 * 65_536)
  socket.destroy()
})

test('a connection closes at the pipelining limit, and later requests are not parsed', async () => {
  await using fixture = new LargeResponseFixture()
  const socket = await fixture.connect()
  let requests = 0
  fixture.server.server.prependListener('request', () => requests++)
  const form = 'serviceName=x&ip=1.1.1.1&port=80&metadata=a=' + 'b'.repeat(5_000)
  const head = `Host: x\r\nContent-Length: ${form.length}\r\n\r\n`
  const write = `POST /nacos/v1/ns/instance HTTP/1.1\r\n${head}${form}`
  socket.write(LIVEZ.repeat(WAITING + 1) + METRICS.repeat(200) + write.repeat(3))
  let text = ''
  socket.on('data', (chunk) => (text += String(chunk)))
  await whenClosed(socket)
  expect(text.match(/200 OK/g)).toHaveLength(WAITING + 1)
  expect(text).toMatch(/keep-alive\r\n[^]*\r\nConnection: close\r\n\r\nok$/)
  expect([requests, fixture.scrapes, fixture.refused('pipelined')]).toEqual([WAITING + 1, 0, 1])
})

test('a partial request does not time out while earlier ones are pending', async () => {
  await using fixture = new LargeResponseFixture({}, { headersMs: millis(50) }, 32)
  // The timeout applies only while the request is queued, so that a slow host cannot trigger it.
  fixture.server.server.headersTimeout = 0
  const accepted = once(fixture.server.server, 'connection')
  const socket = await fixture.connect()
  const [served] = (await accepted) as [Socket]
  const late = once(fixture.server.server, 'clientError')
  socket.pause()
  socket.write(METRICS)
  await expect.poll(() => fixture.scrapes).toBe(1)
  socket.write(LIVEZ + LIVEZ.slice(0, 9))
  await expect.poll(() => fixture.admission.isPaused(served)).toBe(true)
  fixture.server.server.headersTimeout = 50
  await late
  fixture.server.server.headersTimeout = 0
  socket.write(LIVEZ.slice(9))
  let text = ''
  socket.on('data', (chunk: Buffer) => (text = (text + String(chunk)).slice(-1_000))).resume()
  await expect.poll(() => text).toMatch(/200 OK\r\n[^]*\r\n\r\nok$/)
  expect([fixture.scrapes, served.destroyed]).toEqual([1, false])
  socket.destroy()
})
