import { execFile } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { createConnection, type Connection } from 'mysql2/promise'
import { makeCertificate } from '../certificate.ts'
import { freePort } from '../free-port.ts'
import { guideAccount } from './guide-account.ts'
import { ServerProcess } from './process.ts'

/** Debian has no MySQL, so `.ci/run` installs the conda-forge package mysql-server. */
export const MYSQL_PREFIX: string =
  process.env['TEST_MYSQL_DIR'] ?? fileURLToPath(new URL('../../../.cache/mysql', import.meta.url))
const PROGRAM = join(MYSQL_PREFIX, 'bin/mysqld')

/** Oracle's client, from the package mysql-client. */
export const MYSQL_CLIENT: string = join(MYSQL_PREFIX, 'bin/mysql')

export const HAS_MYSQL: boolean = existsSync(PROGRAM)

/** Every server creates these accounts itself, so they are not written to the binary log. */
const ACCOUNTS = `set sql_log_bin = 0;
create user 'check' identified by 'a check';
create user copy identified by 'a';
${guideAccount('MySQL')};
grant replication slave on *.* to copy;
set sql_log_bin = 1`

/**
 * A real MySQL server without TLS that can join a Group Replication group. The user `check` has no
 * grants, and the password `a check`. The guide's account exists too.
 */
export class MysqlGroupNode implements AsyncDisposable {
  readonly host: string
  readonly port: number
  readonly #groupAddress: string
  readonly #dir = mkdtempSync(join(tmpdir(), 'cairn-mysql-'))
  readonly #process = new ServerProcess()

  private constructor(host: string, port: number, groupPort: number) {
    this.host = host
    this.port = port
    this.#groupAddress = `127.0.0.1:${groupPort}`
  }

  static async start(host: string, port?: number): Promise<MysqlGroupNode> {
    const node = new MysqlGroupNode(host, port ?? (await freePort()), await freePort())
    const base = ['--no-defaults', `--datadir=${node.#dir}/data`, `--user=${userInfo().username}`]
    base.push('--innodb-buffer-pool-size=16M', '--innodb-redo-log-capacity=8M', '--tls-version=')
    await promisify(execFile)(PROGRAM, [...base, '--initialize-insecure'])
    const flags = [
      `--socket=${node.#dir}/socket`,
      `--port=${node.port}`,
      `--bind-address=${host}`,
      `--report-host=${host}`,
      `--server-id=${randomInt(1, 2 ** 31)}`,
      '--mysqlx=OFF',
      '--skip-name-resolve',
      '--gtid-mode=ON',
      '--enforce-gtid-consistency',
      '--plugin-load-add=group_replication.so',
      '--group-replication-group-name=11111111-1111-1111-1111-111111111111',
      `--group-replication-local-address=${node.#groupAddress}`,
      '--group-replication-start-on-boot=OFF',
      '--group-replication-ssl-mode=DISABLED',
      '--group-replication-recovery-use-ssl=OFF',
      '--group-replication-recovery-get-public-key=ON',
    ]
    await node.#process.start([PROGRAM, ...base, ...flags], /ready for connections/)
    await node.run(ACCOUNTS)
    return node
  }

  /**
   * Joins the group of `seed`, or founds a group if `seed` is this node. With a wrong
   * `password`, the node cannot fetch what it has missed, and stays RECOVERING.
   */
  async join(seed: MysqlGroupNode, password = 'a'): Promise<void> {
    await this.run(`set global group_replication_group_seeds = '${seed.#groupAddress}';
      set global group_replication_bootstrap_group = ${seed === this};
      start group_replication user = 'copy', password = '${password}'`)
  }

  /** Makes this member the primary of its group. */
  async takeOver(): Promise<void> {
    const [{ id }] = (await this.run('select @@server_uuid as id')) as [{ id: string }]
    await this.run(`select group_replication_set_as_primary('${id}')`)
  }

  /** Makes this server a read-only replica of `primary`, outside any group. */
  async follow({ host, port }: MysqlGroupNode, channel = ''): Promise<void> {
    await this.run(`set global read_only = on; stop replica;
      change replication source to source_host = '${host}', source_port = ${port}, source_ssl = 0,
        source_user = 'copy', source_password = 'a', source_auto_position = 1,
        get_source_public_key = 1 for channel '${channel}';
      start replica for channel '${channel}'`)
  }

  async promote(): Promise<void> {
    await this.run('stop replica; reset replica all; set global read_only = off')
  }

  /** Offers TLS with a self-signed certificate from now on. */
  async enableTls(): Promise<void> {
    const { cert, key } = makeCertificate(this.#dir)
    await this.run(`set global tls_version = 'TLSv1.2,TLSv1.3', ssl_ca = '${cert}',
      ssl_cert = '${cert}', ssl_key = '${key}'; alter instance reload tls`)
  }

  /** Runs SQL statements as root and returns the rows. */
  async run(sql: string): Promise<unknown> {
    const connection = await this.#connect()
    try {
      return (await connection.query(sql))[0]
    } finally {
      await connection.end()
    }
  }

  /** Keeps the server from applying transactions until the returned function is called. */
  async blockWrites(): Promise<() => Promise<void>> {
    const connection = await this.#connect()
    connection.on('error', () => {})
    await connection.query('flush tables with read lock')
    return () => connection.end()
  }

  kill(): Promise<void> {
    return this.#process.stop('SIGKILL')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
    rmSync(this.#dir, { recursive: true, force: true })
  }

  #connect(): Promise<Connection> {
    const socketPath = `${this.#dir}/socket`
    return createConnection({ socketPath, user: 'root', multipleStatements: true })
  }
}
