/** The batched engine with the real forwarder, on real sockets. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { DescriptorTable } from '../../../../src/adapters/dns/udp-batch/descriptor-table.ts'
import { listRenewingFamilies } from '../../../../src/adapters/dns/udp-batch/port-self-test.ts'
import { UpstreamSockets } from '../../../../src/adapters/dns/udp-batch/upstream-sockets.ts'
import { openLibc, SOCKADDR, SYS, type Libc } from '../../../../src/adapters/libc/libc.ts'
import { buildRouting, forwardData } from '../../../../src/app/server/dns/forward-settings.ts'
import { resolveSettings } from '../../../../src/app/settings/read.ts'
import { Resolution } from '../../../../src/core/dns/forward/resolution.ts'
import { Upstream } from '../../../../src/core/dns/forward/upstream.ts'
import { parseName } from '../../../../src/core/dns/name.ts'
import { at, DnsFixture, query, type TestQueryOptions } from '../../../core/dns/answer/fixture.ts'
import { readMessage, type ReadMessage } from '../../../core/dns/answer/message-reader.ts'
import { answerTo, type AnswerParts } from '../../../core/dns/forward/upstream-message.ts'
import { ref } from '../../../core/registry/build.ts'
import {
  FakeUpstream,
  respondWith,
  WELL_BEHAVED,
  type ReceivedQuery,
} from '../forward/fake-upstream.ts'
import { isBatchEngineAvailable } from './availability.ts'
import { openBatchServer } from './fixture.ts'
import { LibcProxy } from './libc-proxy.ts'

const GENUINE = '192.0.2.7'
const NAME = 'abcdefghijklmnopqrstuvwxyz.example.'
const FORGED: AnswerParts = { answers: [`${NAME} 300 A 6.6.6.6`] }
const COOKIE: TestQueryOptions = { edns: 1_232, options: [0, 10, 0, 8, 1, 2, 3, 4, 5, 6, 7, 8] }
const DEFAULTS = resolveSettings({ file: undefined, env: {}, flags: [] }, { name: 'a', cores: 1 })

async function openSite(libc: Libc = openLibc()) {
  const upstream = await FakeUpstream.start()
  const dns = { ...DEFAULTS.settings.dns, forward: [upstream.address], forwardMixedCase: true }
  const routing = buildRouting(dns, undefined)
  const forward = { ...forwardData({ ...DEFAULTS.settings, dns }), routing, cacheBytes: 1 << 20 }
  const fixture = new DnsFixture({ bytes: 1 << 20 })
  fixture.put(ref('orders'), [at('192.0.2.80')])
  const engine = openBatchServer(fixture, { forward, libc })
  const port = await engine.front.listen('127.0.0.1', 0)
  const waiting = new Map<number, (message: ReadMessage) => void>()
  const client = createSocket('udp4', (bytes) =>
    waiting.get(bytes.readUInt16BE())?.(readMessage(bytes)),
  )
  // A pause of the host must not cause a retry.
  const patience = vi.spyOn(Upstream.prototype, 'timeoutMs').mockReturnValue(4_000)
  const resolutions = vi.spyOn(Resolution.prototype, 'start')
  onTestFinished(async () => {
    for (const spy of [patience, resolutions]) spy.mockRestore()
    client.close()
    engine.forwarder?.close()
    engine.front.close('127.0.0.1')
    await upstream[Symbol.asyncDispose]()
  })
  const ask = (name: string, how: TestQueryOptions = {}): Promise<ReadMessage> =>
    new Promise((resolve) => {
      const id = waiting.size + 1
      waiting.set(id, resolve)
      client.send(query(name, 'A', { ...how, id }), port, '127.0.0.1')
    })
  const lookUp = async (name: string): Promise<string> =>
    (await ask(name)).answers.map(({ data }) => data).join(' ')
  return { upstream, engine, port, ask, lookUp, resolutions }
}

/** Returns a stand-in for a kernel that reports the ports from `choose`, and 0 when disconnected. */
function withPorts(choose: (round: number) => number, disconnected = 0): LibcProxy {
  let calls = 0
  return new LibcProxy(openLibc(), (proxy) => ({
    getsockname: (fd, address, length) => {
      const result = proxy.real.getsockname(fd, address, length)
      // Only the self-test's blocks hold nothing but an address.
      if (proxy.at(address).byteLength !== SOCKADDR.V6_SIZE) return result
      const port = calls % 2 === 0 ? choose(calls / 2) : disconnected
      calls++
      proxy.at(address).setUint16(SOCKADDR.PORT, port)
      return result
    },
  }))
}

function scatter(round: number): number {
  return 30_000 + round ** 2
}

describe.runIf(isBatchEngineAvailable)('a first attempt', () => {
  test.each([
    ['without EDNS', {}],
    ['with a cookie', COOKIE],
    ['with an unknown option', { edns: 1_232, options: [255, 0, 0, 0] }],
  ])('answers a burst of queries %s, and merges equal ones', async (_, how) => {
    const { upstream, engine, ask, resolutions } = await openSite()
    const names = Array.from({ length: 100 }, (_, i) => `n${i % 20}.example.`)
    const responses = await Promise.all(names.map((name) => ask(name, how)))
    expect(responses).toMatchObject(names.map((owner) => ({ answers: [{ owner, data: GENUINE }] })))
    expect(responses[0]?.opt?.options.has(10) === true).toBe(how === COOKIE)
    expect([upstream.heard.length, engine.count('forward_udp')]).toEqual([20, 20])
    expect(engine.count('cache_misses') + engine.count('cache_hits')).toBe(100)
    expect(resolutions).not.toHaveBeenCalled()
  })

  test.each<[string, (heard: ReceivedQuery) => Uint8Array]>([
    ['ID', ({ packet, id }) => answerTo(packet, { ...FORGED, id: id ^ 1 })],
    ['name', ({ packet }) => answerTo(packet.with(13, 0x7a), FORGED)],
    ['type', ({ packet }) => answerTo(packet.with(packet.length - 14, 28), FORGED)],
    [
      'case',
      ({ packet }) => answerTo(packet, { ...FORGED, question: [...parseName(NAME), 0, 1, 0, 1] }),
    ],
    ['end', ({ packet }) => answerTo(packet, FORGED).subarray(0, -1)],
    ['TC bit', ({ packet }) => answerTo(packet, { ...FORGED, flags: 0x8380 })],
    ['size', ({ packet }) => answerTo(packet, { ...FORGED, tail: Array<number>(1_232).fill(0) })],
    ['OPT record', ({ packet }) => answerTo(packet, FORGED).with(7, 2).with(11, 0)],
  ])('caches no response with a wrong %s', async (_, forge) => {
    const { upstream, lookUp } = await openSite()
    upstream.behaviour = (heard, reply) => {
      if (upstream.heard.length === 1) reply(forge(heard))
      WELL_BEHAVED(heard, reply)
    }
    expect([await lookUp(NAME), await lookUp(NAME)]).toEqual([GENUINE, GENUINE])
  })

  test('gets no response from another source, also on a kept socket', async () => {
    const { upstream, lookUp } = await openSite()
    await using stranger = createSocket('udp4')
    await once(stranger.bind(0, '127.0.0.1'), 'listening')
    upstream.behaviour = (heard, reply) => {
      const forged = answerTo(heard.packet, { answers: [`${heard.name} 300 A 6.6.6.6`] })
      stranger.send(forged, heard.port, '127.0.0.1', () => WELL_BEHAVED(heard, reply))
    }
    for (let i = 0; i < 5; i++) expect(await lookUp(`n${i}.example.`)).toBe(GENUINE)
  })

  test('drops the records for a local name, and follows the alias itself', async () => {
    const { upstream, lookUp } = await openSite()
    const answers = [`${NAME} 300 CNAME orders.nacos.`, 'orders.nacos. 300 A 6.6.6.6']
    upstream.behaviour = respondWith({ answers })
    for (let i = 0; i < 2; i++) expect(await lookUp(NAME)).toBe('orders.nacos. 192.0.2.80')
  })

  test('keeps an uncacheable alias while its target is fetched', async () => {
    const { upstream, lookUp } = await openSite()
    upstream.behaviour = (heard, reply) => {
      if (heard.name.toLowerCase() !== NAME) WELL_BEHAVED(heard, reply)
      else reply(answerTo(heard.packet, { answers: [`${NAME} 0 CNAME cdn.example.`] }))
    }
    expect(await lookUp(NAME)).toBe(`cdn.example. ${GENUINE}`)
    expect(upstream.names).toEqual([NAME, 'cdn.example.'])
  })

  test('is retried after its timeout', async () => {
    const { upstream, lookUp } = await openSite()
    vi.spyOn(Upstream.prototype, 'timeoutMs').mockReturnValue(20)
    upstream.behaviour = (heard, reply) => {
      if (upstream.heard.length > 1) WELL_BEHAVED(heard, reply)
    }
    expect(await lookUp(NAME)).toBe(GENUINE)
  })

  test('never reads a datagram that was sent to an earlier query on its socket', async () => {
    const { upstream, engine, lookUp, resolutions } = await openSite()
    upstream.behaviour = (heard, reply) => {
      for (let i = 0; i < 3; i++) WELL_BEHAVED(heard, reply)
    }
    for (let i = 0; i < 10; i++) expect(await lookUp(`n${i}.example.`)).toBe(GENUINE)
    expect(resolutions).not.toHaveBeenCalled()
    expect(engine.count('forward_discarded')).toBe(0)
  })

  test('answers each of its queries from the address that was asked', async () => {
    const { upstream, engine, port } = await openSite()
    const addresses = ['127.0.0.1', '127.0.0.2']
    await engine.front.listen('127.0.0.2', port)
    onTestFinished(() => engine.front.close('127.0.0.2'))
    const held = Promise.withResolvers<void>()
    upstream.behaviour = (heard, reply) => void held.promise.then(() => WELL_BEHAVED(heard, reply))
    const sources: string[] = []
    await using client = createSocket('udp4', (bytes, { address }) => {
      sources[bytes.readUInt16BE()] = address
    })
    for (const [id, address] of addresses.entries())
      client.send(query(NAME, 'A', { id }), port, address)
    await expect.poll(() => engine.count('cache_misses')).toBe(2)
    held.resolve()
    await expect.poll(() => sources).toEqual(addresses)
  })

  test.each([
    ['kept if they get random ports', scatter, true],
    ['closed if the kernel counts up', (round: number) => 30_000 + round, false],
  ])('has a new port, and its sockets are %s', async (_, choose, isKept) => {
    const { libc, real } = withPorts(choose)
    const socket = vi.fn<Libc['functions']['socket']>(real.socket)
    const functions = { ...libc.functions, socket }
    const { upstream, engine, lookUp } = await openSite({ ...libc, functions })
    socket.mockClear()
    for (let i = 0; i < 20; i++) await lookUp(`n${i}.example.`)
    expect(new Set(upstream.heard.map(({ port }) => port)).size).toBeGreaterThan(15)
    expect(socket.mock.calls.length < 5).toBe(isKept)
    // The epoll set is listed too.
    const listed = new Uint8Array(engine.descriptors.buffer).filter(Boolean).length
    expect(listed).toBe(1 + (isKept ? socket.mock.calls.length : 0))
  })
})

test.runIf(isBatchEngineAvailable)(
  'a kept socket waits until it is known to be empty',
  async () => {
    await using server = createSocket('udp4')
    await once(server.bind(0, '127.0.0.1'), 'listening')
    const descriptors = new DescriptorTable()
    onTestFinished(() => descriptors.closeAll())
    const sockets = new UpstreamSockets(withPorts(scatter).libc, descriptors)
    sockets.isPolled = true
    const peer = server.address()
    const open = (): number => sockets.open(peer, query(NAME, 'A'))
    const kept = open()
    sockets.release(kept, peer)
    // The first wait precedes the release of the port, and the second may have omitted the socket.
    for (const isComplete of [true, false]) {
      sockets.recycle(isComplete)
      expect(open()).not.toBe(kept)
    }
    sockets.recycle(true)
    expect(open()).toBe(kept)
  },
)

test.runIf(isBatchEngineAvailable).each<[string, (round: number) => number, number, boolean]>([
  ['draws random ports', scatter, 0, true],
  ['keeps the port when disconnected', scatter, 30_000, false],
  ['gives the same port again', () => 30_000, 0, false],
  ['cycles through a few ports', (round) => scatter(round % 5), 0, false],
])('the self-test judges a kernel that %s', (_, choose, disconnected, isKept) => {
  const { libc } = withPorts(choose, disconnected)
  expect(listRenewingFamilies(libc).includes(SYS.AF_INET)).toBe(isKept)
})
