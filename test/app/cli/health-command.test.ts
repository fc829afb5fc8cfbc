import { createServer } from 'node:http'
import { expect, test } from 'vitest'
import { runHealth } from '../../../src/app/cli/health.ts'
import { HttpFixture } from '../../adapters/http/fixture.ts'

async function health(url: string): Promise<string> {
  let output = ''
  const write = (text: string): string => (output += text)
  const note = (text: string): string => (output += `note: ${text}`)
  const code = await runHealth({ url, write, writeStderr: note })
  return `${output}exit ${code}`
}

test('a server that is ready is healthy', async () => {
  await using fixture = new HttpFixture()
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  expect(await health(url)).toBe('ok\nexit 0')
})

test('a server that is not ready or unreachable fails, and the reason is printed', async () => {
  const server = createServer((_request, response) => {
    response.writeHead(503).end('[-] draining\nnot ready')
  })
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  const address = server.address()
  const url = `http://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`
  expect(await health(url)).toBe('note: [-] draining\nnot ready\nexit 1')
  server.closeAllConnections()
  await new Promise((done) => server.close(done))
  expect(await health(url)).toBe(`note: cairn: cannot connect to ${url}\nexit 1`)
})
