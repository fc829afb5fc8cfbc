import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { NODE_UPSTREAM_IO, type UpstreamIo } from '../../../../src/adapters/dns/forward/exchange.ts'
import { areBlocksIntact, openLibc, SYS } from '../../../../src/adapters/libc/libc.ts'
import { Upstream } from '../../../../src/core/dns/forward/upstream.ts'
import { DnsFixture } from '../../../core/dns/answer/fixture.ts'
import { freePort } from '../../../support/free-port.ts'
import { HAS_IPV6 } from '../../../support/sockets.ts'
import { isBatchEngineAvailable } from '../udp-batch/availability.ts'
import { openBatchServer, type TestBatchOptions } from '../udp-batch/fixture.ts'
import { LibcProxy } from '../udp-batch/libc-proxy.ts'

async function openEngine(options: TestBatchOptions = {}) {
  const engine = openBatchServer(new DnsFixture(), options)
  await engine.front.listen('127.0.0.1', 0)
  onTestFinished(() => engine.front.close('127.0.0.1'))
  return engine
}

/** Starts a server that records the source port of each query, and responds on request. */
async function openPeer(address = '127.0.0.1') {
  const ports = new Map<string, number>()
  const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4', (query, { port }) =>
    ports.set(String(query), port),
  )
  await once(socket.bind(0, address), 'listening')
  onTestFinished(() => void socket.close())
  const portOf = async (query: string) => {
    while (!ports.has(query)) await once(socket, 'message')
    return ports.get(query) ?? 0
  }
  const send = (text: string, port: number) =>
    new Promise((done) => socket.send(text, port, address, done))
  return { address, port: socket.address().port, portOf, send }
}

function ask(io: UpstreamIo, to: { address: string; port: number }, text: string, then = () => {}) {
  const events: string[] = []
  const exchange = io.send(
    { exchange: 0, transport: 'udp', upstream: new Upstream(to, false), packet: Buffer.from(text) },
    {
      onPacket: (bytes) => {
        events.push(String(Buffer.from(bytes)))
        then()
      },
      onError: () => events.push('error'),
    },
  )
  onTestFinished(() => exchange.close())
  return { events, close: () => exchange.close() }
}

describe.each([
  ['dgram', '127.0.0.1'],
  ['dgram', '::1'],
  ['batch', '127.0.0.1'],
  ['batch', '::1'],
])('the %s engine at %s', (engine, address) => {
  const open = async () => (engine === 'batch' ? (await openEngine()).upstreams : NODE_UPSTREAM_IO)
  beforeEach(({ skip }) =>
    skip((address === '::1' && !HAS_IPV6) || (engine === 'batch' && !isBatchEngineAvailable)),
  )

  test('each query has its own port, and gets only the packets of its server', async () => {
    const io = await open()
    const peer = await openPeer(address)
    const stranger = await openPeer(address)
    const queries = [ask(io, peer, 'a'), ask(io, peer, 'b')]
    await stranger.send('forged', await peer.portOf('a'))
    for (const text of ['', 'A']) await peer.send(text, await peer.portOf('a'))
    await peer.send('B', await peer.portOf('b'))
    await expect.poll(() => queries.map(({ events }) => events)).toEqual([['', 'A'], ['B']])
  })

  test('an oversized response stays longer than the advertised size', async () => {
    const peer = await openPeer(address)
    const { events } = ask(await open(), peer, 'a')
    await peer.send('x'.repeat(9_000), await peer.portOf('a'))
    await expect.poll(() => events[0]?.length).toBeGreaterThan(1_232)
    expect(areBlocksIntact()).toBe(true)
  })

  test('a closed port is reported, but not synchronously', async () => {
    const { events } = ask(await open(), { address, port: await freePort() }, 'a')
    expect(events).toEqual([])
    await expect.poll(() => events).toEqual(['error'])
  })

  test('a closed query reports nothing, and closing it again spares its successor', async () => {
    const io = await open()
    const peer = await openPeer(address)
    const successors: string[][] = []
    const replaceBoth = () => {
      for (const query of queries) query.close()
      successors.push(ask(io, peer, 'c').events, ask(io, peer, 'd').events)
      for (const query of queries) query.close()
    }
    const queries = [ask(io, peer, 'a', replaceBoth), ask(io, peer, 'b', replaceBoth)]
    const ports = [await peer.portOf('a'), await peer.portOf('b')]
    await Promise.all(ports.map((port) => peer.send('old', port)))
    for (const text of ['c', 'd']) await peer.send(text, await peer.portOf(text))
    await expect.poll(() => successors).toEqual([['c'], ['d']])
    expect(queries.flatMap(({ events }) => events)).toEqual(['old'])
  })
})

describe.runIf(isBatchEngineAvailable)('the batch engine', () => {
  test.each(['pause', 'close'] as const)('still gets responses after %s', async (step) => {
    const { front, upstreams } = await openEngine()
    const peer = await openPeer()
    const earlier = ask(upstreams, peer, 'a')
    front[step]('127.0.0.1')
    const later = ask(upstreams, peer, 'b')
    for (const text of ['a', 'b']) await peer.send(text, await peer.portOf(text))
    await expect.poll(() => [earlier.events, later.events]).toEqual([['a'], ['b']])
  })

  test.each(['socket', 'connect', 'write', 'epoll_ctl'])(
    'reports a failed %s call, and closes its socket once',
    async (call) => {
      let closed = 0
      const proxy = new LibcProxy(openLibc(), ({ real }) => ({
        close: (fd) => {
          closed++
          return real.close(fd)
        },
      }))
      const { upstreams } = await openEngine({ libc: proxy.libc })
      const peer = await openPeer()
      closed = 0
      Object.assign(proxy.libc.functions, { [call]: () => proxy.fail(SYS.EPERM) })
      const kept = ask(upstreams, peer, 'a')
      const cancelled = ask(upstreams, peer, 'b')
      cancelled.close()
      await expect.poll(() => [kept.events, cancelled.events]).toEqual([['error'], []])
      expect(closed).toBe(call === 'socket' ? 0 : 2)
    },
  )
})
