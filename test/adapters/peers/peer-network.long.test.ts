import { once } from 'node:events'
import { connect as connectTcp, createServer as createTcpServer, type Socket } from 'node:net'
import { connect, createServer, type ConnectionOptions, type TLSSocket } from 'node:tls'
import { describe, expect, test } from 'vitest'
import { encodePeerFrame, PeerFrameReader, PEER_FRAME } from '../../../src/adapters/peers/frames.ts'
import { PEER_PROTOCOL } from '../../../src/adapters/peers/identity.ts'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import { hasOpenssl } from '../../support/certificate.ts'
import { makeClusterCertificates, readFiles } from '../../support/cluster-certificates.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { RealPeers, until } from './real-peers.ts'

const C = parseMemberName('c')

describe.skipIf(!hasOpenssl)('peer connections (skipped without openssl):', () => {
  test('a killed peer is disconnected at once and reconnects after a restart', async () => {
    await using all = await RealPeers.start(['a', 'b'])
    const [a, b] = all.members
    b?.[Symbol.dispose]()
    await until(() => all.log.some(({ event }) => event === 'peer_lost'))
    expect(a?.send(parseMemberName('b'), Uint8Array.of(1))).toBe(false)
    all.members[1] = await all.startMember('b')
    await all.connected()
  })

  test('a stopping peer delivers all its pending messages', async () => {
    await using all = await RealPeers.start(['a', 'b'])
    const [a, b] = all.members
    let received = 0
    b?.listen(() => received++)
    for (let i = 0; i < 20; i++) a?.send(parseMemberName('b'), new Uint8Array(100))
    await a?.flush()
    a?.[Symbol.dispose]()
    await until(() => b?.isConnected(parseMemberName('a')) === false)
    expect(received).toBe(20)
  })

  test('two peers that connect to each other simultaneously keep one connection', async () => {
    await using all = await RealPeers.start(['a', 'b'])
    const [a, b] = all.members
    for (let round = 1; round <= 5; round++) {
      for (const peer of [a, b]) {
        const { ca, cert, key } = all.identityOf(peer?.self ?? '')
        // The same CA with different PEM text makes both peers reconnect simultaneously.
        peer?.reload(all.addresses(), { ca: ca + '\n'.repeat(round), cert, key })
      }
      await until(() => [a, b].every((peer) => peer?.read().peers[0]?.connections === 1))
    }
    const received: number[] = []
    b?.listen((_from, message) => received.push(message[0] ?? 0))
    await until(() => {
      a?.send(parseMemberName('b'), Uint8Array.of(7))
      return received.length > 0
    })
  })

  test('a peer sends its info on connect and again when it changes', async () => {
    await using all = await RealPeers.start(['a', 'b'])
    const [a, b] = all.members
    const ofA = parseMemberName('a')
    const card = { version: '0.2.0', http: 8848 }
    expect(b?.infoOf(ofA)).toEqual({ version: '0.1.0', http: 0 })
    a?.announce(card)
    await until(() => b?.infoOf(ofA)?.http === 8848)
    expect(b?.infoOf(ofA)).toEqual(card)
  })

  test('a peer times out after about 5 s of inactivity unless it sends pings', async () => {
    await using all = await RealPeers.start(['a'], ['c'])
    const raw = await connectAs(all, 'c')
    await until(() => isConnected(all))
    for (let second = 0; second < 10; second++) {
      const before = all.members[0]?.read().peers[0]
      raw.write(encodePeerFrame(PEER_FRAME.ping, 0))
      all.tick()
      await once(raw, 'data')
      expect(before?.connections).toBe(1)
    }
    for (let second = 0; second < 6; second++) all.tick()
    expect(isConnected(all)).toBe(false)
    expect(all.log).toContainEqual({ event: 'peer_lost', member: 'c', cause: 'silent' })
  })

  test('a silent peer is hung only while its host accepts connections', async () => {
    await using all = await RealPeers.start(['a'], ['c'])
    const isHung = (): boolean => all.members[0]?.hasHungPeer() === true
    const accepted: Socket[] = []
    const host = createTcpServer((socket) => accepted.push(socket.on('error', () => undefined)))
    expect(isHung()).toBe(false)
    await once(host.listen(all.ports[1], '127.0.0.1'), 'listening')
    await until(isHung)
    await connectAs(all, 'c')
    await until(() => isConnected(all))
    expect(isHung()).toBe(false)
    for (let second = 0; second < 6; second++) all.tick()
    await until(isHung)
    host.close()
    for (const socket of accepted) socket.destroy()
    await until(() => !isHung())
  })

  test('a protocol version mismatch is logged', async () => {
    await using all = await RealPeers.start(['a'], ['c'])
    const later = createServer({ ...all.identityOf('c'), ALPNProtocols: ['cairn-peers/99'] })
    await once(later.listen(all.ports[1], '127.0.0.1'), 'listening')
    const message = 'the member runs a Cairn version with an incompatible peer protocol'
    await until(() => all.log.some((entry) => entry['message'] === message))
    await new Promise((resolve) => later.close(resolve))
  })

  test('a small message overtakes large ones, which are queued locally', async () => {
    await using all = await RealPeers.start(['a'], ['c'])
    const [a] = all.members
    const raw = await connectAs(all, 'c')
    await until(() => isConnected(all))
    raw.pause()
    const long = Buffer.alloc(1_048_576)
    for (let i = 0; i < 16; i++) expect(a?.send(C, long)).toBe(true)
    expect(a?.send(C, long)).toBe(false)
    expect(a?.read().peers[0]?.counts.dropped).toEqual({ absent: 0, full: 1 })
    expect(a?.send(C, Uint8Array.of(42))).toBe(true)
    const lengths: number[] = []
    const frames: number[] = []
    const reader = new PeerFrameReader({
      onMessage: ({ length }) => lengths.push(length),
      onBulkBytes: (bytes) => lengths.length === 0 && frames.push(bytes),
      onAck: () => {},
      onInfo: () => {},
    })
    raw.on('data', (chunk: Buffer) => reader.push(chunk))
    raw.resume()
    await until(() => lengths.length > 0)
    expect(lengths[0]).toBe(1)
    expect(frames.reduce((sum, bytes) => sum + bytes, 0)).toBeLessThanOrEqual(262_144)
  })
})

describe.skipIf(!hasOpenssl)('non-members are rejected without affecting members:', () => {
  test.each<[string, string, (all: RealPeers) => ConnectionOptions]>([
    ['no certificate', 'certificate', () => ({})],
    ['a certificate from another CA', 'certificate', () => ({ ...untrustedIdentity('b') })],
    ['a valid certificate for another name', 'name', (all) => ({ ...all.identityOf('stranger') })],
    [
      'another protocol',
      'certificate',
      (all) => ({ ...all.identityOf('c'), ALPNProtocols: ['x'] }),
    ],
    ['no protocol', 'name', (all) => ({ ...all.identityOf('c'), ALPNProtocols: [] })],
  ])('%s', async (_what, cause, options) => {
    await using all = await RealPeers.start(['a', 'b'], ['c'])
    const socket = dial(all, { ALPNProtocols: [PEER_PROTOCOL], ...options(all) })
    await closed(socket)
    expect(all.members[0]?.read().refused).toMatchObject({ [cause]: 1 })
    await expectDelivery(all)
  })

  test("the local member's name, whose holder learns only which process runs here", async () => {
    await using all = await RealPeers.start(['a', 'b'])
    await closed(dial(all, { ALPNProtocols: [PEER_PROTOCOL], ...all.identityOf('a') }))
    await expectDelivery(all)
  })

  test.each<[string, Uint8Array]>([
    ['bytes that are not frames', Buffer.from('GET / HTTP/1.1\r\nHost: a\r\n\r\n')],
    ['frame too large', Uint8Array.of(PEER_FRAME.part, 0, 255, 255)],
    ['an unknown priority', encodePeerFrame(PEER_FRAME.end, 3, Uint8Array.of(1))],
    ['undersized fragments', encodePeerFrame(PEER_FRAME.part, 2, Uint8Array.of(1))],
    ['an unterminated message', endless()],
  ])('a member that sends %s loses this connection alone', async (_what, bytes) => {
    await using all = await RealPeers.start(['a', 'b'], ['c'])
    const raw = await connectAs(all, 'c')
    raw.write(bytes)
    await closed(raw)
    expect(all.log).toContainEqual({ event: 'peer_lost', member: 'c', cause: 'broken' })
    await expectDelivery(all)
  })

  test('a handshake that times out is no fault of a certificate', async () => {
    await using all = await RealPeers.start(['a'], ['b'])
    const socket = connectTcp({ port: all.ports[0] ?? 0, host: '127.0.0.1' })
    await new Promise((resolve) => socket.on('error', resolve).on('close', resolve).resume())
    expect(all.members[0]?.read().refused).toMatchObject({ timeout: 1, certificate: 0 })
  })

  test('a connection flood causes few handshakes and does not lock out a member', async () => {
    await using all = await RealPeers.start(['a'], ['b'])
    const [port = 0] = all.ports
    const flood: Socket[] = []
    for (let i = 0; i < 300; i++) {
      const socket = connectTcp({ port, host: '127.0.0.1', localAddress: '127.0.0.2' })
      socket.on('error', () => {})
      flood.push(socket)
    }
    await until(() => (all.members[0]?.read().refused.crowd ?? 0) >= 280)
    all.members.push(await all.startMember('b'))
    await all.connected()
    for (const socket of flood) socket.destroy()
  })
})

describe.skipIf(!hasOpenssl)('a process at the address of a member', () => {
  test('is limited to 100 handshakes per second', async () => {
    await using all = await RealPeers.start(['a', 'b'])
    for (let i = 0; i < 150; i++) await closed(dial(all, { ALPNProtocols: [PEER_PROTOCOL] }))
    const { certificate, crowd } = all.members[0]?.read().refused ?? {}
    expect(certificate).toBeLessThanOrEqual(100)
    expect(crowd).toBeGreaterThanOrEqual(50)
    await expectDelivery(all)
  })
})

describe.skipIf(!hasOpenssl)('settings changes:', () => {
  test('a removed member is disconnected and an added member is connected', async () => {
    await using all = await RealPeers.start(['a', 'b'], ['c'])
    const [a] = all.members
    const without = all.addresses().filter(({ name }) => name !== 'b')
    a?.reload(without, all.identityOf('a'))
    expect(a?.others).toEqual(['c'])
    all.members[1] = await all.startMember('c')
    await until(() => isConnected(all))
  })

  test('a new CA also applies to connected peers', async () => {
    await using all = await RealPeers.start(['a', 'b'])
    const [a, b] = all.members
    const renewed = makeClusterCertificates(newTempDir(), ['a', 'b'])
    const identityOf = (name: 'a' | 'b') =>
      readFiles(renewed.get(name) ?? { ca: '', cert: '', key: '' })
    a?.reload(all.addresses(), identityOf('a'))
    await until(() => b?.read().peers[0]?.connections === 0)
    b?.reload(all.addresses(), identityOf('b'))
    await all.connected()
  })
})

function isConnected(all: RealPeers): boolean {
  return all.members[0]?.read().peers.every(({ connections }) => connections > 0) ?? false
}

function untrustedIdentity(name: string): ConnectionOptions {
  const { cert, key } = readFiles(
    makeClusterCertificates(newTempDir(), [name]).get(name) ?? { ca: '', cert: '', key: '' },
  )
  return { cert, key }
}

/** Connects to the first member without verifying its certificate. */
function dial(all: RealPeers, options: ConnectionOptions): TLSSocket {
  const [port = 0] = all.ports
  const socket = connect({ port, host: '127.0.0.1', ...options, rejectUnauthorized: false })
  socket.on('error', () => {})
  return socket
}

/** Connects as the named member and returns the socket, so the test can send raw frames. */
async function connectAs(all: RealPeers, name: string): Promise<TLSSocket> {
  const socket = dial(all, { ...all.identityOf(name), ALPNProtocols: [PEER_PROTOCOL] })
  // The first frame shows that the connection was accepted.
  await once(socket, 'data')
  socket.write(encodePeerFrame(PEER_FRAME.ping, 0))
  return socket
}

async function closed(socket: Socket): Promise<void> {
  socket.resume()
  if (!socket.closed) await new Promise((resolve) => socket.once('close', resolve))
}

async function expectDelivery({ members: [a, b] }: RealPeers): Promise<void> {
  const received = new Promise((resolve) => b?.listen((_from, message) => resolve(message[0])))
  expect(a?.send(parseMemberName('b'), Uint8Array.of(7))).toBe(true)
  expect(await received).toBe(7)
}

function endless(): Uint8Array {
  const part = encodePeerFrame(PEER_FRAME.part, 0, Buffer.alloc(16_384))
  return Buffer.concat([part, part])
}
