import { once } from 'node:events'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { get, type IncomingMessage, type ServerResponse } from 'node:http'
import * as https from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { FastifyReply } from 'fastify'
import { expect, test, vi } from 'vitest'
import { resultReply, sendReply, sharedReply } from '../../../src/adapters/http/messages/send.ts'
import { SharedBody } from '../../../src/adapters/responses/shared-body.ts'
import { makeCertificate } from '../../support/certificate.ts'
import { admissionOf, HttpFixture } from './fixture.ts'

const CONTENT = `中${'x'.repeat(30_000)}`

/**
 * Requests the paths in order from a server with memory for three responses, over connections that
 * take no data until all responses are waiting. Returns the bodies, and the reported clients.
 */
async function readSlowly(paths: readonly string[]) {
  const onUnread = vi.fn()
  await using fixture = new HttpFixture({
    admission: admissionOf({ answersBytesMax: 100_000 }),
    onUnread,
  })
  for (const n of [1, 2, 3, 4]) {
    await fixture.text(
      'POST /nacos/v1/cs/configs',
      `dataId=c${n}&group=G&content=${encodeURI(CONTENT)}`,
    )
    await fixture.text(
      'POST /nacos/v1/ns/instance',
      `serviceName=a&ip=10.0.0.${n}&port=80&metadata=a=${'x'.repeat(7_000)}`,
    )
  }
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const blocked = new Set<Socket>()
  fixture.server.server.on('connection', (socket: Socket) => {
    socket.cork()
    socket.uncork = () => void blocked.add(socket)
  })
  const bodies: Promise<string>[] = []
  for (const path of paths) {
    const response = once(get(`${url}/nacos/${path}`, { agent: false }), 'response')
    bodies.push(response.then(([body]) => text(body as IncomingMessage)).catch(() => 'aborted'))
    await expect.poll(() => blocked.size, { interval: 1 }).toBe(bodies.length)
  }
  for (const socket of blocked) {
    Reflect.deleteProperty(socket, 'uncork')
    while (socket.writableCorked > 0) socket.uncork()
  }
  return { bodies: await Promise.all(bodies), reported: onUnread.mock.calls }
}

test.each([
  ['v1/cs/configs?dataId=c1&group=G', CONTENT],
  ['v2/cs/config?dataId=c1&group=G', `"data":"${CONTENT}"}`],
  ['v3/client/cs/config?dataId=c1&groupName=G', `"content":"${CONTENT}"`],
  ['v1/ns/instance/list?serviceName=a', '10.0.0.4'],
  ['v3/client/ns/instance/list?serviceName=a', '10.0.0.4'],
])('unread responses of %s share their memory', async (path, part) => {
  const { bodies, reported } = await readSlowly(Array.from({ length: 6 }, () => path))
  expect([bodies.every((body) => body.includes(part)), reported]).toEqual([true, []])
})

test('if different responses fill the memory, the oldest is aborted and reported', async () => {
  const { bodies, reported } = await readSlowly(
    [1, 2, 3, 4].map((n) => `v1/cs/configs?dataId=c${n}&group=G`),
  )
  expect(bodies.map((body) => body === CONTENT)).toEqual([false, true, true, true])
  expect(reported).toEqual([['127.0.0.1', 'memory']])
})

test.each(['GET', 'HEAD'])(
  'over TLS, a response to %s holds one record at most',
  async (method) => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-'))
    const { cert, key } = makeCertificate(folder.path)
    await using server = https.createServer({ cert: readFileSync(cert), key: readFileSync(key) })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const { port } = server.address() as AddressInfo
    const request = https.get({
      host: '127.0.0.1',
      port,
      method,
      agent: false,
      rejectUnauthorized: false,
    })
    const [, response] = (await once(server, 'request')) as [unknown, ServerResponse]
    const body = new SharedBody('"é', Buffer.from('中'.repeat(100_000)), '"')
    sendReply({ raw: response } as FastifyReply, sharedReply(resultReply, body))
    expect(response.writableLength).toBeLessThan(17_000)
    const [incoming] = (await once(request, 'response')) as [IncomingMessage]
    const expected = method === 'GET' ? resultReply(body.toString()).body : ''
    expect((await text(incoming)) === expected).toBe(true)
  },
)
