import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { parseProxyHeader } from '../../../src/adapters/proxy/proxy-header.ts'
import { ProxyProtocolReader } from '../../../src/adapters/proxy/proxy-protocol.ts'
import { SimClock } from '../../sim/clock.ts'
import { v1Header, v2Header } from './headers.ts'

const V4_BLOCK = '7f000007 7f000001 9c40 2290'
const V6_PORTS = `${'00'.repeat(15)}01 9c40 2290`

test.each([
  ['v1 IPv4', v1Header('127.0.0.7'), '127.0.0.7'],
  ['v1 IPv6', Buffer.from('PROXY TCP6 2001:DB8:0::7 ::1 40000 1\r\n'), '2001:db8::7'],
  ['v1 mapped', Buffer.from('PROXY TCP6 ::ffff:127.0.0.7 ::1 40000 1\r\n'), '127.0.0.7'],
  ['v1 UNKNOWN', Buffer.from('PROXY UNKNOWN\r\n'), undefined],
  ['v2 IPv4', v2Header(0x21, 0x11, V4_BLOCK), '127.0.0.7'],
  ['v2 extensions', v2Header(0x21, 0x11, `${V4_BLOCK} 04 0002 0000`), '127.0.0.7'],
  ['v2 IPv6', v2Header(0x21, 0x21, `20010db8${'00'.repeat(11)}07 ${V6_PORTS}`), '2001:db8::7'],
  ['v2 LOCAL', v2Header(0x20, 0x11, V4_BLOCK), undefined],
])('a %s header is parsed once all of it has arrived', (_name, header, address) => {
  for (let length = 0; length < header.length; length++) {
    expect(parseProxyHeader(header.subarray(0, length)).kind).toBe('incomplete')
  }
  expect(parseProxyHeader(Buffer.concat([header, Buffer.from('GET /\r\n')]))).toEqual({
    kind: 'complete',
    length: header.length,
    client: address && { address, port: 40_000 },
  })
})

test.each([
  ['missing', Buffer.from('POST')],
  ['malformed', v1Header('localhost')],
  ['malformed', v1Header('::1')],
  ['malformed', v1Header('127.0.0.7', 65_536)],
  ['malformed', v2Header(0x22, 0x11, V4_BLOCK)],
  ['malformed', v2Header(0x21, 0x12, V4_BLOCK)],
  ['malformed', v2Header(0x21, 0x21, V4_BLOCK)],
  ['too long', Buffer.from('PROXY UNKNOWN'.padEnd(107))],
  ['too long', v2Header(0x21, 0x11, '00'.repeat(4_081)).subarray(0, 16)],
])('a header that is %s is rejected (%#)', (problem, header) => {
  const reason = `the PROXY header is ${problem}`
  expect(parseProxyHeader(header)).toEqual({ kind: 'invalid', reason })
})

/** Starts a server that responds with its peer's address and the data that it received. */
async function startEcho(networks: readonly string[]) {
  const clock = new SimClock()
  const logged: unknown[] = []
  const reader = new ProxyProtocolReader({
    setting: 'a',
    networks,
    pendingMax: 2,
    clock,
    telemetry: { event: (_level, _name, fields) => void logged.push(fields?.['message']) },
  })
  const server = createServer((socket) => {
    reader.accept(socket, () => {
      socket.once('data', (data) => socket.end(`${socket.remoteAddress} ${String(data)}`))
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    clock,
    logged,
    reader,
    async open(): Promise<Socket> {
      const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
      await once(server, 'connection')
      return socket
    },
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  }
}

test.each([
  ['127.0.0.0/8', '127.0.0.7 hello'],
  ['127.0.0.2', `127.0.0.1 ${String(v1Header('127.0.0.7'))}hello`],
])('the header is read only from listed proxies (%s)', async (network, expected) => {
  await using server = await startEcho([network])
  const socket = await server.open()
  socket.write(`${String(v1Header('127.0.0.7'))}hello`)
  expect(await text(socket)).toBe(expected)
})

test('connections without a header are closed and logged once a minute', async () => {
  await using server = await startEcho(['127.0.0.1'])
  for (let count = 0; count < 2; count++) {
    const socket = await server.open()
    socket.write('hello')
    expect(await text(socket)).toBe('')
  }
  expect(server.logged).toEqual(['the PROXY header is missing'])
})

test('a connection is closed if its header does not arrive in time', async () => {
  await using server = await startEcho(['127.0.0.1'])
  const socket = await server.open()
  server.clock.pass(5_000)
  expect(await text(socket)).toBe('')
  expect(server.logged).toEqual(['no PROXY header arrived within 5 s'])
})

test('waiting connections are limited, and closed at shutdown', async () => {
  await using server = await startEcho(['127.0.0.1'])
  const first = await server.open()
  const second = await server.open()
  const third = await server.open()
  expect(await text(first)).toBe('')
  second.write(`${String(v1Header('127.0.0.7'))}hello`)
  expect(await text(second)).toBe('127.0.0.7 hello')
  server.reader[Symbol.dispose]()
  expect(await text(third)).toBe('')
})
