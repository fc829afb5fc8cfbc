import { spawn, type ChildProcess } from 'node:child_process'
import { closeSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { eventually } from '../../../support/server.ts'

/** Generous, because Java can take minutes to start on a busy host. */
export const APPLICATION_TIMEOUT_MS = 600_000

/** A registry address and optional credentials. */
export interface RegistryEndpoint {
  /** `127.0.0.1:8848` */
  readonly address: string
  readonly login?: Readonly<Record<'username' | 'password', string>> | undefined
}

/** A child process that runs until disposed and records when it printed each line. */
export class Application implements Disposable {
  readonly #child: ChildProcess
  readonly #printedAt = new Map<string, number>()

  constructor([file = '', ...args]: readonly string[], folder: string) {
    // With two cores, Java's client for configs logs in only once.
    const options = `-XX:ActiveProcessorCount=4 -XX:TieredStopAtLevel=1 -Duser.home=${folder}`
    const env = { ...process.env, HOME: folder, JAVA_TOOL_OPTIONS: options }
    const errors = openSync(join(folder, 'stderr.log'), 'a')
    this.#child = spawn(file, args, { cwd: folder, env, stdio: ['ignore', 'pipe', errors] })
    closeSync(errors)
    const { stdout } = this.#child
    if (stdout === null) return
    createInterface({ input: stdout }).on('line', (line) => {
      this.#printedAt.set(line, performance.now())
    })
  }

  /** Returns when the line was last printed, or undefined if never. */
  lastPrintedAt(line: string): number | undefined {
    return this.#printedAt.get(line)
  }

  async waitForLine(line: string): Promise<number> {
    return eventually(() => {
      const at = this.#printedAt.get(line)
      if (at === undefined) throw new Error(`the application has not printed ${line}`)
      return at
    }, APPLICATION_TIMEOUT_MS)
  }

  stop(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }

  [Symbol.dispose](): void {
    this.stop('SIGKILL')
  }
}
