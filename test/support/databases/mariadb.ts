import { execFile } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { chmodSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { createConnection } from 'mysql2/promise'
import { makeCertificate } from '../certificate.ts'
import { eventually } from '../eventually.ts'
import { freePort } from '../free-port.ts'
import { guideAccount } from './guide-account.ts'
import { hasProgram, ServerProcess, type ListenAddress } from './process.ts'

/** Whether the Debian package mariadb-server is installed. */
export const HAS_MARIADB: boolean = hasProgram('mariadbd') && hasProgram('mariadb-install-db')

const GALERA = '/usr/lib/galera/libgalera_smm.so'

export const HAS_GALERA: boolean = HAS_MARIADB && existsSync(GALERA)

/** Every server creates these accounts itself, so they are not written to the binary log. */
const ACCOUNTS = `set sql_log_bin = 0;
create user 'check'@'%' identified by 'a check';
${guideAccount('MariaDB')};
create user 'replica'@'%' identified by 'a replica';
grant replication slave on *.* to 'replica'@'%'`

/** A real MariaDB server in a temporary directory. It can be stopped and restarted. */
export class MariaDb implements AsyncDisposable {
  readonly host: string
  readonly port: number
  readonly #dir = mkdtempSync(join(tmpdir(), 'cairn-mariadb-'))
  readonly #serverId = randomInt(1, 2 ** 31)
  readonly #process = new ServerProcess()
  #user = 'root'

  private constructor(host: string, port: number) {
    this.host = host
    this.port = port
  }

  /**
   * Starts a server with the guide's account, and an unprivileged `check` with password `a check`.
   */
  static async start({ host = '127.0.0.1', port }: ListenAddress = {}): Promise<MariaDb> {
    const server = new MariaDb(host, port ?? (await freePort()))
    chmodSync(server.#dir, 0o755)
    const quick = ['--skip-test-db', '--auth-root-authentication-method=normal']
    await promisify(execFile)('mariadb-install-db', [...server.#baseFlags(), ...quick])
    await server.start()
    await server.run(ACCOUNTS)
    return server
  }

  /** Starts a read-only replica of this server. */
  async startReplica(address: ListenAddress = {}): Promise<MariaDb> {
    const replica = await MariaDb.start(address)
    await replica.follow(this)
    return replica
  }

  /** Makes this server a read-only replica of `primary`. */
  async follow({ host, port }: MariaDb): Promise<void> {
    await this.run(`set global read_only = on; stop slave;
      change master to master_host = '${host}', master_port = ${port}, master_user = 'replica',
        master_password = 'a replica', master_use_gtid = current_pos;
      start slave`)
  }

  async promote(): Promise<void> {
    await this.run('stop slave; reset slave all; set global read_only = off')
  }

  get log(): string {
    return this.#process.log
  }

  /** Starts the server. It is writable unless the flags include `--read-only`. */
  async start(...flags: readonly string[]): Promise<void> {
    const listen = [
      `--socket=${this.#socket}`,
      `--port=${this.port}`,
      `--bind-address=${this.host}`,
    ]
    const replication = [`--server-id=${this.#serverId}`, '--log-bin=bin', '--log-slave-updates']
    const small = ['--skip-name-resolve', '--innodb-buffer-pool-size=8M']
    const argv = ['mariadbd', ...this.#baseFlags(), ...listen, ...replication, ...small, ...flags]
    await this.#process.start(argv, /ready for connections/, {
      env: { ...process.env, TMPDIR: this.#dir },
    })
  }

  /** Starts the server with a newly generated certificate and requires TLS from all clients. */
  async startWithTls(): Promise<void> {
    const { cert, key } = makeCertificate(this.#dir)
    await this.start(`--ssl-cert=${cert}`, `--ssl-key=${key}`, '--require-secure-transport=ON')
  }

  /**
   * Restarts the server as a Galera node that joins `seed`, or founds a cluster if `seed` is empty.
   * Returns the node's own address as a seed.
   */
  async restartInGalera(seed: string, options: string): Promise<string> {
    await this.stop()
    // If root runs rsync, which copies the seed's data, it writes as the user `nobody`.
    if (process.getuid?.() === 0) {
      this.#user = 'nobody'
      await promisify(execFile)('chown', ['-R', this.#user, this.#dir])
    }
    const freeAddress = async (): Promise<string> => `${this.host}:${await freePort()}`
    const address = await freeAddress()
    const listen = `gmcast.listen_addr=tcp://${address};ist.recv_addr=${await freeAddress()}`
    await this.start(
      '--wsrep-on=ON',
      '--binlog-format=ROW',
      `--wsrep-sst-receive-address=${await freeAddress()}`,
      `--wsrep-provider=${GALERA}`,
      `--wsrep-cluster-address=gcomm://${seed}`,
      `--wsrep-node-address=${address}`,
      `--wsrep-provider-options=${listen};gcache.size=4M;${options}`,
    )
    await eventually(() => this.run('select 1 from mysql.user'))
    return address
  }

  /** Runs SQL statements as root and returns the rows. */
  async run(sql: string): Promise<unknown> {
    const options = { socketPath: this.#socket, user: 'root', multipleStatements: true }
    const connection = await createConnection(options)
    try {
      return (await connection.query(sql))[0]
    } finally {
      await connection.end()
    }
  }

  stop(): Promise<void> {
    return this.#process.stop('SIGTERM')
  }

  kill(): Promise<void> {
    return this.#process.stop('SIGKILL')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
    rmSync(this.#dir, { recursive: true, force: true })
  }

  get #socket(): string {
    return join(this.#dir, 'socket')
  }

  #baseFlags(): readonly string[] {
    const data = `--datadir=${join(this.#dir, 'data')}`
    // A starting server deletes all temporary tables in its `tmpdir`, so none may share it.
    const temporary = `--tmpdir=${this.#dir}`
    return ['--no-defaults', data, temporary, `--user=${this.#user}`, '--innodb-log-file-size=8M']
  }
}
