import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { queryOverTcp, DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { whenClosed } from '../../support/sockets.ts'
import { seededBytes } from '../../support/seed.ts'

/**
 * The server under test. Invalid or malicious input must get a clear response and change nothing.
 */

let server: TestServer
let api: NacosApi
let before: string

/** Returns the registered services and their listed hosts as JSON. */
async function registry(): Promise<string> {
  const list = JSON.parse(
    await api.call('GET', '/nacos/v1/ns/service/list?pageNo=1&pageSize=1000'),
  ) as { doms: readonly string[] }
  const hosts = await Promise.all(list.doms.map((name) => api.listed(name)))
  return JSON.stringify({ list, hosts })
}

beforeAll(async () => {
  server = await TestServer.start()
  api = new NacosApi(server.url)
  for (let i = 1; i <= 20; i++) {
    await api.register(`steady-${i % 4}`, `10.0.0.${i}`, 80, '&ephemeral=false')
  }
  before = await registry()
})

afterAll(async () => await server[Symbol.asyncDispose]())

/** Checks that the registry is unchanged, HTTP and DNS respond, and no error was logged. */
async function expectUnharmed(): Promise<void> {
  expect(await registry()).toBe(before)
  using dns = new DnsClient(server.dns)
  const { answers = [] } = await dns.query('_all.steady-1.nacos', 'A')
  expect(answers).toHaveLength(5)
  expect(rcodeOf(await queryOverTcp(server.dns, 'nobody.nacos', 'A'))).toBe('NXDOMAIN')
  expect((await sendRequest(`${server.url}/readyz`)).status).toBe(200)
  expect(server.log.filter(({ level }) => level === 'error')).toEqual([])
}

const INSTANCE = '/nacos/v1/ns/instance'

test.each<
  readonly [what: string, method: string, path: string, status: number, expectedText: string]
>([
  ['no service name', 'POST', `${INSTANCE}?ip=10.9.9.9&port=80`, 400, "'serviceName'"],
  ['no address', 'POST', `${INSTANCE}?serviceName=a&port=80`, 400, "'ip'"],
  ['port 65536', 'POST', `${INSTANCE}?serviceName=a&ip=10.9.9.9&port=65536`, 400, 'port'],
  ['port -1', 'POST', `${INSTANCE}?serviceName=a&ip=10.9.9.9&port=-1`, 400, 'port'],
  ['port eighty', 'POST', `${INSTANCE}?serviceName=a&ip=10.9.9.9&port=eighty`, 400, 'eighty'],
  [
    'a name of 513 characters',
    'POST',
    `${INSTANCE}?serviceName=${'a'.repeat(513)}&ip=10.9.9.9&port=80`,
    400,
    'serviceName',
  ],
  [
    'a group of 129 characters',
    'POST',
    `${INSTANCE}?serviceName=a&groupName=${'g'.repeat(129)}&ip=10.9.9.9&port=80`,
    400,
    'group',
  ],
  [
    'truncated metadata',
    'POST',
    `${INSTANCE}?serviceName=a&ip=10.9.9.9&port=80&metadata=${encodeURIComponent('{"a":"b')}`,
    400,
    'metadata',
  ],
  [
    'a truncated beat',
    'PUT',
    `${INSTANCE}/beat?serviceName=DEFAULT_GROUP@@a&beat=${encodeURIComponent('{"ip":"10.9.')}`,
    400,
    'beat',
  ],
  ['an unknown path', 'GET', '/nacos/v1/ns/nothing', 501, 'nothing'],
  ['a path that is not a valid URL', 'GET', '/nacos/%E0%A4%A', 400, ''],
])('%s is refused with a reason', async (_what, method, path, status, expectedText) => {
  const response = await sendRequest(server.url + path, { method })
  const text = await response.text()
  expect({ status: response.status, text }).toMatchObject({ status })
  expect(text).toContain(expectedText)
  expect(text).not.toMatch(/\bat .*\.ts:\d+/)
  await expectUnharmed()
})

/** Writes raw data to the HTTP port, half-closes, and reads until the server closes. */
async function sendRaw(text: string | Buffer): Promise<string> {
  const socket = connect(server.http, '127.0.0.1')
  socket.on('error', () => undefined)
  await once(socket, 'connect')
  let response = ''
  socket.on('data', (chunk) => (response += chunk.toString('latin1')))
  socket.end(text)
  await whenClosed(socket)
  return response
}

test('a query string of 1 MiB is answered 431', async () => {
  const long = 'a'.repeat(2 ** 20)
  const response = await sendRaw(
    `GET ${INSTANCE}/list?serviceName=${long} HTTP/1.1\r\nhost: a\r\n\r\n`,
  )
  expect(response).toMatch(/^HTTP\/1\.1 431 /)
  await expectUnharmed()
})

test('garbage on the HTTP port is answered 400 or closed', async () => {
  const garbage = [seededBytes(4_096), '\u0016\u0003\u0001\u0002\u0000TLS?\r\n\r\n', '\r\n\r\n\r\n']
  for (const text of [...garbage, 'GET / HTTP/9.9\r\n\r\n', 'GET  HTTP/1.1\r\nhost\r\n\r\n']) {
    const response = await sendRaw(text)
    if (response !== '') expect(response).toMatch(/^HTTP\/1\.1 4\d\d /)
  }
  await expectUnharmed()
})

test('a truncated body changes nothing', async () => {
  const head = `POST ${INSTANCE} HTTP/1.1\r\nhost: a\r\ncontent-length: 400\r\n\r\n`
  const socket = connect(server.http, '127.0.0.1')
  await once(socket, 'connect')
  socket.end(`${head}serviceName=cut&ip=10.9.9.9&port=80`).resume()
  await whenClosed(socket)
  await expectUnharmed()
})

test('random datagrams are dropped or answered as an error, and do no harm', async () => {
  const socket = createSocket('udp4')
  let answers = 0
  const codes = new Set<number>()
  socket.on('message', (message) => {
    answers++
    codes.add(message.readUInt8(3) & 15)
  })
  for (let i = 0; i < 5_000; i++) {
    const bytes = seededBytes(i % 600, i)
    // Half of the datagrams have a valid query header.
    if (i % 2 === 0 && bytes.length >= 12) bytes.set([0, 0, 0, 1, 0, 0, 0, 0, 0, 0], 2)
    socket.send(bytes, server.dns, '127.0.0.1')
    if (i % 200 === 0) await new Promise(setImmediate)
  }
  await eventually(() => expect(answers).toBeGreaterThan(100))
  // FORMERR, NOTIMP, REFUSED and BADVERS are fine. SERVFAIL would indicate a server bug.
  expect(codes.has(2)).toBe(false)
  socket.close()
  await expectUnharmed()
})

test('a partial TCP message blocks no other client, and random ones end their connection', async () => {
  const half = connect(server.dns, '127.0.0.1')
  await once(half, 'connect')
  half.write(Buffer.from([0, 40, 1, 2, 3]))
  for (let i = 0; i < 50; i++) {
    const socket = connect(server.dns, '127.0.0.1')
    socket.on('error', () => undefined)
    await once(socket, 'connect')
    socket.end(seededBytes(i * 40))
    socket.resume()
    await whenClosed(socket)
  }
  await expectUnharmed()
  half.destroy()
})
