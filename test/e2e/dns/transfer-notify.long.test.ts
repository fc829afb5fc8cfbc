import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { expect, test } from 'vitest'
import { ChangingZone } from './changing-zone.ts'
import { query } from '../../core/dns/answer/fixture.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, TestServer } from '../../support/server.ts'

const NOTIFY = 4

interface ReceivedMessage {
  readonly message: Buffer
  readonly from: RemoteInfo
}

/** A secondary that only listens. */
class FakeSecondary implements AsyncDisposable {
  readonly received: ReceivedMessage[] = []
  readonly #socket: Socket = createSocket('udp4')

  async listen(): Promise<number> {
    this.#socket.on('message', (message, from) => {
      // The server also sends SOA queries.
      if (message.readUInt16BE(2) >> 11 === NOTIFY) this.received.push({ message, from })
    })
    this.#socket.bind(0, '127.0.0.1')
    await once(this.#socket, 'listening')
    return this.#socket.address().port
  }

  /** Responds to all past and future messages with the given RCODE. */
  answer(rcode: number): void {
    const respond = (message: Buffer, from: RemoteInfo): void => {
      const answer = Buffer.from(message)
      answer.writeUInt16BE(0xa400 | rcode, 2)
      this.#socket.send(answer, from.port, from.address)
    }
    for (const { message, from } of this.received) respond(message, from)
    this.#socket.on('message', respond)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#socket.close()
    await once(this.#socket, 'close')
  }
}

async function counted(server: TestServer): Promise<Readonly<Record<string, number>>> {
  const text = await (await sendRequest(`${server.url}/metrics`)).text()
  const rows = text.matchAll(/^cairn_dns_notifies_total\{result="(\w+)"\} (\d+)$/gm)
  return Object.fromEntries([...rows].map(([, result, count]) => [result, Number(count)]))
}

test('a NOTIFY is repeated until it is answered, then waits for changes', async () => {
  await using secondary = new FakeSecondary()
  const port = await secondary.listen()
  const folder = makeDirectory()
  const zone = new ChangingZone(folder, 'a.test', 1)
  zone.change(3)
  const flags = [`--dns.secondaries=127.0.0.1:${port}`, '--server.drain=0s']
  await using server = await TestServer.start({ flags }, folder)
  await eventually(() => expect(secondary.received.length).toBeGreaterThan(1))
  const [first, second] = secondary.received
  // The retransmission is identical.
  expect(second?.message).toEqual(first?.message)
  secondary.answer(0)
  await eventually(async () => expect((await counted(server))['acknowledged']).toBe(1))
  zone.change(3)
  await eventually(async () => expect((await counted(server))['acknowledged']).toBe(2))
})

test('the status names a rejected secondary and a forgotten serial', async () => {
  await using secondary = new FakeSecondary()
  const port = await secondary.listen()
  const folder = makeDirectory()
  new ChangingZone(folder, 'a.test', 1).change(3)
  const flags = [`--dns.secondaries=127.0.0.1:${port}`, '--server.drain=0s']
  const env = { CAIRN_DNS_TSIG_KEYS: 'xfr=c2VjcmV0IGtleSE=' }
  await using server = await TestServer.start({ flags, env }, folder)
  await using socket = createSocket('udp4')
  new ChangingZone(folder, 'a.test', 2).change(30)
  await eventually(async () => {
    socket.send(query('a.test', 'AXFR'), server.dns, '127.0.0.1')
    const text = await (await sendRequest(`${server.url}/cairn/v1/overview`)).text()
    expect(text).toContain('without a higher serial')
    expect(text).toContain('when it asks for a.test. (no TSIG key)')
  })
  await server.logged('secondary_rejected')
  expect(server.log.filter(({ event }) => event === 'secondary_rejected')).toHaveLength(1)
})

test('a refused NOTIFY is logged, counted and not retried', async () => {
  await using secondary = new FakeSecondary()
  const port = await secondary.listen()
  secondary.answer(5)
  const folder = makeDirectory()
  new ChangingZone(folder, 'a.test', 1).change(3)
  const flags = [`--dns.secondaries=127.0.0.1:${port}`]
  await using server = await TestServer.start({ flags }, folder)
  const line = await server.logged('notify_refused')
  expect(line).toMatchObject({ zone: 'a.test.', secondary: '127.0.0.1', level: 'warn' })
  // The transfer thread reports its counters after the event.
  await eventually(async () => expect((await counted(server))['refused']).toBe(1))
  expect(await counted(server)).toMatchObject({ sent: 1, refused: 1, acknowledged: 0 })
})
