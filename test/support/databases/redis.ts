import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { makeCertificate } from '../certificate.ts'
import { eventually } from '../eventually.ts'
import { freePort } from '../free-port.ts'
import { guideAccount } from './guide-account.ts'
import { hasProgram, ServerProcess, type ListenAddress } from './process.ts'

/** Whether the Debian package redis-server is installed. */
export const HAS_REDIS: boolean = hasProgram('redis-server') && hasProgram('redis-cli')

/** A real Redis server without persistence and without a password. */
export class Redis implements AsyncDisposable {
  readonly host: string
  readonly port: number
  readonly #dir = mkdtempSync(join(tmpdir(), 'cairn-redis-'))
  readonly #process = new ServerProcess()

  private constructor(host: string, port: number) {
    this.host = host
    this.port = port
  }

  static async start({ host = '127.0.0.1', port }: ListenAddress = {}): Promise<Redis> {
    const server = new Redis(host, port ?? (await freePort()))
    await server.start()
    return server
  }

  /** Starts a replica of this server and waits until it is synchronized. */
  async startReplica(address: ListenAddress = {}): Promise<Redis> {
    const replica = await Redis.start(address)
    await replica.follow(this)
    return replica
  }

  /** Makes this server a replica of `primary` and waits until it is synchronized. */
  async follow(primary: Redis): Promise<void> {
    await this.run('REPLICAOF', primary.host, `${primary.port}`)
    await eventually(async () => {
      if (!(await this.run('ROLE')).includes('\nconnected\n')) throw new Error('not synchronized')
    })
  }

  /** Starts the server as a primary, unless the flags say otherwise. */
  async start(...flags: readonly string[]): Promise<void> {
    const listen = ['--bind', this.host, '--port', `${this.port}`, '--protected-mode', 'no']
    const replication = ['--repl-diskless-sync-delay', '0', '--replica-announce-ip', this.host]
    const account = `--${guideAccount('Redis')}`.split(' ')
    const argv = ['redis-server', ...listen, ...replication, ...account, '--save', '', ...flags]
    await this.#process.start(argv, /Ready to accept/, { cwd: this.#dir })
  }

  /** Restarts the server with an additional TLS port, and returns that port. */
  async restartWithTls(): Promise<number> {
    await this.kill()
    const { cert, key } = makeCertificate(this.#dir)
    const port = await freePort()
    const files = ['--tls-cert-file', cert, '--tls-key-file', key]
    await this.start('--tls-port', `${port}`, '--tls-auth-clients', 'no', ...files)
    return port
  }

  get log(): string {
    return this.#process.log
  }

  /** Runs a command and returns the output of redis-cli. */
  async run(...command: readonly string[]): Promise<string> {
    const args = ['-h', this.host, '-p', `${this.port}`, ...command]
    return (await promisify(execFile)('redis-cli', args)).stdout
  }

  async promote(): Promise<void> {
    await this.run('REPLICAOF', 'NO', 'ONE')
  }

  kill(): Promise<void> {
    return this.#process.stop('SIGKILL')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill()
    rmSync(this.#dir, { recursive: true, force: true })
  }
}
