import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { callRoute } from '../../../src/app/remote/api-client.ts'

const FAILURES = {
  'a closed connection': (response) => response.destroy(),
  'the reason late': (response) => response.writeHead(503, { 'cairn-reason': 'late' }).end('no'),
} satisfies Record<string, (response: ServerResponse) => void>

test.for([
  ['a closed connection', 'service/definition', 2],
  ['a closed connection', 'service/canary', 1],
  ['the reason late', 'service/canary', 2],
] as const)('after %s, PUT %s is sent %i times in all', async ([failure, route, times]) => {
  let count = 0
  await using server = createServer((_, response) => {
    if (++count === 1) FAILURES[failure](response)
    else response.end('{}')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  await callRoute(`http://127.0.0.1:${port}`, `PUT /${route}`).catch(() => undefined)
  expect(count).toBe(times)
})
