import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import { expect, test } from 'vitest'
import { addExtraListener } from '../../../src/adapters/http/extra-listeners.ts'

const LOOPBACK = { host: '127.0.0.1', port: 0, ipv6Only: false, backlog: 10 }

test('a request on an extra address is answered before that listener closes', async () => {
  const received = Promise.withResolvers<ServerResponse>()
  const server = createServer((_request, response) => received.resolve(response))
  await once(server.listen(LOOPBACK), 'listening')
  const address = server.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  const listener = await addExtraListener(server, { ...LOOPBACK, host: '127.0.0.2', port })

  const answer = fetch(`http://127.0.0.2:${port}/`)
  const response = await received.promise
  let isClosed = false
  const closed = listener.close().then(() => (isClosed = true))
  await expect(fetch(`http://127.0.0.2:${port}/`)).rejects.toThrow()
  expect(isClosed).toBe(false)
  response.setHeader('connection', 'close').end('here')
  expect(await (await answer).text()).toBe('here')
  await closed
  server.close()
})

test('an address in use is reported', async () => {
  const server = createServer()
  await once(server.listen(LOOPBACK), 'listening')
  const address = server.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  await expect(addExtraListener(server, { ...LOOPBACK, port })).rejects.toThrow('EADDRINUSE')
  server.close()
})
