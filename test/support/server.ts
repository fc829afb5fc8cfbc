import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { eventually, HANG_MS } from './eventually.ts'
import { NODE_FLAGS } from './node-flags.ts'

export { eventually, HANG_MS }

/** Cairn's entry point, either the source or a build. */
export const MAIN: string = resolve(
  fileURLToPath(new URL('../..', import.meta.url)),
  process.env['CAIRN_MAIN'] ?? 'src/main.ts',
)
/** Enables a compile cache for the test run when the entry point is a build. */
const COMPILED = MAIN.endsWith('.js') ? { NODE_COMPILE_CACHE: join(tmpdir(), 'compiled') } : {}

export interface StartOptions {
  /** Appended to the default flags. A later flag wins. */
  readonly flags?: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  /** True to leave the schedule of backups to the settings. */
  readonly makesBackups?: boolean
  /** True to keep the default grace, which only the tests of the wait need. */
  readonly hasGrace?: boolean
  /** A command that wraps `node`, such as `unshare`. */
  readonly wrapper?: readonly string[]
  /** The `cairn` command of a build, to run instead of `node` with the entry point. */
  readonly command?: string | undefined
  /** The entry point, if it is not `MAIN`. */
  readonly main?: string | undefined
  /** Descriptors that the server inherits, from number 3 on. */
  readonly descriptors?: readonly number[]
}

export interface LogLine {
  readonly event: string
  readonly level: string
  readonly [fact: string]: unknown
}

/** A real server process on free ports, with a temporary directory that is removed on disposal. */
export class TestServer implements AsyncDisposable {
  /** Working directory of the server; `zones` below it holds its zone files, if any. */
  readonly folder: string
  readonly #child: ChildProcess
  readonly #exited: Promise<unknown>
  #stdout = ''
  #stderr = ''

  private constructor(folder: string, options: StartOptions) {
    this.folder = folder
    const ports = ['--http.port=0', '--dns.port=0']
    // A build of an older release lacks the setting of the grace.
    const isOtherBuild = (options.command ?? options.main) !== undefined
    // Some tests listen beyond loopback. Only the login tests need authentication.
    const usual = [
      ...ports,
      '--dns.warm-up=0s',
      '--health.checks=false',
      '--access.allow-unauthenticated',
      ...(options.hasGrace === true || isOtherBuild ? [] : ['--dns.grace=0s']),
      // A backup would run ten seconds into a test, and in any test at 03:17.
      ...(options.makesBackups === true ? [] : ['--backup.time=off']),
    ]
    // Outside Vitest too, a server must not read the settings of an installed Cairn.
    const env = { CAIRN_CONFIG: ownEnvironment()['CAIRN_CONFIG'] ?? '/dev/null', ...options.env }
    this.#child = spawnCairn([...usual, ...(options.flags ?? [])], { ...options, env, folder })
    this.#exited = once(this.#child, 'exit')
    this.#child.stdout?.on('data', (chunk: Buffer) => (this.#stdout += chunk.toString()))
    this.#child.stderr?.on('data', (chunk: Buffer) => (this.#stderr += chunk.toString()))
  }

  /** Starts a server without waiting for it. */
  static spawn(options: StartOptions): TestServer {
    return new TestServer(makeDirectory(), options)
  }

  /** Starts a server and waits for its banner. Throws with the output if the server exits first. */
  static async start(
    options: StartOptions = {},
    folder: string = makeDirectory(),
  ): Promise<TestServer> {
    const server = new TestServer(folder, options)
    const started = performance.now()
    while (!server.#stdout.includes('/readyz')) {
      const isLate = performance.now() - started > HANG_MS
      if (isLate || server.#child.exitCode !== null) {
        await server[Symbol.asyncDispose]()
        throw new Error(`the server did not start: ${server.#stdout}${server.#stderr}`)
      }
      await sleep(10)
    }
    return server
  }

  get pid(): number {
    return this.#child.pid ?? 0
  }

  get banner(): string {
    return this.#stdout
  }

  get http(): number {
    return this.#portIn(/^ {2}nacos +\S+:(\d+) /m)
  }

  get grpc(): number {
    return this.#portIn(/:(\d+) \(gRPC\)/m)
  }

  get dns(): number {
    return this.#portIn(/^ {2}dns +\S+:(\d+) /m)
  }

  get url(): string {
    return `http://127.0.0.1:${this.http}`
  }

  /** The log entries written so far. */
  get log(): readonly LogLine[] {
    const whole = this.#stderr.slice(0, this.#stderr.lastIndexOf('\n') + 1)
    return whole
      .split('\n')
      .filter((line) => line.startsWith('{'))
      .map((line) => JSON.parse(line) as LogLine)
  }

  /** Waits for the event and returns its first log entry. */
  async logged(event: string): Promise<LogLine> {
    return await eventually(() => {
      const line = this.log.find((entry) => entry.event === event)
      if (line === undefined) throw new Error(`no ${event} in the log:\n${this.#stderr}`)
      return line
    })
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }

  /** Sends a signal and returns the exit code, or null if the signal killed the process. */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    this.#child.kill(signal)
    return await this.ended()
  }

  async ended(): Promise<number | null> {
    await this.#exited
    return this.#child.exitCode
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      // A killed process writes no coverage data.
      if (process.env['NODE_V8_COVERAGE'] !== undefined) {
        await Promise.race([this.stop(), sleep(HANG_MS / 2, undefined, { ref: false })])
      }
      await this.stop('SIGKILL')
    }
    rmSync(this.folder, { recursive: true, force: true })
  }

  #portIn(pattern: RegExp): number {
    return Number(pattern.exec(this.#stdout)?.[1])
  }
}

export interface CairnRunResult {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

/** Runs a Cairn command that exits by itself, such as `--help` or a failing start. */
export async function runCairn(
  flags: readonly string[],
  options: Omit<StartOptions, 'flags'> & { readonly folder?: string } = {},
): Promise<CairnRunResult> {
  const folder = options.folder ?? makeDirectory()
  try {
    const child = spawnCairn(flags, { ...options, folder })
    let stdout = ''
    let stderr = ''
    child.stdout?.on('data', (chunk: Buffer) => (stdout += chunk.toString()))
    child.stderr?.on('data', (chunk: Buffer) => (stderr += chunk.toString()))
    await once(child, 'close')
    return { code: child.exitCode, stdout, stderr }
  } finally {
    if (options.folder === undefined) rmSync(folder, { recursive: true, force: true })
  }
}

export function makeDirectory(): string {
  return mkdtempSync(join(tmpdir(), 'cairn-e2e-'))
}

/** Starts Cairn. Its output goes to the descriptor `log`, or else to pipes. */
export function spawnCairn(
  flags: readonly string[],
  options: StartOptions & { readonly folder: string; readonly log?: number },
): ChildProcess {
  // A restore on a new host would write to the settings file that all tests share.
  const ownSettings = flags[0] === 'restore' && { CAIRN_CONFIG: '/dev/null' }
  const { wrapper = [], env = {}, descriptors = [], folder, command: built, main = MAIN } = options
  const command = built === undefined ? [process.execPath, ...NODE_FLAGS, main] : [built]
  const [file = '', ...args] = [...wrapper, ...command, ...flags]
  const child = spawn(file, args, {
    cwd: folder,
    stdio: ['pipe', options.log ?? 'pipe', options.log ?? 'pipe', ...descriptors],
    env: { ...ownEnvironment(), ...ownSettings, ...COMPILED, ...env },
  })
  // Kill the server when the test process exits.
  const kill = (): void => void child.kill('SIGKILL')
  process.once('exit', kill)
  child.once('exit', () => process.off('exit', kill))
  return child
}

/** Variables that are not inherited. npm's would resolve paths against the `npm test` directory. */
const EXCLUDED_ENV = /^(?:CAIRN_|npm_|(?:JOURNAL_STREAM|NOTIFY_SOCKET)$)/

/** Variables that the run sets for all its servers. */
const KEPT_ENV = new Set(['CAIRN_DNS_ENGINE', 'CAIRN_GRPC_ENGINE'])
if (process.env['VITEST'] !== undefined) KEPT_ENV.add('CAIRN_CONFIG')

/**
 * Returns the environment without variables that affect settings or logging. Benchmarks and trials
 * need this, because they run without `isolateEnvironment`.
 */
export function ownEnvironment(): NodeJS.ProcessEnv {
  const kept = Object.entries(process.env).filter(
    ([name]) => KEPT_ENV.has(name) || !EXCLUDED_ENV.test(name),
  )
  return Object.fromEntries(kept)
}
