import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'
import { createHttp2Transport } from '../../../src/adapters/http2/choose-engine.ts'
import type { StreamHandler, Http2Stream } from '../../../src/adapters/http2/transport.ts'
import { hasOpenssl, makeCertificate } from '../../support/certificate.ts'
import { MemoryServer } from './memory-server.ts'

/** The h2spec conformance suite, which `.ci/run install` builds. */
const H2SPEC = fileURLToPath(new URL('../../../.cache/bin/h2spec', import.meta.url))
const ALL = ['--strict', '--timeout', '20', '--path', '/Request/request']

const none = (): void => undefined

/** Responds with a body to any call, because h2spec sends empty calls and expects data. */
function greet(stream: Http2Stream): StreamHandler {
  return { data: none, end: () => stream.respond(Buffer.from('hello')), close: none }
}

test.skipIf(!existsSync(H2SPEC) || !hasOpenssl).each([
  ['plain', []],
  ['TLS', ['--tls', '--insecure']],
])('h2spec passes: %s', async (_, flags) => {
  const folder = mkdtempSync(join(tmpdir(), 'cairn-h2spec-'))
  const { cert, key } = makeCertificate(folder)
  const http2 = createHttp2Transport('lean', {
    ...new MemoryServer().options,
    onConnection: () => ({ onStream: greet, onCancel: none, end: none }),
  })
  http2.setCertificate({ cert: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8') })
  rmSync(folder, { recursive: true })
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on('error', () => socket.destroy())
    http2.accept(socket)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const h2spec = spawn(H2SPEC, [...ALL, ...flags, '--port', String(port)])
  let output = ''
  h2spec.stdout.on('data', (chunk: Buffer) => (output += chunk.toString()))
  await once(h2spec, 'close')
  server.close()
  expect(output).toMatch(/(\d+) tests, \1 passed, 0 skipped, 0 failed/)
})
