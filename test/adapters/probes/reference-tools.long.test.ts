// Runs each check beside the server's own client. They agree unless the manual lists a difference.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer as createHttps } from 'node:https'
import { createServer } from 'node:net'
import { expect, test } from 'vitest'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { HAS_MARIADB, MariaDb } from '../../support/databases/mariadb.ts'
import { HAS_POSTGRES, Postgres, POSTGRES_BIN } from '../../support/databases/postgres.ts'
import { hasProgram, notice } from '../../support/databases/process.ts'
import { HAS_REDIS, Redis } from '../../support/databases/redis.ts'
import { createKeyPair, listen, runCheck } from './fixture.ts'

const HAS_CURL = hasProgram('curl')
const PASSWORDS = ['a check', 'wrong']

/** Collects the cases in which a check and a tool disagree. */
class Comparison {
  readonly differences: string[] = []
  readonly #outcomes = new Set<boolean>()

  async add(label: string, port: number, check: object, tool: readonly string[]): Promise<void> {
    const { checker } = parseCheck(check)
    if (checker.type === 'NONE') throw new Error('no check')
    const [program = '', ...args] = tool
    const exit = once(spawn(program, args, { stdio: 'ignore' }), 'exit')
    const [{ outcome, error }, [code]] = await Promise.all([runCheck(port, checker), exit])
    this.#outcomes.add(code === 0)
    if ((outcome === 'passed') !== (code === 0))
      this.differences.push(`${label}: ${error || outcome}`)
  }

  /** Asserts the differences, and that the tool both succeeded and failed. */
  expect(...differences: readonly string[]): void {
    expect([this.differences, this.#outcomes.size]).toEqual([differences, 2])
  }
}

test.skipIf(!HAS_POSTGRES)(
  `postgres agrees with psql ${notice(HAS_POSTGRES, 'postgresql')}`,
  async () => {
    await using server = await Postgres.start()
    await server.run(`create user cleartext password 'a check'; create user plain password 'a check';
    set password_encryption = md5; create user hashed password 'a check'`)
    const comparison = new Comparison()
    const compare = async (modes: Readonly<Record<string, object>>): Promise<void> => {
      for (const [mode, options] of Object.entries(modes)) {
        for (const user of ['check', 'hashed', 'cleartext', 'plain']) {
          for (const password of PASSWORDS) {
            const target = `host=127.0.0.1 port=${server.port} dbname=postgres sslmode=${mode}`
            const login = `user=${user} password='${password}'`
            const psql = [`${POSTGRES_BIN}/psql`, '-Xwc', 'select 1', `${target} ${login}`]
            const check = { type: 'postgres', user, password, ...options }
            await comparison.add(`${user} ${mode}`, server.port, check, psql)
          }
        }
      }
    }
    const modes = { prefer: {}, disable: { tls: false }, require: { tls: true } }
    await compare(modes)
    const file = await server.restartWithTls()
    await compare({
      ...modes,
      [`verify-full sslrootcert=${file}`]: { ca: readFileSync(file, 'utf8') },
    })
    comparison.expect(
      ...['prefer', 'disable', 'disable'].map((mode) => `cleartext ${mode}: cleartext_password`),
    )
  },
)

test.skipIf(!HAS_REDIS)(
  `redis agrees with redis-cli ${notice(HAS_REDIS, 'redis-server')}`,
  async () => {
    await using server = await Redis.start()
    const tlsPort = await server.restartWithTls()
    await server.run('ACL', 'SETUSER', 'check', 'on', '>a check', '+ping')
    await server.run('CONFIG', 'SET', 'requirepass', 'a check')
    const comparison = new Comparison()
    const modes = [
      [{}, []],
      [{ tls: true }, ['--tls', '--insecure']],
      [{ verify: true }, ['--tls']],
    ] as const
    for (const port of [server.port, tlsPort]) {
      for (const [options, flags] of modes) {
        // A plain Redis waits forever for the rest of a handshake.
        if (port === server.port && flags.length > 0) continue
        for (const [user, password] of PASSWORDS.flatMap((text) => [
          ['', text] as const,
          ['check', text] as const,
        ])) {
          const login = [...(user === '' ? [] : ['--user', user]), '--pass', password]
          const cli = [
            'redis-cli',
            '-e',
            '-h',
            '127.0.0.1',
            '-p',
            `${port}`,
            ...flags,
            ...login,
            'PING',
          ]
          await comparison.add(
            cli.join(' '),
            port,
            { type: 'redis', user, password, ...options },
            cli,
          )
        }
      }
    }
    comparison.expect()
  },
)

test.skipIf(!HAS_MARIADB)(
  `mysql agrees with mariadb ${notice(HAS_MARIADB, 'mariadb-server')}`,
  async () => {
    await using server = await MariaDb.start()
    await server.run(`install soname 'auth_ed25519';
    create user curve identified via ed25519 using password('a check');
    create user secure identified by 'a check' require ssl`)
    const comparison = new Comparison()
    const compare = async (...flags: readonly string[]): Promise<void> => {
      for (const user of ['check', 'curve', 'secure']) {
        for (const password of PASSWORDS) {
          const client = ['mariadb', '--no-defaults', '-h127.0.0.1', `-P${server.port}`, ...flags]
          client.push(`-u${user}`, `-p${password}`, '-e', 'select 1')
          await comparison.add(user, server.port, { type: 'mysql', user, password }, client)
        }
      }
    }
    await compare()
    await server.stop()
    await server.startWithTls()
    await compare('--ssl')
    comparison.expect('curve: login_method', 'curve: login_method')
  },
)

test.skipIf(!HAS_CURL)(`http and https agree with curl ${notice(HAS_CURL, 'curl')}`, async () => {
  const comparison = new Comparison()
  const curl = ['curl', '-qf', '--noproxy', '*']
  for (const response of [
    'HTTP/1.1 200 OK\nA: b\n\nup\n',
    'HTTP/1.0 200\r\nA: b;\r\n c\r\nD e : f\r\n\r\n',
    'HTTP/1.1 200 OK\r\nContent-Length: 0\r\nContent-Length: 0\r\n\r\n',
    'HTTP/1.1 200 OK\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n',
    `HTTP/1.1 200 OK\r\n${`A: ${'b'.repeat(999)}\r\n`.repeat(50)}\r\n`,
    'HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\n\r\n',
    'HTTP/1.1 503 Down\n\n',
    'up\n',
    '',
  ]) {
    const port = await listen(
      createServer((socket) => socket.once('data', () => socket.end(response))),
    )
    await comparison.add(response, port, { type: 'http' }, [...curl, `http://127.0.0.1:${port}`])
  }
  const port = await listen(createHttps(createKeyPair(), (_, response) => response.end()))
  const url = `https://127.0.0.1:${port}`
  await comparison.add('any', port, { type: 'https' }, [...curl, '--insecure', url])
  await comparison.add('verified', port, { type: 'https', verify: true }, [...curl, url])
  comparison.expect()
})
