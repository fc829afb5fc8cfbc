import { execFile, execFileSync } from 'node:child_process'
import { appendFileSync, chownSync, globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Client } from 'pg'
import { makeCertificate } from '../certificate.ts'
import { freePort } from '../free-port.ts'
import { guideAccount } from './guide-account.ts'
import { ServerProcess, type ListenAddress } from './process.ts'

export const POSTGRES_BIN: string | undefined = globSync('/usr/lib/postgresql/*/bin')
  .toSorted()
  .at(-1)

/** Whether the Debian package postgresql is installed. */
export const HAS_POSTGRES: boolean = POSTGRES_BIN !== undefined

/**
 * The user `cleartext` is asked for a cleartext password, `hashed` for MD5, and all others for
 * SCRAM. The user `plain` may not use TLS.
 */
const HBA = `local all all trust
local replication all trust
host replication postgres 127.0.0.0/8 trust
hostssl all plain 127.0.0.0/8 reject
host all hashed 127.0.0.0/8 md5
host all cleartext 127.0.0.0/8 password
host all all 127.0.0.0/8 scram-sha-256
`

/** Returns the account to run as, because PostgreSQL does not run as root. */
export function unprivilegedAccount(): { readonly uid: number; readonly gid: number } | undefined {
  if (process.getuid?.() !== 0) return undefined
  return { uid: idOfNobody('-u'), gid: idOfNobody('-g') }
}

function idOfNobody(flag: string): number {
  return Number(execFileSync('id', [flag, 'nobody'], { encoding: 'utf8' }))
}

/** A real PostgreSQL server in a temporary directory. */
export class Postgres implements AsyncDisposable {
  readonly host: string
  readonly port: number
  readonly #dir = mkdtempSync(join(tmpdir(), 'cairn-postgres-'))
  readonly #data = join(this.#dir, 'data')
  readonly #account = unprivilegedAccount()
  readonly #process = new ServerProcess()

  private constructor(host: string, port: number) {
    this.host = host
    this.port = port
    this.#chown(this.#dir)
  }

  /**
   * Starts a primary with the guide's account, and an unprivileged `check` with password `a check`.
   */
  static async start({ host = '127.0.0.1', port }: ListenAddress = {}): Promise<Postgres> {
    const server = new Postgres(host, port ?? (await freePort()))
    await server.#exec('initdb', '--no-sync', '--locale=C', '-U', 'postgres', '-D', server.#data)
    writeFileSync(join(server.#data, 'pg_hba.conf'), HBA)
    await server.start()
    await server.run(`create user "check" password 'a check'; ${guideAccount('PostgreSQL')}`)
    return server
  }

  /** Starts a streaming replica of this server. */
  async startReplica({ host = '127.0.0.1', port }: ListenAddress = {}): Promise<Postgres> {
    const replica = new Postgres(host, port ?? (await freePort()))
    await replica.follow(this)
    return replica
  }

  /** Discards this server's data and restarts it as a replica of `primary`. */
  async follow(primary: Postgres, host: string = primary.host): Promise<void> {
    await this.kill()
    rmSync(this.#data, { recursive: true, force: true })
    const source = ['-h', host, '-p', `${primary.port}`, '-U', 'postgres']
    await this.#exec('pg_basebackup', ...source, '-R', '--no-sync', '-c', 'fast', '-D', this.#data)
    await this.start()
  }

  /**
   * Restarts this server as a standby without a rewind. The setting says where its WAL comes from.
   */
  async attach(setting: string): Promise<void> {
    await this.kill()
    writeFileSync(join(this.#data, 'standby.signal'), '')
    this.#chown(join(this.#data, 'standby.signal'))
    await this.start('primary_conninfo=', 'wal_retrieve_retry_interval=200', setting)
  }

  /** The setting with which a standby streams from this server. */
  get asSource(): string {
    return `primary_conninfo=host=${this.host} port=${this.port} user=postgres`
  }

  get log(): string {
    return this.#process.log
  }

  /** Starts the server. Each setting has the form `name=value`. */
  async start(...settings: readonly string[]): Promise<void> {
    const flags = ['fsync=off', 'shared_buffers=8MB', ...settings].flatMap((flag) => ['-c', flag])
    const listen = ['-h', this.host, '-p', `${this.port}`, '-k', this.#dir]
    const argv = [`${POSTGRES_BIN}/postgres`, '-D', this.#data, ...listen, ...flags]
    await this.#process.start(argv, /ready to accept/, { ...this.#account, cwd: this.#dir })
  }

  /** Restarts the server with TLS, and returns the path of its self-signed certificate. */
  async restartWithTls(): Promise<string> {
    await this.stop()
    const { cert, key } = makeCertificate(this.#dir)
    this.#chown(key)
    const settings = `ssl=on\nssl_cert_file='${cert}'\nssl_key_file='${key}'\n`
    appendFileSync(join(this.#data, 'postgresql.conf'), settings)
    await this.start()
    return cert
  }

  /** Runs an SQL statement as the superuser and returns its rows. */
  async run(sql: string): Promise<readonly unknown[]> {
    const client = new Client({ host: this.#dir, port: this.port, user: 'postgres' })
    await client.connect()
    try {
      return (await client.query<Record<string, unknown>>(sql)).rows
    } finally {
      await client.end()
    }
  }

  async promote(): Promise<void> {
    await this.run('select pg_promote()')
  }

  /** Shuts down cleanly ("fast" mode). */
  stop(): Promise<void> {
    return this.#process.stop('SIGINT')
  }

  /** Ends all server processes without a checkpoint ("immediate" mode), as a crash does. */
  kill(): Promise<void> {
    return this.#process.stop('SIGQUIT')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
    rmSync(this.#dir, { recursive: true, force: true })
  }

  async #exec(program: string, ...args: readonly string[]): Promise<void> {
    await promisify(execFile)(`${POSTGRES_BIN}/${program}`, args, {
      ...this.#account,
      cwd: this.#dir,
    })
  }

  #chown(path: string): void {
    if (this.#account !== undefined) chownSync(path, this.#account.uid, this.#account.gid)
  }
}
