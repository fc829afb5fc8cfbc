import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort } from '../free-port.ts'
import { unprivilegedAccount, type Postgres } from './postgres.ts'
import { hasProgram, ServerProcess } from './process.ts'

const PROGRAM = '/usr/sbin/pgbouncer'

/** Whether the Debian package pgbouncer is installed. */
export const HAS_PGBOUNCER: boolean = hasProgram(PROGRAM)

/** A real PgBouncer on the address of its database. It knows the user `check`. */
export class PgBouncer implements AsyncDisposable {
  readonly host: string
  readonly port: number
  readonly #dir = mkdtempSync(join(tmpdir(), 'cairn-pgbouncer-'))
  readonly #process = new ServerProcess()

  private constructor(host: string, port: number) {
    this.host = host
    this.port = port
  }

  /** Each setting has the form `name = value`. */
  static async start({ host, port }: Postgres, ...settings: readonly string[]): Promise<PgBouncer> {
    const pooler = new PgBouncer(host, await freePort())
    const cwd = pooler.#dir
    chmodSync(cwd, 0o755)
    writeFileSync(join(cwd, 'users'), '"check" "a check"\n')
    const lines = [
      `[databases]\n* = host=${host} port=${port}`,
      `[pgbouncer]\nlisten_addr = ${host}\nlisten_port = ${pooler.port}\nunix_socket_dir =`,
      'auth_type = scram-sha-256\nauth_file = users',
      ...settings,
    ]
    writeFileSync(join(cwd, 'pgbouncer.ini'), `${lines.join('\n')}\n`)
    const options = { ...unprivilegedAccount(), cwd }
    await pooler.#process.start([PROGRAM, 'pgbouncer.ini'], /process up/, options)
    return pooler
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process.stop('SIGKILL')
    rmSync(this.#dir, { recursive: true, force: true })
  }
}
