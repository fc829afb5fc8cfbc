import { createServer, type Socket } from 'node:net'
import { describe, expect, test, vi } from 'vitest'
import { checkRole } from '../../../src/adapters/probes/mysql-role.ts'
import { ProbeThread } from '../../../src/adapters/probes/probe-thread.ts'
import type { HealthCheck } from '../../../src/core/health/check.ts'
import type { Checker } from '../../../src/core/registry/checkers/checker.ts'
import { eventually } from '../../support/eventually.ts'
import { listen, loopbackEndpoint, runCheck, summarize } from './fixture.ts'

type Reply = string | ((request: string) => string)

/**
 * Starts a server that sends the next reply for each chunk that it receives. `received` resolves
 * when the client has closed the connection.
 */
async function startMock(...replies: readonly Reply[]) {
  const { promise: received, resolve } = Promise.withResolvers<string>()
  const server = createServer((socket: Socket) => {
    const requests: string[] = []
    socket.setEncoding('latin1').on('data', (request: string) => {
      const reply = replies[requests.push(request) - 1] ?? ''
      socket.write(typeof reply === 'string' ? reply : reply(request), 'latin1')
    })
    socket.once('close', () => resolve(requests.join('')))
  })
  return { port: await listen(server), received }
}

function int32(value: number): string {
  return Buffer.from(value.toString(16).padStart(8, '0'), 'hex').toString('latin1')
}

function message(type: string, body: string): string {
  return type + int32(body.length + 4) + body
}

describe('PostgreSQL', () => {
  const CHECKER: Checker<'POSTGRES'> = {
    type: 'POSTGRES',
    user: 'u',
    password: 'secret',
    database: '',
  }
  const auth = (code: number, data = ''): string => message('R', int32(code) + data)
  const error = (code: string, fields = ''): string =>
    message('E', `SFATAL\0C${code}\0Mtext\0${fields}\0`)
  const READY = message('Z', 'I')
  const LOGGED_IN = auth(0) + message('S', 'in_hot_standby\0off\0') + READY
  const SCRAM = auth(10, 'SCRAM-SHA-256\0\0')
  const challenge = (rounds: number, times = 1): Reply => {
    return (request) =>
      auth(11, `r=${request.split('r=')[1]}x,s=c2FsdA==,i=${rounds}`).repeat(times)
  }
  /** The response to a query whose one row has a boolean and then texts. */
  const row = (...values: readonly string[]): string => {
    const count = int32(values.length).slice(2)
    const columns = values.map(
      (_, i) => `c\0${int32(0)}\0\0${int32(i ? 25 : 16)}\0\0${int32(0)}\0\0`,
    )
    const data = values.map((value) => int32(value.length) + value)
    const rows = message('T', count + columns.join('')) + message('D', count + data.join(''))
    return rows + message('C', 'SELECT 1\0') + READY
  }

  test.each<[string, readonly Reply[], string]>([
    ['is not in recovery', ['N', LOGGED_IN, row('f')], 'passed primary'],
    ['repeats an old role at login', ['N', LOGGED_IN, row('t')], 'passed replica'],
    [
      'rejects the password',
      ['N', error('28P01', 'Rauth_failed\0')],
      'failed postgres_28P01 login',
    ],
    ['is full', ['N', error('53300', 'RInitProcess\0')], 'failed postgres_53300 connections'],
    ['is a pooler that copies an SQLSTATE', ['N', error('53300')], 'failed postgres_53300'],
    ['is starting up', ['N', error('57P03')], 'failed postgres_57P03'],
    [
      'rejects the user after AuthenticationOk',
      ['N', auth(0) + error('28000')],
      'failed postgres_28000',
    ],
    ['sends text as its SQLSTATE', ['N', error('<b>hello')], 'failed protocol'],
    ['responds with HTTP', ['HTTP/1.1 400 Bad Request\r\n\r\n'], 'failed protocol'],
    ['sends plain text after accepting TLS', [`S${LOGGED_IN}`], 'failed protocol'],
    ['accepts TLS but does not use it', ['S', LOGGED_IN], 'failed tls_handshake'],
    ['makes the parser throw', ['N', auth(99)], 'failed protocol'],
    ['sends a row without a query', ['N', row('t')], 'failed protocol'],
    [
      'sends an endless message',
      ['N', `S${int32(2 ** 30)}${'x'.repeat(200_000)}`],
      'failed too_long',
    ],
    [
      'demands too many SCRAM iterations',
      ['N', SCRAM, challenge(100_001)],
      'failed authentication',
    ],
    ['repeats the SCRAM challenge', ['N', SCRAM, challenge(4_096, 100)], 'failed protocol'],
  ])('a server that %s', async (_, replies, expected) => {
    const { port } = await startMock(...replies)
    expect(summarize(await runCheck(port, CHECKER))).toBe(expected)
  })

  test.each([
    ['is denied', [error('42501') + READY, error('42501') + READY]],
    ['hangs', []],
    ['breaks the protocol', [auth(99)]],
  ])('a primary passes although the query for its evidence %s', async (_, replies) => {
    const { port } = await startMock('N', LOGGED_IN, row('f', 'off'), ...replies)
    expect(summarize(await runCheck(port, CHECKER, { reportsRole: true }))).toBe('passed primary')
  })

  test('a cleartext password is never sent without TLS', async () => {
    const { port, received } = await startMock('N', auth(3))
    expect(summarize(await runCheck(port, CHECKER))).toBe('failed cleartext_password')
    expect(await received).not.toContain('secret')
  })

  test.each([
    ['requests a password', SCRAM, 'passed'],
    ['rejects the default user', error('28000'), 'passed'],
    ['is starting up', error('57P03'), 'failed postgres_57P03'],
  ])('without a login, a server that %s', async (_, reply, expected) => {
    const { port } = await startMock('N', reply)
    expect(summarize(await runCheck(port, { ...CHECKER, user: '', password: '' }))).toBe(expected)
  })

  test('PG* environment variables have no effect', async ({ onTestFinished }) => {
    onTestFinished(() => void vi.unstubAllEnvs())
    for (const name of ['PGOPTIONS', 'PGREPLICATION', 'PGPASSWORD']) vi.stubEnv(name, 'inherited')
    const { port, received } = await startMock('N', LOGGED_IN, row('f'))
    const check = { endpoint: loopbackEndpoint(port), checker: CHECKER, needsRole: false }
    await new Promise((resolve) => void new ProbeThread('test').probe(check, resolve))
    expect(await received).toContain('cairn-check')
    expect(await received).not.toContain('inherited')
  })

  test('a server that never responds fails within the timeout of the check', async () => {
    const { port } = await startMock()
    // A check is untried while the worker starts or the machine is busy.
    await eventually(async () => {
      const result = await runCheck(port, { ...CHECKER, timeoutMs: 500 })
      expect(summarize(result)).toBe('failed no_answer')
    })
  })

  test('a check that waited too long for the worker is untried, not failed', async () => {
    const { port } = await startMock()
    const endpoint = { ...loopbackEndpoint(port), timeoutMs: 1 }
    const check = { endpoint, checker: CHECKER, needsRole: false }
    const result = await new Promise((resolve) => void new ProbeThread('new').probe(check, resolve))
    expect(result).toEqual({ outcome: 'untried', error: 'busy' })
  })

  test('preparing a thread waits for its worker, once for each type of check', async () => {
    const { port } = await startMock('N', LOGGED_IN, row('f'))
    const thread = new ProbeThread('prepared')
    const preparation = thread.prepare('POSTGRES')
    expect(thread.prepare('POSTGRES')).toBe(preparation)
    const nextTick = new Promise((resolve) => void setImmediate(resolve, 'starting'))
    expect(await Promise.race([preparation, nextTick])).toBe('starting')
    await preparation
    const check = { endpoint: loopbackEndpoint(port), checker: CHECKER, needsRole: false }
    const result = await new Promise((resolve) => void thread.probe(check, resolve))
    expect(result).toMatchObject({ outcome: 'passed' })
  })
})

test.each([{}, { tls: false }])('PostgreSQL cannot fork for a check with %j', async (options) => {
  const { port } = await startMock('Ecould not fork new process for connection: text\n\0')
  const checker = { type: 'POSTGRES', user: 'u', password: 'p', database: '', ...options } as const
  expect(summarize(await runCheck(port, checker))).toBe('failed cannot_fork connections')
})

test.each<HealthCheck['checker']>([
  { type: 'POSTGRES', user: 'u', password: 'p', database: '' },
  { type: 'MYSQL', user: 'u', password: 'p', command: 'select 1' },
  { type: 'REDIS', user: '', password: '' },
  { type: 'PATRONI' },
])('$type checks keep two connections to a server that never answers', async (checker) => {
  const sockets: Socket[] = []
  const port = await listen(createServer((socket) => sockets.push(socket.resume())))
  let unanswered = 0
  await eventually(async () => {
    const { error } = await runCheck(port, { ...checker, timeoutMs: 50 })
    if (error === 'no_answer') unanswered++
    expect(unanswered).toBeGreaterThan(3)
  })
  expect(sockets.filter(({ closed }) => !closed)).toHaveLength(2)
})

function replicaRole(state: string): string {
  return `*5\r\n$5\r\nslave\r\n$1\r\nh\r\n:1\r\n$${state.length}\r\n${state}\r\n:0\r\n`
}

describe('Redis', () => {
  const CHECKER = { type: 'REDIS', user: '', password: '' } as const
  const MASTER = '*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n'

  test.each([
    ['is a primary', `+PONG\r\n${MASTER}`, 'passed primary'],
    ['is a replica', `+PONG\r\n${replicaRole('connected')}`, 'passed replica'],
    ['is synchronizing', `+PONG\r\n${replicaRole('sync')}`, 'failed replica_disconnected replica'],
    ['cannot save', `-MISCONF text\r\n${MASTER}`, 'failed cannot_save primary'],
    ['is loading', `-LOADING text\r\n${MASTER}`, 'failed loading primary'],
    ['is a sentinel', '+PONG\r\n*2\r\n$8\r\nsentinel\r\n*0\r\n', 'passed'],
    ['has disabled ROLE', '+PONG\r\n-ERR unknown command\r\n', 'passed'],
    [
      'has too many clients',
      '-ERR max number of clients reached\r\n',
      'failed too_many_connections connections',
    ],
    ['wants a login', '-NOAUTH text\r\n-NOAUTH text\r\n', 'failed authentication login'],
    ['nests arrays without end', `+PONG\r\n${'*1\r\n'.repeat(999)}`, 'failed protocol'],
    ['reports an unknown role', '+PONG\r\n*1\r\n$1\r\nx\r\n', 'failed protocol'],
    ['responds with HTTP', 'HTTP/1.1 400 Bad Request\r\n\r\n', 'failed protocol'],
    ['sends an endless line', 'x'.repeat(100_000), 'failed too_long'],
  ])('a server that %s', async (_, reply, expected) => {
    const { port } = await startMock(reply)
    expect(summarize(await runCheck(port, CHECKER))).toBe(expected)
  })

  test('a proxy that closes the connection at ROLE passes, unless the role is needed', async () => {
    let rejections = 0
    const proxy = createServer((socket) => {
      socket.on('data', (command) => {
        if (command.includes('ROLE')) {
          rejections++
          socket.destroy()
        } else socket.write('+PONG\r\n')
      })
    })
    const port = await listen(proxy)
    for (const _ of [1, 2]) expect(summarize(await runCheck(port, CHECKER))).toBe('passed')
    expect(rejections).toBe(1)
    expect(summarize(await runCheck(port, CHECKER, { reportsRole: true }))).toBe('failed reset')
  })

  test('a denied INFO is not repeated with the next check', async () => {
    const { port } = await startMock(`+PONG\r\n${MASTER}`, () => `-NOPERM ${++denials}\r\n`)
    let denials = 0
    for (const _ of [1, 2]) {
      expect(summarize(await runCheck(port, CHECKER, { reportsRole: true }))).toBe('passed primary')
    }
    expect(denials).toBe(1)
  })

  test('a line break in the password does not start a command', async () => {
    const { port, received } = await startMock(`+OK\r\n+PONG\r\n${MASTER}`)
    await runCheck(port, { ...CHECKER, password: 'a\r\nb' })
    expect(await received).toContain('*2\r\n$4\r\nAUTH\r\n$4\r\na\r\nb\r\n*1\r\n$4\r\nPING')
  })
})

describe('MySQL', () => {
  const GROUP = { group_replication_group_name: 'g', server_uuid: '0' }

  test.each<[Record<string, string>, string | undefined, string]>([
    [{}, undefined, 'passed primary'],
    [{ read_only: 'ON' }, undefined, 'passed replica'],
    [{ read_only: 'NO_LOCK_NO_ADMIN' }, undefined, 'passed replica'],
    [{ super_read_only: 'ON' }, undefined, 'passed replica'],
    [{ innodb_read_only: 'ON' }, undefined, 'passed replica'],
    [{ transaction_read_only: 'ON' }, undefined, 'failed read_only'],
    [{ wsrep_cluster_status: 'non-Primary' }, undefined, 'failed no_quorum'],
    [{ wsrep_cluster_status: 'Primary', wsrep_ready: 'OFF' }, undefined, 'failed loading'],
    [{ wsrep_ready: 'ON', wsrep_local_state: '3' }, undefined, 'failed loading'],
    [{ wsrep_ready: 'ON', wsrep_local_state: '2' }, undefined, 'passed primary'],
    [{ ...GROUP, read_only: 'ON' }, 'RECOVERING ONLINE ONLINE', 'failed loading'],
    [{ ...GROUP, read_only: 'ON' }, 'UNHEARD_OF ONLINE ONLINE', 'failed no_quorum'],
    [GROUP, undefined, 'passed primary'],
    [GROUP, 'OFFLINE', 'passed primary'],
    [GROUP, 'ONLINE RECOVERING UNREACHABLE', 'passed primary'],
    [GROUP, 'ONLINE UNREACHABLE', 'failed no_quorum'],
    [{ ...GROUP, read_only: 'ON' }, 'ERROR', 'failed no_quorum'],
  ])('a server with %j and the group members %s is %s', async (variables, states, expected) => {
    const members = states
      ?.split(' ')
      .map((state, i) => ({ member_id: `${i}`, member_state: state }))
    const state = new Map(Object.entries({ read_only: 'OFF', ...variables }))
    const session = { queryIfAllowed: () => Promise.resolve(members) }
    expect(summarize(await checkRole(session, state))).toBe(expected)
  })

  test('a server that responds with HTTP fails the check', async () => {
    const server = createServer((socket) => socket.resume().end('HTTP/1.1 400 Bad Request\r\n\r\n'))
    const checker = { type: 'MYSQL', user: 'a', password: 'b', command: 'select 1' } as const
    expect(await runCheck(await listen(server), checker)).toMatchObject({ outcome: 'failed' })
  })
})
