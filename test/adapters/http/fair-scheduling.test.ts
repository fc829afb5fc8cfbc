import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { expect, test } from 'vitest'
import { HttpFixture } from './fixture.ts'

const KEYS = Array.from({ length: 2_900 }, (_, i) => `k${i}%02G%02old%01`).join('')
/** A long poll whose query string imitates the heartbeat path. */
const POLL =
  'POST /nacos/v1/cs/configs/listener?a=/ns/instance HTTP/1.1\r\nHost: x\r\nLong-Pulling-Timeout: 30000\r\n' +
  `Content-Length: ${KEYS.length + 18}\r\n\r\nListening-Configs=${KEYS}`
const REGISTRATION =
  'POST /nacos/v1/ns/instance?serviceName=a&ip=10.0.0.1&port=80 HTTP/1.1\r\nHost: x\r\n\r\n'
const CONNECTIONS = 100

async function open(port: number, localAddress: string): Promise<Socket> {
  const socket = connect({ host: '127.0.0.1', port, localAddress, noDelay: true })
  socket.on('error', () => undefined)
  await once(socket, 'connect')
  return socket
}

test.each([
  ['from another address', '127.0.0.1'],
  ['from the same address', '127.0.2.1'],
])('a registration %s does not wait for the 100 connections of one client', async (_, from) => {
  await using fixture = new HttpFixture()
  await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const address = fixture.server.server.address()
  const port = typeof address === 'object' && address !== null ? address.port : 0
  const greedy: Socket[] = []
  for (let i = 0; i < CONNECTIONS; i++) greedy.push(await open(port, '127.0.2.1'))
  const honest = await open(port, from)
  for (const socket of greedy) {
    socket.on('data', () => undefined)
    socket.write(POLL)
  }
  await expect.poll(() => fixture.observed.length).toBeGreaterThan(0)
  honest.write(REGISTRATION)
  await once(honest, 'data')
  const answered = fixture.observed.filter((line) => line.includes('listener')).length
  for (const socket of [honest, ...greedy]) socket.destroy()
  expect(answered).toBeLessThan(CONNECTIONS / 4)
})
