import { once } from 'node:events'
import { createServer, get, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import type { FastifyReply } from 'fastify'
import { resultReply, sendReply, sharedReply } from '../../../src/adapters/http/messages/send.ts'
import { SLICE_LENGTH } from '../../../src/adapters/http/messages/shared-text.ts'

/** Sends the parts to a client that reads only after `onHeaders` has returned. */
async function transfer(
  parts: readonly string[],
  onHeaders: (response: ServerResponse) => void = () => undefined,
  method = 'GET',
): Promise<string> {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const request = get({ host: '127.0.0.1', port, method, agent: false })
  const [, response] = (await once(server, 'request')) as [unknown, ServerResponse]
  sendReply({ raw: response } as FastifyReply, sharedReply(resultReply, parts))
  const [incoming] = (await once(request, 'response')) as [IncomingMessage]
  onHeaders(response)
  return await text(incoming)
}

test.each(['"', '"é'])('a long list after %s arrives intact in its envelope', async (prefix) => {
  // With one of the prefixes, a slice would end inside a surrogate pair.
  const parts = [prefix, '😀'.repeat(2 * SLICE_LENGTH), '"']
  expect((await transfer(parts)) === resultReply(parts.join('')).body).toBe(true)
})

test('an unread list holds at most one slice, and is complete once the client reads', async () => {
  const list = 'x'.repeat(20_000_000)
  const body = await transfer([list], (response) => {
    expect(response.writableEnded).toBe(false)
    expect(response.writableLength).toBeLessThanOrEqual(SLICE_LENGTH)
  })
  expect(body.length).toBe(list.length + '{"code":0,"message":"success","data":}'.length)
})

test('a HEAD request for a long list completes without a body', async () => {
  expect(await transfer(['x'.repeat(3 * SLICE_LENGTH)], undefined, 'HEAD')).toBe('')
})
