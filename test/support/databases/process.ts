import { spawn, spawnSync, type ChildProcess, type SpawnOptions } from 'node:child_process'
import { once } from 'node:events'

/** Where a test server listens. The default is a free port on 127.0.0.1. */
export interface ListenAddress {
  readonly host?: string
  readonly port?: number
}

/** How much of a server's log is kept. */
const LOG_LENGTH_MAX = 1_000_000

export function hasProgram(name: string): boolean {
  return spawnSync('sh', ['-c', 'command -v "$0"', name]).status === 0
}

/** Returns the end of a test's name, which tells why the test is skipped. */
export function notice(isInstalled: boolean, name: string): string {
  return isInstalled ? '' : `(skipped: no ${name})`
}

/** A server that logs to its standard output or error. It can be stopped and started again. */
export class ServerProcess {
  /** The most recent output. */
  log: string = ''
  #child: ChildProcess | undefined

  /** Starts the program and waits until its output matches `ready`. */
  async start(argv: readonly string[], ready: RegExp, options: SpawnOptions = {}): Promise<void> {
    const [program = '', ...args] = argv
    const child = spawn(program, args, { ...options, stdio: ['ignore', 'pipe', 'pipe'] })
    this.#child = child
    this.log = ''
    await new Promise<void>((resolve, reject) => {
      const onOutput = (chunk: Buffer): void => {
        this.log = (this.log + chunk.toString()).slice(-LOG_LENGTH_MAX)
        if (ready.test(this.log)) resolve()
      }
      child.stdout.on('data', onOutput)
      child.stderr.on('data', onOutput)
      child.once('error', reject).once('close', () => reject(new Error(this.log)))
    })
  }

  /** Sends a signal and waits until the process and its children have closed their output. */
  async stop(signal: NodeJS.Signals): Promise<void> {
    const child = this.#child
    this.#child = undefined
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return
    child.kill(signal)
    await once(child, 'close')
  }
}
