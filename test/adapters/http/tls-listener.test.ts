import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { TlsListener } from '../../../src/adapters/http/tls-listener.ts'
import { hasOpenssl, makeCertificate } from '../../support/certificate.ts'
import { whenClosed } from '../../support/sockets.ts'

const SETUP_MAX = 2

describe.skipIf(!hasOpenssl)('a port for HTTP and HTTPS', () => {
  let server: Server
  let port: number
  let listener: TlsListener
  beforeEach(async () => {
    const folder = mkdtempSync(join(tmpdir(), 'cairn-door-'))
    const files = makeCertificate(folder)
    const cert = readFileSync(files.cert, 'utf8')
    const key = readFileSync(files.key, 'utf8')
    rmSync(folder, { recursive: true })
    server = createServer((_request, response) => response.end('ok'))
    const identity = { cert, key, ticketKeys: new Uint8Array(48) }
    listener = new TlsListener(server, { identity, setupMax: SETUP_MAX, accept: () => 0 })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const address = server.address()
    port = typeof address === 'object' ? (address?.port ?? 0) : 0
  })
  afterEach(() => {
    server.closeAllConnections()
    server.close()
  })

  const open = async (): Promise<Socket> => {
    const socket = connect(port, '127.0.0.1')
    socket.on('error', () => undefined)
    await once(socket, 'connect')
    return socket.resume()
  }
  const get = async (): Promise<string> => (await fetch(`http://127.0.0.1:${port}/`)).text()

  test('frees the slots of clients that disconnect without sending anything', async () => {
    for (let i = 0; i <= SETUP_MAX; i++) {
      const probe = await open()
      await whenClosed(probe.end())
    }
    expect(await get()).toBe('ok')
  })

  test('closes the oldest stalled TLS handshake and serves other clients', async () => {
    const slow = await Promise.all(Array.from({ length: SETUP_MAX }, open))
    const ends = slow.map((socket) => whenClosed(socket))
    // The record header of a handshake that never arrives.
    for (const socket of slow) socket.write(Buffer.from([22, 3, 1, 2, 0]))
    expect(await get()).toBe('ok')
    await ends[0]
    expect(slow.map(({ closed }) => closed)).toEqual([true, false])
    for (const socket of slow) socket.destroy()
  })

  test('stops without waiting for clients that sent no request', async () => {
    const slow = await Promise.all(Array.from({ length: SETUP_MAX }, open))
    const ends = slow.map((socket) => whenClosed(socket))
    slow[0]?.write(Buffer.from([22, 3, 1, 2, 0]))
    expect(await get()).toBe('ok')
    listener[Symbol.dispose]()
    server.close()
    server.closeIdleConnections()
    await once(server, 'close')
    await Promise.all(ends)
  })
})
