import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { runCairn } from '../../support/server.ts'

async function runAgainst(listener: RequestListener, ...words: readonly string[]) {
  await using server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  return await runCairn([...words, `--server=http://127.0.0.1:${port}`])
}

test('an import that would conflict with itself is not repeated', async () => {
  let uploads = 0
  const refuse: RequestListener = ({ method }, response) => {
    if (method === 'POST') {
      uploads++
      response.writeHead(503, { 'cairn-reason': 'late' })
    }
    response.end('{}')
  }
  // With this flag, the command uploads a file without opening it.
  const words = ['config', 'import', import.meta.filename, '--skip-invalid']
  const { stderr } = await runAgainst(refuse, ...words)
  expect([uploads, stderr]).toEqual([1, expect.stringContaining('may have imported some')])
})

test('cairn why says that an overloaded server may keep dead instances', async () => {
  const empty = { name: 'web.nacos.', type: 'A', rcode: 'NOERROR', answer: [], instances: [] }
  const subject = { place: { kind: 'service' }, service: { name: 'web' } }
  const body = JSON.stringify({ ...empty, ...subject, isOverloaded: true })
  const { stdout } = await runAgainst((_, response) => response.end(body), 'why', 'web')
  expect(stdout).toContain('overloaded, so dead instances may stay')
})
