import { once } from 'node:events'
import { createServer, type AddressInfo, type Socket } from 'node:net'
import { Packet } from 'dns2'
import { expect, test } from 'vitest'
import { ListReader } from '../../../src/app/cli/service-watch/list-reader.ts'
import { eventually } from '../../support/server.ts'

/** If the host's resolver is asked for this name, it gives another address, without a query. */
const HOST = 'localhost'
const LIST = {
  upstreams: [{ address: '10.0.0.1', port: 80, weight: 1 }],
  warnings: [],
  isStale: false,
}

/** Gives every name one instance, without its address. `shouldAnswer` sees each query first. */
async function startDns(
  shouldAnswer: (name: string, socket: Socket) => boolean,
  isStale = () => false,
) {
  const answer = (message: Buffer, socket: Socket) => {
    const response = Packet.parse(message)
    const { name = '', type = 0 } = response.questions[0] ?? {}
    if (!shouldAnswer(name, socket)) return
    const data = { address: '10.0.0.1', target: HOST, priority: 0, weight: 1, port: 80 }
    response.header.qr = 1
    response.answers.push(new Packet.Resource({ name, type, class: 1, ttl: 0, ...data }))
    const mark = isStale() ? [Packet.Resource.EDNS.EDE(Packet.EDE.STALE_ANSWER)] : []
    response.additionals = [Packet.Resource.EDNS(mark)]
    const bytes = response.toBuffer()
    socket.write(Buffer.concat([Buffer.of(bytes.length >> 8, bytes.length), bytes]))
  }
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy())
    socket.on('data', (chunk: Buffer) => {
      for (let at = 0; at < chunk.length; at += 2 + chunk.readUInt16BE(at)) {
        answer(chunk.subarray(at + 2, at + 2 + chunk.readUInt16BE(at)), socket)
      }
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  return { host: '127.0.0.1', port, [Symbol.dispose]: () => server.close() }
}

test.concurrent('a server that is lost during the lookups leaves no trace in a list', async () => {
  using lost = await startDns((name, socket) => {
    if (name === HOST) socket.destroy()
    return !socket.destroyed
  })
  using next = await startDns(() => true)
  using reader = new ListReader(['orders.test'], async () => [lost, next])
  expect((await reader.read()).get('orders.test')).toEqual(LIST)
})

test.concurrent('a silent server is left for the next', async () => {
  using silent = await startDns(() => false)
  using next = await startDns(() => true)
  using reader = new ListReader(['orders.test'], async () => [silent, next])
  expect((await reader.read()).get('orders.test')).toEqual(LIST)
})

test.concurrent('slow names do not keep the later names from being read', async () => {
  using server = await startDns((name) => !name.startsWith('slow'))
  const slow = Array.from({ length: 8 }, (_, index) => `slow${index}.test`)
  using reader = new ListReader([...slow, 'orders.test'], async () => [server])
  expect((await reader.read()).get('orders.test')).toEqual(LIST)
})

test.concurrent('a round does not wait for a name that has become slow', async () => {
  const asked: string[] = []
  using server = await startDns((name) => {
    asked.push(name)
    return name !== 'slow.test' || asked.filter((each) => each === name).length === 1
  })
  using reader = new ListReader(['slow.test', 'orders.test'], async () => [server])
  await reader.read()
  // Had the round waited, the slow name would have no answer instead of its previous list.
  expect(Object.fromEntries(await reader.read())).toEqual({
    'slow.test': LIST,
    'orders.test': LIST,
  })
  expect(asked.filter((name) => name === 'orders.test')).toHaveLength(2)
  await eventually(async () =>
    expect((await reader.read()).get('slow.test')).toEqual({ problem: 'no response' }),
  )
})

test.concurrent('a server that freezes is left in the same round', async () => {
  let isFrozen = false
  using first = await startDns(() => !isFrozen)
  const askedOfNext: string[] = []
  using next = await startDns((name) => askedOfNext.push(name) > 0)
  using reader = new ListReader(['orders.test'], async () => [first, next])
  await reader.read()
  isFrozen = true
  expect((await reader.read()).get('orders.test')).toEqual(LIST)
  expect(askedOfNext).toContain('orders.test')
})

test.concurrent('a stale server is left as soon as another is current, even an earlier one', async () => {
  const stale = new Set(['first'])
  using first = await startDns(
    () => true,
    () => stale.has('first'),
  )
  using silent = await startDns(() => false)
  using last = await startDns(
    () => true,
    () => stale.has('last'),
  )
  using reader = new ListReader(['orders.test'], async () => [first, silent, last])
  const read = async () => [(await reader.read()).get('orders.test'), reader.label]
  expect(await read()).toEqual([LIST, `127.0.0.1:${last.port}`])
  stale.add('last')
  expect(await read()).toEqual([{ ...LIST, isStale: true }, `127.0.0.1:${last.port}`])
  stale.delete('first')
  expect(await read()).toEqual([LIST, `127.0.0.1:${first.port}`])
})
