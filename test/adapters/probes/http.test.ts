import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { probeHttp } from '../../../src/adapters/probes/http.ts'
import type { ProbeResult } from '../../../src/core/health/check.ts'
import type { Checker } from '../../../src/core/registry/checkers/checker.ts'
import { loopbackEndpoint } from './fixture.ts'

type Handler = (request: IncomingMessage, response: ServerResponse) => void

const CHECKER: Checker<'HTTP'> = {
  type: 'HTTP',
  path: '/up',
  headers: [['X-Key', 'a']],
  expected: 200,
}
const CARELESS = `A b : c;\r\n d\r\n${'Content-Length: 2\r\n'.repeat(2_000)}`

/** Runs a health check against a server with the given handler and returns the result. */
async function runCheck(
  handler: Handler,
  checker: Checker<'HTTP'> = CHECKER,
): Promise<ProbeResult> {
  const server = createServer(handler)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  try {
    return await new Promise((resolve) => void probeHttp(loopbackEndpoint(port), checker, resolve))
  } finally {
    server.closeAllConnections()
    server.close()
  }
}

test.each<[string, Handler, string]>([
  ['200', (_, response) => response.end('ok'), ''],
  ['503', (_, response) => response.writeHead(503).end(), 'status_503'],
  [
    'a redirect, which is not followed',
    (_, response) => response.writeHead(302, { location: '/up' }).end(),
    'status_302',
  ],
  ['no more than a closed connection', ({ socket }) => socket.destroy(), 'reset'],
  ['200 and a body without end', (_, response) => response.write('x'.repeat(100_000)), ''],
  ['200 after early hints', (_, response) => hint(response, 3), ''],
  ['hundreds of early hints', (_, response) => hint(response, 300), 'no_http'],
  ['headers without end', (_, response) => endless(response), 'too_long'],
  ['line feeds alone', ({ socket }) => socket.write('HTTP/1.1 200 OK\nA: b\n\n'), ''],
  ['careless headers', ({ socket }) => socket.write(`HTTP/1.0 200\r\n${CARELESS}\r\n`), ''],
  ['no blank line before it closes', ({ socket }) => socket.end('HTTP/1.1 200 OK\n'), ''],
  ['half a status', ({ socket }) => socket.end('HTTP/1.1 20'), 'reset'],
  ['a status of four digits', ({ socket }) => socket.write('HTTP/1.1 2000\n\n'), 'no_http'],
  ['in another protocol', ({ socket }) => socket.write('hello\r\n'), 'no_http'],
])('an instance that responds with %s', async (_, handler, error) => {
  const outcome = error === '' ? 'passed' : 'failed'
  expect(await runCheck(handler)).toEqual({ outcome, error })
})

function hint({ socket }: ServerResponse, times: number): void {
  const hints = 'HTTP/1.1 103 Early Hints\r\n\r\n'.repeat(times)
  socket?.end(`${hints}HTTP/1.1 200 OK\r\n\r\n`)
}

function endless({ socket }: ServerResponse): void {
  socket?.write('HTTP/1.1 200 OK\r\n')
  for (let i = 0; i < 4_000; i++) socket?.write(`X-${i}: ${'x'.repeat(100)}\r\n`)
}

test('uses the path, headers and expected status of the checker', async () => {
  const seen: string[] = []
  const handler: Handler = ({ method, url, headers }, response) => {
    seen.push(
      `${method} ${url} ${String(headers['x-key'])} ${headers.connection} ${headers.accept}`,
    )
    response.writeHead(204).end()
  }
  expect(await runCheck(handler, { ...CHECKER, expected: 204 })).toEqual({
    outcome: 'passed',
    error: '',
  })
  expect(await runCheck(handler)).toEqual({ outcome: 'failed', error: 'status_204' })
  expect(seen[0]).toBe('GET /up a close */*')
})

test.each(['Trailer', 'Transfer-Encoding', 'Content-Length', 'Upgrade', 'Expect', '__proto__'])(
  'a checker with the header %s does not crash',
  async (name) => {
    const { outcome } = await runCheck((_, response) => response.end(), {
      ...CHECKER,
      headers: [[name, 'x']],
    })
    expect(outcome).toBeOneOf(['passed', 'failed', 'untried'])
  },
)

test('an instance that accepts the request but never responds fails with no_answer', async () => {
  const server = createServer(() => {})
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const results: ProbeResult[] = []
  const attempt = probeHttp(loopbackEndpoint(port), CHECKER, (finding) => results.push(finding))
  await once(server, 'request')
  expect(attempt.abort()).toEqual({ outcome: 'failed', error: 'no_answer' })
  server.closeAllConnections()
  await once(server.close(), 'close')
  expect(results).toEqual([])
})

test('accepts a list of statuses and status classes', async () => {
  const checker = { ...CHECKER, statuses: ['2xx', '429'] }
  const errorFor = async (status: number): Promise<string> =>
    (await runCheck((_, response) => response.writeHead(status).end(), checker)).error
  expect(await Promise.all([204, 429, 404].map(errorFor))).toEqual(['', '', 'status_404'])
})

test('a server can finish a streamed body after the check has its result', async () => {
  const started = Promise.withResolvers<ServerResponse>()
  await using server = createServer((_, response) => {
    response.write('first')
    started.resolve(response)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const endpoint = loopbackEndpoint((server.address() as AddressInfo).port)
  const result = await new Promise((resolve) => void probeHttp(endpoint, CHECKER, resolve))
  expect(result).toMatchObject({ outcome: 'passed' })
  const response = await started.promise
  // A write to a closed connection succeeds once, and causes the reset that fails the next one.
  for (let i = 0; i < 20; i++)
    await new Promise((resolve) => response.write('more', () => setImmediate(resolve)))
  expect(response.destroyed).toBe(false)
  response.end()
})
