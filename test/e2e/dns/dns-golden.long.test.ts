import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { query } from '../../core/dns/answer/fixture.ts'
import { readMessage } from '../../core/dns/answer/message-reader.ts'
import { parseGolden } from '../../golden/edge-cases.ts'
import { eventually, HANG_MS, TestServer } from '../../support/server.ts'
import { whenEnded } from '../../support/sockets.ts'

const GOLDEN = new URL('../../golden/edge-cases.golden.txt', import.meta.url)
const rows = parseGolden(readFileSync(GOLDEN, 'utf8'))
const ZONES = fileURLToPath(new URL('../../../zones', import.meta.url))
const PER_CLIENT = 12

/**
 * The UDP engines under test. TCP does not depend on the engine, so the first server has long TCP
 * timeouts, to isolate other reasons for closing, and the second has short ones.
 */
const ENGINES = ['auto', 'dgram'] as const
let server: TestServer
let other: TestServer
beforeAll(async () => {
  server = await start('auto', '10m', '1m')
  other = await start('dgram', '1s', '200ms')
})
afterAll(async () => {
  await server[Symbol.asyncDispose]()
  await other[Symbol.asyncDispose]()
})

async function start(
  engine: (typeof ENGINES)[number],
  idle: string,
  message: string,
): Promise<TestServer> {
  return await TestServer.start({
    flags: [
      `--dns.engine=${engine}`,
      `--dns.zones-dir=${ZONES}`,
      '--dns.nsid=node-1',
      '--dns.workers=1',
      '--dns.ttl=1s',
      `--dns.tcp-idle=${idle}`,
      `--dns.tcp-message-timeout=${message}`,
      `--dns.tcp-connections-per-client-max=${PER_CLIENT}`,
      '--dns.tcp-connections-max=200',
    ],
  })
}

const SENTINEL = query('www.example.test', 'AAAA', { id: 0x7777 })
const GOOD = (id: number): Uint8Array => query('www.example.test', 'A', { id })
const hexOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex')
const packetOf = (hex: string): Uint8Array => new Uint8Array(Buffer.from(hex, 'hex'))

/** Returns the first response to the packets, or undefined if that response is the sentinel's. */
async function overUdp(
  port: number,
  packets: readonly Uint8Array[],
): Promise<Uint8Array | undefined> {
  const socket = createSocket('udp4')
  try {
    for (const packet of packets) socket.send(packet, port, '127.0.0.1')
    const [answer] = (await once(socket, 'message', { signal: AbortSignal.timeout(HANG_MS) })) as [
      Uint8Array,
    ]
    return hexOf(answer.subarray(0, 2)) === '7777' ? undefined : answer
  } finally {
    socket.close()
  }
}

describe.each(ENGINES)('over UDP, by %s', (engine) => {
  const send = async (...packets: readonly Uint8Array[]): Promise<Uint8Array | undefined> =>
    await overUdp((engine === 'auto' ? server : other).dns, packets)

  test.each(rows.map((row) => [row.name, row] as const))('%s', async (_, row) => {
    // Only silence needs the sentinel. After a stall, a server answers the newest query first.
    const answer = await send(packetOf(row.packet), ...(row.answer === '' ? [SENTINEL] : []))
    expect(answer === undefined ? '' : hexOf(answer)).toBe(row.answer)
  })

  test('a query over 4,096 bytes is FORMERR, regardless of its content', async () => {
    const padded = query('www.example.test', 'A', {
      edns: 1232,
      options: [0, 12, 20_000 >> 8, 20_000 & 255, ...Array<number>(20_000).fill(0)],
    })
    const answer = await send(padded)
    expect(answer === undefined ? -1 : readMessage(answer).rcode).toBe(1)
  })
})

/** A DNS TCP connection that sends framed messages, collects responses and detects the close. */
class TcpSession implements Disposable {
  readonly socket: Socket
  /** Resolves when the server closes the connection. */
  readonly ended: Promise<unknown>
  #received: Buffer = Buffer.alloc(0)

  constructor({ dns }: TestServer = server) {
    this.socket = connect({ port: dns, host: '127.0.0.1', allowHalfOpen: true })
    this.socket.setNoDelay(true)
    this.socket.on('data', (chunk: Buffer) => {
      this.#received = Buffer.concat([this.#received, chunk])
    })
    this.ended = whenEnded(this.socket)
  }

  frame(...packets: readonly Uint8Array[]): this {
    for (const message of packets) {
      this.socket.write(
        Buffer.concat([Buffer.from([message.length >> 8, message.length & 255]), message]),
      )
    }
    return this
  }

  /** The complete messages received so far. */
  get messages(): readonly Uint8Array[] {
    const found: Uint8Array[] = []
    for (let at = 0; at + 2 <= this.#received.length;) {
      const end = at + 2 + this.#received.readUInt16BE(at)
      if (end > this.#received.length) break
      found.push(new Uint8Array(this.#received.subarray(at + 2, end)))
      at = end
    }
    return found
  }

  async wait(count: number): Promise<readonly Uint8Array[]> {
    return await eventually(() => {
      if (this.messages.length < count) throw new Error(`${this.messages.length} of ${count}`)
      return this.messages
    })
  }

  [Symbol.dispose](): void {
    this.socket.destroy()
  }
}

describe('over TCP', () => {
  // AXFR and truncated answers differ over TCP, and an unanswered packet closes the connection.
  const same = rows.filter(
    ({ name, summary }) => !/AXFR|^(?:empty|QR=1|11 bytes)$/.test(name) && !/ tc /.test(summary),
  )
  test('every other row is answered as over UDP', async () => {
    using session = new TcpSession()
    session.frame(...same.map(({ packet }) => packetOf(packet)))
    const answers = await session.wait(same.length)
    expect(answers.map(hexOf)).toEqual(same.map(({ answer }) => answer))
  })

  test('an answer too large for a datagram is complete', async () => {
    using session = new TcpSession()
    session.frame(query('big.example.test', 'A'))
    const [answer] = await session.wait(1)
    const message = readMessage(answer ?? new Uint8Array())
    expect([message.answers.length, message.isTruncated]).toEqual([100, false])
  })

  test.each(['empty', '11 bytes', 'QR=1'])(
    '%s: closes after answering earlier queries',
    async (name) => {
      using session = new TcpSession()
      const packet = packetOf(rows.find((row) => row.name === name)?.packet ?? '')
      session.frame(GOOD(1), packet, GOOD(2))
      await session.ended
      expect(session.messages.map((message) => message[1])).toEqual([1])
    },
  )

  test('length and message come in one segment', async () => {
    using session = new TcpSession()
    for (const name of ['www.example.test', 'big.example.test']) {
      session.frame(query(name, 'A'))
      const [chunk] = (await once(session.socket, 'data')) as [Buffer]
      expect(chunk.length).toBe(2 + chunk.readUInt16BE(0))
    }
  })

  test('a query sent byte by byte', async () => {
    using session = new TcpSession()
    for (const octet of [0, GOOD(5).length, ...GOOD(5)]) {
      session.socket.write(Uint8Array.of(octet))
      await new Promise(setImmediate)
    }
    expect((await session.wait(1))[0]?.[1]).toBe(5)
  })

  test('three queries in one segment, and three split at arbitrary points', async () => {
    using session = new TcpSession()
    session.socket.write(Buffer.concat([1, 2, 3].flatMap((id) => [Buffer.from([0, 34]), GOOD(id)])))
    await session.wait(3)
    const framed = Buffer.concat([4, 5, 6].flatMap((id) => [Buffer.from([0, 34]), GOOD(id)]))
    expect(GOOD(4)).toHaveLength(34)
    for (let at = 0; at < framed.length; at += 7) {
      session.socket.write(framed.subarray(at, at + 7))
      await new Promise(setImmediate)
    }
    expect((await session.wait(6)).map((message) => message[1])).toEqual([1, 2, 3, 4, 5, 6])
  })

  test('a half-close is answered, then closed', async () => {
    using session = new TcpSession()
    session.frame(GOOD(1), GOOD(2)).socket.end()
    await session.ended
    expect(session.messages.map((message) => message[1])).toEqual([1, 2])
  })

  test.each([
    ['length 0', [0, 0]],
    ['length 11', [0, 11]],
    ['five octets of junk', [0, 3, 0x6a, 0x75, 0x6e]],
  ])('%s closes at once', async (_, octets) => {
    using session = new TcpSession()
    session.socket.write(Uint8Array.from(octets))
    await session.ended
  })

  test('junk, then a good query: both are answered', async () => {
    using session = new TcpSession()
    session.frame(Buffer.from('this is no query at all'), GOOD(9))
    const [junk, good] = await session.wait(2)
    expect([1, 4]).toContain((junk?.[3] ?? 0) & 15)
    expect(good?.[1]).toBe(9)
  })

  test('an unfinished message times out even if bytes keep arriving', async () => {
    using session = new TcpSession(other)
    session.socket.write(Buffer.from('hello'))
    const drip = setInterval(() => session.socket.write('x'), 50)
    await session.ended
    clearInterval(drip)
    expect(session.messages).toEqual([])
  })

  test('an idle connection is closed', async () => {
    // On a busy machine the timeout may expire before the query is read.
    await eventually(async () => {
      using session = new TcpSession(other)
      session.frame(GOOD(1))
      await session.ended
      expect(session.messages.map((message) => message[1])).toEqual([1])
    })
  })

  test('at the per-client limit, a new connection evicts an idle one', async () => {
    const sessions = Array.from({ length: PER_CLIENT }, () => new TcpSession())
    for (const session of sessions) await session.frame(GOOD(1)).wait(1)
    using next = new TcpSession()
    await next.frame(GOOD(2)).wait(1)
    await Promise.race(sessions.map(({ ended }) => ended))
    for (const session of sessions) session[Symbol.dispose]()
  })
})
