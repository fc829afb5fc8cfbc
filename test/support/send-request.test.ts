import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { stalledRequestError } from '../../src/engine/time/stall-detector.ts'
import { sendRequest } from './send-request.ts'

test('a request is repeated after a stall, but not after another error', async () => {
  const errors = [stalledRequestError().message, 'the disk is full']
  const bodies: string[] = []
  await using server = createServer((request, response) => {
    void text(request).then((body) => response.writeHead(503).end(errors[bodies.push(body) - 1]))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const body = new URLSearchParams({ content: 'a' })
  const response = await sendRequest(`http://127.0.0.1:${port}`, { method: 'POST', body })
  expect(await response.text()).toBe('the disk is full')
  expect(bodies).toEqual(['content=a', 'content=a'])
})
