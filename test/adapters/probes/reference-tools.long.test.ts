// Runs each check beside the server's own client. They agree unless the manual lists a difference.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs'
import { createServer as createHttps } from 'node:https'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ServerCredentials } from '@grpc/grpc-js'
import { HealthImplementation, protoPath } from 'grpc-health-check'
import { describe, expect, test } from 'vitest'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { makeCertificate } from '../../support/certificate.ts'
import { HAS_MARIADB, MariaDb } from '../../support/databases/mariadb.ts'
import { HAS_MYSQL, MYSQL_CLIENT, MysqlGroupNode } from '../../support/databases/mysql-group.ts'
import { HAS_PGBOUNCER, PgBouncer } from '../../support/databases/pgbouncer.ts'
import { HAS_POSTGRES, Postgres, POSTGRES_BIN } from '../../support/databases/postgres.ts'
import { hasProgram, notice } from '../../support/databases/process.ts'
import { HAS_REDIS, Redis } from '../../support/databases/redis.ts'
import { createKeyPair, listen, runCheck } from './fixture.ts'
import { startGrpc } from './grpc-server.ts'
import { HAS_PROXIES, startProxy } from './proxies.ts'

const HAS_CURL = hasProgram('curl')
const GRPCURL = fileURLToPath(new URL('../../../.cache/grpcurl/bin/grpcurl', import.meta.url))
const HAS_GRPCURL = existsSync(GRPCURL) && HAS_PROXIES
const HAS_ORACLE = HAS_MYSQL && existsSync(MYSQL_CLIENT)
const PASSWORDS = ['a check', 'wrong']

/** Collects the cases in which a check and a tool disagree. */
class Comparison {
  readonly differences: string[] = []
  lastError = ''
  readonly #outcomes = new Set<boolean>()

  async add(label: string, port: number, check: object, tool: readonly string[]): Promise<void> {
    const { checker } = parseCheck(check)
    if (checker.type === 'NONE') throw new Error('no check')
    const [program = '', ...args] = tool
    // The check goes first, so that it gains nothing from a login that the server has cached.
    const { outcome, error } = await runCheck(port, checker)
    const [code] = await once(spawn(program, args, { stdio: 'ignore' }), 'exit')
    this.lastError = error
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

test.skipIf(!HAS_ORACLE)(
  `mysql agrees with Oracle's client ${notice(HAS_ORACLE, 'mysql-server or mysql-client')}`,
  async () => {
    await using server = await MysqlGroupNode.start('127.0.0.1')
    await server.run(`create user old identified with sha256_password by 'a check';
    create user secure identified by 'a check' require ssl;
    create user certified identified by 'a check' require x509;
    create user expired identified by 'a check' password expire;
    create user locked identified by 'a check' account lock`)
    const comparison = new Comparison()
    const compare = async (users: readonly string[], flag: string): Promise<void> => {
      for (const user of users) {
        for (const password of PASSWORDS) {
          // This empties the cache of caching_sha2_password, as a restart does.
          await server.run('flush privileges')
          const client = [MYSQL_CLIENT, '--no-defaults', '-h127.0.0.1', `-P${server.port}`, flag]
          client.push(`-u${user}`, `-p${password}`, '-e', 'select 1')
          const check = { type: 'mysql', user, password }
          await comparison.add(`${user} ${flag}`, server.port, check, client)
        }
      }
    }
    const users = ['check', 'old', 'secure', 'certified', 'expired', 'locked']
    await compare(users, '--get-server-public-key')
    await server.enableTls()
    await compare(users, '--ssl-mode=PREFERRED')
    comparison.expect()
  },
)

test.skipIf(!HAS_GRPCURL)(
  `grpc agrees with grpcurl ${notice(HAS_GRPCURL, 'grpcurl')}`,
  async () => {
    using dir = mkdtempDisposableSync(join(tmpdir(), 'cairn-grpcurl-'))
    const { cert, key } = makeCertificate(dir.path)
    const pair = { cert_chain: readFileSync(cert), private_key: readFileSync(key) }
    const health = new HealthImplementation({ '': 'SERVING', down: 'NOT_SERVING' })
    const plain = await startGrpc(ServerCredentials.createInsecure(), health)
    const secure = await startGrpc(ServerCredentials.createSsl(null, [pair]), health)
    const mutual = await startGrpc(
      ServerCredentials.createSsl(pair.cert_chain, [pair], true),
      health,
    )
    await using proxy = await startProxy('nginx grpc', plain)
    const comparison = new Comparison()
    const compare = (port: number, check: object, flags: string, service = ''): Promise<void> => {
      const proto = `-import-path ${dirname(protoPath)} -proto health.proto`
      const call = `-d '{"service":"${service}"}' 127.0.0.1:${port} grpc.health.v1.Health/Check`
      // grpcurl exits with 0 for every health status.
      const script = `${GRPCURL} ${proto} ${flags} ${call} | grep -q '"SERVING"'`
      const label = flags.replaceAll(dir.path, '')
      return comparison.add(label, port, { type: 'grpc', service, ...check }, ['sh', '-c', script])
    }
    for (const service of ['', 'down', 'unknown']) await compare(plain, {}, '-plaintext', service)
    await compare(await startGrpc(ServerCredentials.createInsecure()), {}, '-plaintext')
    await compare(plain, { tls: true }, '-insecure')
    await compare(secure, { tls: true }, '-insecure')
    await compare(secure, { verify: true }, '')
    const ca = pair.cert_chain.toString()
    await compare(secure, { ca }, `-cacert ${cert}`)
    for (const name of ['localhost', 'other.test']) {
      await compare(secure, { ca, server_name: name }, `-cacert ${cert} -servername ${name}`)
    }
    await compare(proxy.port, {}, '-plaintext')
    await compare(proxy.port, { authority: 'shop.test' }, '-plaintext -authority shop.test')
    await compare(mutual, { tls: true }, `-insecure -cert ${cert} -key ${key}`)
    // In TLS 1.3, the server rejects the client late, so a reset may overtake its alert.
    expect(['tls_handshake', 'reset']).toContain(comparison.lastError)
    comparison.expect(`-insecure -cert /cert.pem -key /key.pem: ${comparison.lastError}`)
  },
)

interface Database extends AsyncDisposable {
  readonly port: number
  kill(): Promise<void>
}

/** Each server has the user `check` with the password `a check`. */
const DATABASES = [
  {
    type: 'postgres',
    isInstalled: HAS_POSTGRES,
    start: async (): Promise<Database> => {
      const server = await Postgres.start()
      await server.restartWithTls()
      return server
    },
    tool: psqlAt,
  },
  {
    type: 'mysql',
    isInstalled: HAS_MARIADB,
    start: (): Promise<Database> => MariaDb.start(),
    tool: (port: number, password: string): readonly string[] => {
      const login = ['-ucheck', `-p${password}`]
      return ['mariadb', '--no-defaults', '-h127.0.0.1', `-P${port}`, ...login, '-e', 'select 1']
    },
  },
  {
    type: 'redis',
    isInstalled: HAS_REDIS,
    start: async (): Promise<Database> => {
      const server = await Redis.start()
      await server.run('ACL', 'SETUSER', 'check', 'on', '>a check', '+ping')
      await server.run('CONFIG', 'SET', 'requirepass', 'other')
      return server
    },
    tool: (port: number, password: string): readonly string[] => {
      const login = ['--user', 'check', '--pass', password]
      return ['redis-cli', '-e', '-h', '127.0.0.1', '-p', `${port}`, ...login, 'PING']
    },
  },
]

function psqlAt(port: number, password: string): readonly string[] {
  const target = `host=127.0.0.1 port=${port} dbname=postgres user=check password='${password}'`
  return [`${POSTGRES_BIN}/psql`, '-Xwc', 'select 1', target]
}

describe.skipIf(!HAS_PROXIES)(`behind a proxy ${notice(HAS_PROXIES, 'haproxy or nginx')}`, () => {
  for (const { type, isInstalled, start, tool } of DATABASES) {
    test.skipIf(!isInstalled)(`${type} agrees with its client, but tcp does not`, async () => {
      await using server = await start()
      await using haproxy = await startProxy('haproxy', server.port)
      await using nginx = await startProxy('nginx stream', server.port)
      const comparison = new Comparison()
      const compare = (port: number, password: string): Promise<void> =>
        comparison.add(password, port, { type, user: 'check', password }, tool(port, password))
      for (const { port } of [haproxy, nginx]) {
        for (const password of PASSWORDS) await compare(port, password)
      }
      await server.kill()
      for (const { port } of [haproxy, nginx]) {
        await compare(port, 'a check')
        expect(comparison.lastError).toBe('reset')
        await comparison.add('tcp', port, { type: 'tcp' }, tool(port, 'a check'))
      }
      comparison.expect('tcp: passed', 'tcp: passed')
    })
  }
})

test.skipIf(!HAS_PGBOUNCER || !HAS_POSTGRES)(
  `behind PgBouncer, postgres agrees with psql if it logs in ${notice(HAS_PGBOUNCER, 'pgbouncer')}`,
  async () => {
    await using server = await Postgres.start()
    await using pooler = await PgBouncer.start(server, 'query_wait_timeout = 1')
    const { port } = pooler
    const comparison = new Comparison()
    const compare = (password: string): Promise<void> => {
      const check = { type: 'postgres', user: 'check', password }
      return comparison.add(
        password || 'no login',
        port,
        check,
        psqlAt(port, password || 'a check'),
      )
    }
    for (const password of [...PASSWORDS, '']) await compare(password)
    await server.kill()
    await compare('a check')
    expect(comparison.lastError).toBe('pooler_no_server')
    await compare('')
    comparison.expect('no login: passed')
  },
)
