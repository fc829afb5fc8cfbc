import { encode } from 'dns-packet'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { afterAll, beforeAll, expect, test } from 'vitest'
import {
  FakeUpstream,
  WELL_BEHAVED,
  type ReceivedQuery,
  type Reply,
} from '../../adapters/dns/forward/fake-upstream.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'

const OWN = 0x7777

/** Holds the responses of an upstream until the test releases them. */
class HeldUpstream {
  readonly #waiting: (readonly [ReceivedQuery, Reply])[] = []
  #isFree = false

  constructor(upstream: FakeUpstream) {
    upstream.heard.length = 0
    upstream.behaviour = (query, reply) => {
      if (this.#isFree) WELL_BEHAVED(query, reply)
      else this.#waiting.push([query, reply])
    }
  }

  release(): void {
    this.#isFree = true
    for (const pending of this.#waiting.splice(0)) WELL_BEHAVED(...pending)
  }
}

function framed(name: string, id: number, padding = 0): Buffer {
  const questions = [{ name, type: 'A' as const }]
  const additionals =
    padding > 0 ? [{ name: '.', type: 'NULL' as const, data: Buffer.alloc(padding) }] : []
  const packet = encode({ type: 'query', id, flags: 0x100, questions, additionals })
  return Buffer.concat([Buffer.from([packet.length >> 8, packet.length & 255]), packet])
}

/** Collects the IDs of the responses in order of arrival. */
function idsOf(socket: Socket): readonly number[] {
  const ids: number[] = []
  let rest = Buffer.alloc(0)
  socket.on('data', (chunk: Buffer) => {
    rest = Buffer.concat([rest, chunk])
    while (rest.length >= 2 && rest.length >= 2 + rest.readUInt16BE(0)) {
      ids.push(rest.readUInt16BE(2))
      rest = rest.subarray(2 + rest.readUInt16BE(0))
    }
  })
  return ids
}

let upstream: FakeUpstream
beforeAll(async () => {
  upstream = await FakeUpstream.start()
})
const server = sharedServer(async () => {
  const given = [`--dns.forward=${upstream.address}`, '--dns.forward-per-client-max=1000']
  const flags = [...given, '--listen=127.0.0.1', '--dns.workers=1']
  return await TestServer.start({ flags })
})
afterAll(async () => await upstream[Symbol.asyncDispose]())

test.each([
  ['one', 1, true],
  ['150', 150, true],
  ['128 KiB of', 33, false],
])(
  'after %s pending forwarded queries, a local answer comes first: %s',
  async (_, count, isFirst) => {
    const held = new HeldUpstream(upstream)
    const socket = connect(server().dns, '127.0.0.1')
    await once(socket, 'connect')
    const ids = idsOf(socket)
    const forwarded = Array.from({ length: count }, (_none, i) =>
      framed(`n${i}.of${count}.example`, i, isFirst ? 0 : 4_000),
    )
    socket.write(Buffer.concat([...forwarded, framed('nobody.nacos', OWN)]))
    await eventually(() => expect(upstream.names.length).toBeGreaterThanOrEqual(count))
    if (isFirst) await eventually(() => expect(ids).not.toEqual([]))
    held.release()
    await eventually(() => expect(ids).toHaveLength(count + 1))
    expect(ids[0] === OWN).toBe(isFirst)
    expect(new Set(ids).size).toBe(count + 1)
    socket.destroy()
  },
)
