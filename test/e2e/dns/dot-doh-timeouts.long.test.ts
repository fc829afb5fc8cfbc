import { connect as connectHttp2 } from 'node:http2'
import { connect as connectTcp } from 'node:net'
import { connect } from 'node:tls'
import { describe, expect, test } from 'vitest'
import { hasOpenssl, makeCertificate, tlsFlags } from '../../support/certificate.ts'
import { framed, portIn, question, send } from '../../support/dot-doh-client.ts'
import { eventually, makeDirectory, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { whenClosed } from '../../support/sockets.ts'

describe.skipIf(!hasOpenssl)(`a server with short timeouts (skipped without openssl)`, () => {
  const server = sharedServer(async () => {
    const folder = makeDirectory()
    const quick = ['--dns.tcp-idle=2s', '--dns.tcp-message-timeout=1s', '--dns.workers=1']
    const flags = [...tlsFlags(makeCertificate(folder)), ...quick, '--listen=127.0.0.1']
    return await TestServer.start({ flags }, folder)
  })

  test('aborts an unfinished body but keeps its connection', async () => {
    const doh = portIn(server().banner, 'https')
    const path = `/dns-query?dns=${question('nobody.nacos').toString('base64url')}`
    // On a busy machine the connection itself may hit the idle timeout.
    await eventually(async () => {
      const session = connectHttp2(`https://localhost:${doh}`, { rejectUnauthorized: false })
      session.on('error', () => undefined)
      const type = { 'content-type': 'application/dns-message' }
      const unfinished = session.request({ ':path': '/dns-query', ':method': 'POST', ...type })
      unfinished.on('error', () => undefined).write('x')
      while (!unfinished.closed) {
        expect((await send(session, { ':path': path }, Buffer.alloc(0))).status).toBe(200)
      }
      expect(session.closed).toBe(false)
      session.destroy()
    })
  })

  test('closes connections that are idle or leave a message unfinished', async () => {
    const [dot, doh] = ['tls', 'https'].map((what) => portIn(server().banner, what))
    const silent = connectTcp(dot ?? 0, '127.0.0.1')
    const how = { host: '127.0.0.1', rejectUnauthorized: false }
    const half = connect({ ...how, port: dot })
    half.write(framed(question('nobody.nacos')).subarray(0, 5))
    const idle = connect({ ...how, port: dot })
    const idleHttp = connect({ ...how, port: doh, ALPNProtocols: ['h2'] })
    const sockets = [silent, half, idle, idleHttp]
    for (const socket of sockets) socket.on('error', () => undefined).resume()
    await Promise.all(sockets.map((socket) => whenClosed(socket)))
  })
})
