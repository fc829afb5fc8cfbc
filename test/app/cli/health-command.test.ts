import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { awaitHealth, runHealth } from '../../../src/app/cli/health.ts'
import type { Settings } from '../../../src/app/settings/settings.ts'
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

test.each([
  ['has long been ready', 60_000, 0],
  ['keeps restarting', 900, 1],
])(
  'with --wait, a server that %s gives the exit code $2',
  async (_, readyMs, code) => {
    await using server = createServer((_request, response) => {
      response.writeHead(200, { 'cairn-ready-ms': readyMs }).end('ok')
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const context = { url, write() {}, writeStderr() {} }
    const settings = { server: { listen: ['127.0.0.1'] }, http: { port: 1 } } as unknown as Settings
    expect(await awaitHealth(0, settings, context)).toBe(code)
  },
  30_000,
)
