import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { eventually } from '../eventually.ts'
import { freePort } from '../free-port.ts'
import { hasProgram, ServerProcess } from './process.ts'
import type { Redis } from './redis.ts'

/** Whether the Debian package redis-sentinel is installed. */
export const HAS_SENTINEL: boolean = hasProgram('redis-sentinel')

/** A primary that stalls on a busy host must not cause a failover that no test expects. */
const PATIENT_MS = 120_000

/** A real Redis Sentinel with a quorum of one. */
export class Sentinel implements AsyncDisposable {
  readonly #port: number
  readonly #dir = mkdtempSync(join(tmpdir(), 'cairn-sentinel-'))
  readonly #process = new ServerProcess()

  private constructor(port: number) {
    this.#port = port
  }

  static async start(primary: Redis): Promise<Sentinel> {
    const sentinel = new Sentinel(await freePort())
    const file = join(sentinel.#dir, 'sentinel.conf')
    const settings = [
      'bind 127.0.0.1',
      `port ${sentinel.#port}`,
      `sentinel monitor db ${primary.host} ${primary.port} 1`,
      `sentinel down-after-milliseconds db ${PATIENT_MS}`,
      'sentinel failover-timeout db 5000',
    ]
    writeFileSync(file, `${settings.join('\n')}\n`)
    await sentinel.#process.start(['redis-sentinel', file], /\+monitor/, { cwd: sentinel.#dir })
    // By default, Sentinel needs up to 10 s to notice that a replica has returned.
    await sentinel.#run('DEBUG', 'INFO-PERIOD', '500')
    return sentinel
  }

  /** Waits until Sentinel could promote `replica`. */
  async waitForReplica({ host }: Redis): Promise<void> {
    const isUsable = new RegExp(`^ip ${host} .* flags slave .* master-link-status ok `)
    await eventually(async () => {
      const replicas = (await this.#run('REPLICAS', 'db')).split(/ (?=ip )/)
      if (!replicas.some((replica) => isUsable.test(replica))) throw new Error(replicas.join('\n'))
    })
  }

  /** Replaces a primary that has not replied for 1 s, while `waitForPromotion` runs. */
  async replaceLostPrimary(waitForPromotion: () => Promise<number>): Promise<number> {
    await this.#run('SET', 'db', 'down-after-milliseconds', '1000')
    const promotedAt = await waitForPromotion()
    await this.#run('SET', 'db', 'down-after-milliseconds', `${PATIENT_MS}`)
    return promotedAt
  }

  /** Starts a failover although the primary is up. */
  async forceFailover(): Promise<void> {
    await eventually(async () => {
      const reply = await this.#run('FAILOVER', 'db')
      if (!reply.startsWith('OK')) throw new Error(reply)
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process.stop('SIGKILL')
    rmSync(this.#dir, { recursive: true, force: true })
  }

  /** Runs a SENTINEL subcommand and returns the reply as one line. */
  async #run(...command: readonly string[]): Promise<string> {
    const args = ['-p', `${this.#port}`, 'SENTINEL', ...command]
    return (await promisify(execFile)('redis-cli', args)).stdout.replaceAll('\n', ' ')
  }
}
