import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { expect, onTestFinished, test, vi } from 'vitest'
import { MYSQL_PORT } from '../../../src/adapters/probes/mysql-servers.ts'
import { eventually } from '../../support/eventually.ts'
import { runCheck, summarize } from './fixture.ts'

function packet(sequence: number, text: string): Buffer {
  return Buffer.concat([Buffer.of(text.length, 0, 0, sequence), Buffer.from(text, 'latin1')])
}

const GREETING = packet(0, '\n8.4.0\0')
const OTHER_PORT = 3307
const denial = (sequence: number): Buffer => packet(sequence, '\xff\x15\x04#28000Access denied')

/** The server's side of a connection. */
interface Session {
  readonly received: Buffer[]
  readonly socket: Socket
}

/** Sends the first packet at once, and each further one after a packet of the client. */
function createScriptedServer(script: readonly Buffer[], sessions: Session[], isHalfOpen: boolean) {
  return createServer({ allowHalfOpen: isHalfOpen }, (socket) => {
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

/** Listens at a loopback address that no other test uses. */
async function startServer(
  script: readonly Buffer[],
  port: number = MYSQL_PORT,
  isHalfOpen = false,
) {
  const host = `127.33.${randomInt(256)}.${randomInt(1, 255)}`
  const sessions: Session[] = []
  const server = createScriptedServer(script, sessions, isHalfOpen)
  onTestFinished(() => {
    server.close()
    for (const { socket } of sessions) socket.destroy()
  })
  await once(server.listen(port, host), 'listening')
  const check = async () => summarize(await runCheck(port, { type: 'TCP' }, { host }))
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
  ['a packet without a version', packet(0, '\n\x01\x02\0')],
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

/** Stops the timers of the checks, so that a busy host cannot make a greeting late. */
function freezeTimers(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
}

/** Waits until the server has accepted a connection, without a timer. */
async function whenSession(sessions: readonly Session[], index: number): Promise<Session> {
  for (;;) {
    const session = sessions[index]
    if (session !== undefined) return session
    await new Promise(setImmediate)
  }
}

async function whenClosed({ socket }: Session): Promise<void> {
  while (!socket.closed) await new Promise(setImmediate)
  // The check's side of the connection closes in the same turn of the event loop, or in the next.
  for (let turn = 0; turn < 3; turn++) await new Promise(setImmediate)
}

test('every TCP check ends the handshake with a MySQL server on another port', async () => {
  const { sessions, check } = await startServer([GREETING, denial(2)], OTHER_PORT)
  freezeTimers()
  for (let i = 0; i < 12; i++) {
    expect(await check()).toBe('passed')
    await whenClosed(await whenSession(sessions, i))
  }
  expect(sessions.map(({ received }) => received.length)).toEqual(Array(12).fill(1))
})

test('a greeting that comes after the first wait makes the next check wait longer', async () => {
  const { sessions, check } = await startServer([], OTHER_PORT, true)
  freezeTimers()
  await check()
  const first = await whenSession(sessions, 0)
  vi.advanceTimersByTime(200)
  await once(first.socket, 'end')
  first.socket.end(GREETING)
  await whenClosed(first)

  await check()
  const second = await whenSession(sessions, 1)
  vi.advanceTimersByTime(1_500)
  second.socket.write(GREETING)
  await once(second.socket, 'data')
  expect(second.received[0]?.toString('latin1')).toContain('cairn-tcp-check')
})

test('only the first check keeps a silent server waiting, but MySQL is noticed in its place', async () => {
  const script: Buffer[] = []
  const { sessions, check } = await startServer(script, OTHER_PORT)
  freezeTimers()
  await check()
  vi.advanceTimersByTime(200)
  await whenClosed(await whenSession(sessions, 0))

  for (let i = 1; i < 25; i++) {
    if (i === 12) script.push(GREETING, denial(2))
    await check()
    vi.advanceTimersByTime(1)
    await whenClosed(await whenSession(sessions, i))
  }
  const hasLogin = sessions.map(({ received }) => received.length > 0)
  expect(hasLogin.slice(0, 20)).not.toContain(true)
  expect(hasLogin.slice(21)).not.toContain(false)
})
