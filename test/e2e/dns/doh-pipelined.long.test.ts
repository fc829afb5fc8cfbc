import { encode } from 'dns-packet'
import { connect } from 'node:tls'
import { expect, test } from 'vitest'
import { hasOpenssl, makeCertificate, tlsFlags } from '../../support/certificate.ts'
import { makeDirectory, TestServer } from '../../support/server.ts'
import { whenClosed } from '../../support/sockets.ts'

const QUESTION = encode({ type: 'query', questions: [{ name: 'a.nacos', type: 'A' }] })
const PATH = `/dns-query?dns=${QUESTION.toString('base64url')}`
const REQUEST = `GET ${PATH} HTTP/1.1\r\nHost: x\r\n\r\n`

/**
 * Pipelines requests in one write and returns how many are answered before the connection closes.
 */
async function countAnswers(port: number, count: number): Promise<number> {
  const options = { port, host: '127.0.0.1', rejectUnauthorized: false }
  const socket = connect({ ...options, ALPNProtocols: ['http/1.1'] })
  socket.on('error', () => undefined)
  const last = REQUEST.replace('\r\n\r\n', '\r\nConnection: close\r\n\r\n')
  socket.write(REQUEST.repeat(count - 1) + last)
  let text = ''
  socket.on('data', (chunk: Buffer) => (text += chunk.toString('latin1')))
  await whenClosed(socket)
  return text.match(/HTTP\/1\.1 200 OK/g)?.length ?? 0
}

test.skipIf(!hasOpenssl)(
  'DoH on HTTP/1.1 allows 100 pipelined requests, not 101 (skipped without openssl)',
  async () => {
    const folder = makeDirectory()
    const flags = [...tlsFlags(makeCertificate(folder)), '--listen=127.0.0.1', '--dns.workers=1']
    await using server = await TestServer.start({ flags }, folder)
    const port = Number(/dns +\S+:(\d+) https\b/.exec(server.banner)?.[1])
    expect(await countAnswers(port, 100)).toBe(100)
    expect(await countAnswers(port, 101)).toBeLessThan(100)
  },
)
