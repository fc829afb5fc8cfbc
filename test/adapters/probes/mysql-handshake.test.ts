import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { MYSQL_PORT } from '../../../src/adapters/probes/mysql-handshake.ts'
import { eventually } from '../../support/eventually.ts'
import { listen, runCheck, summarize } from './fixture.ts'

function packet(sequence: number, text: string): Buffer {
  return Buffer.concat([Buffer.of(text.length, 0, 0, sequence), Buffer.from(text, 'latin1')])
}

const GREETING = packet(0, '\n8.4.0\0')
const denial = (sequence: number): Buffer => packet(sequence, '\xff\x15\x04#28000Access denied')

/** The server's side of a connection. */
interface Session {
  readonly received: Buffer[]
  readonly socket: Socket
}

/** Sends the first packet at once, and each further one after a packet of the client. */
function createScriptedServer(script: readonly Buffer[], sessions: Session[]) {
  return createServer((socket) => {
    const received: Buffer[] = []
    sessions.push({ received, socket })
    const sendNext = (): void => void socket.write(script[received.length] ?? '')
    socket.on('error', () => {})
    socket.on('data', (chunk: Buffer) => {
      received.push(chunk)
      sendNext()
    })
    sendNext()
  })
}

/** Listens on MySQL's port, at a loopback address that no other test uses. */
async function startServer(script: readonly Buffer[]) {
  const host = `127.33.${randomInt(256)}.${randomInt(1, 255)}`
  const sessions: Session[] = []
  const server = createScriptedServer(script, sessions)
  onTestFinished(() => {
    server.close()
    for (const { socket } of sessions) socket.destroy()
  })
  await once(server.listen(MYSQL_PORT, host), 'listening')
  const check = async () => summarize(await runCheck(MYSQL_PORT, { type: 'TCP' }, { host }))
  return { sessions, check }
}

/** Waits for the end of the first connection, and returns what the server has received. */
async function receivedBy(sessions: readonly Session[]): Promise<readonly Buffer[]> {
  await eventually(() => expect(sessions[0]?.socket.closed).toBe(true))
  return sessions[0]?.received ?? []
}

test.each<readonly [string, readonly Buffer[], readonly Buffer[]]>([
  ['refuses the login', [denial(2)], []],
  ['accepts the login', [packet(2, '\0\0\0')], [packet(0, '\x01')]],
  [
    'asks for another plugin',
    [packet(2, '\xfecaching_sha2_password\0salt'), denial(4)],
    [packet(3, '')],
  ],
  [
    'asks for a signature',
    [packet(2, '\xfeclient_ed25519\0salt'), denial(4)],
    [packet(3, '\0'.repeat(64))],
  ],
  [
    'keeps asking',
    [packet(2, '\xfeconstructor\0'), packet(4, '\x01more'), denial(6)],
    [packet(3, '')],
  ],
])('a TCP check ends the handshake with a MySQL server that %s', async (_, script, replies) => {
  const { sessions, check } = await startServer([GREETING, ...script])
  expect(await check()).toBe('passed')
  const [login, ...others] = await receivedBy(sessions)
  expect(login?.toString('latin1', 36)).toBe('cairn-tcp-check\0\0mysql_native_password\0')
  expect(others).toEqual(replies)
})

test.each([
  ['another protocol', Buffer.from('SSH-2.0-OpenSSH_9.2\r\n')],
  ['an error of MySQL', denial(0)],
  ['a flood', Buffer.alloc(100_000)],
])('a TCP check passes and sends nothing if port 3306 greets with %s', async (_, greeting) => {
  const { sessions, check } = await startServer([greeting])
  expect(await check()).toBe('passed')
  expect(await receivedBy(sessions)).toEqual([])
})

test('a TCP check passes at once if port 3306 is silent, and closes its connection later', async () => {
  const { sessions, check } = await startServer([])
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  expect(await check()).toBe('passed')
  vi.advanceTimersByTime(2_000)
  vi.useRealTimers()
  expect(await receivedBy(sessions)).toEqual([])
})

test('TCP checks keep at most eight connections to a server that delays logins', async () => {
  const { sessions, check } = await startServer([GREETING])
  for (let i = 0; i < 12; i++) expect(await check()).toBe('passed')
  await eventually(() => {
    expect(sessions.filter(({ socket }) => socket.closed)).toHaveLength(4)
    expect(sessions.filter(({ received }) => received.length > 0)).toHaveLength(8)
  })
})

test('a TCP check sends nothing on another port', async () => {
  const sessions: Session[] = []
  const port = await listen(createScriptedServer([GREETING, denial(2)], sessions))
  expect(summarize(await runCheck(port, { type: 'TCP' }))).toBe('passed')
  expect(await receivedBy(sessions)).toEqual([])
})
