import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { cpus } from 'node:os'
import { fileURLToPath } from 'node:url'

/**
 * Processes under measurement: start on one core, count the CPU time of all their threads, stop.
 *
 * The kernel's per-thread `schedstat` is exact to the nanosecond, `/proc/PID/stat` only to a tick
 * (10 ms). All threads count, a control-plane thread as much as a data-plane one. A thread that
 * ends between two readings counts as idle between them.
 */

export const root: string = fileURLToPath(new URL('..', import.meta.url))

export const SERVER_CORE = 0
export const CLIENT_CORE = 1

/**
 * Returns the cores for the server's workers. Uses the clients' core only if too few others exist.
 */
export function serverCores(workers: number): readonly number[] {
  const all = cpus().map((_, core) => core)
  const free = all.filter((core) => core !== CLIENT_CORE)
  return (workers <= free.length ? free : all).slice(0, workers)
}

/**
 * Finds an executable in the sbin directories or on PATH. Returns undefined if it is not installed.
 */
export function findProgram(name: string): string | undefined {
  const folders = ['/usr/sbin', '/usr/local/sbin', ...(process.env['PATH'] ?? '').split(':')]
  return folders.map((folder) => `${folder}/${name}`).find((path) => existsSync(path))
}

/** Returns a process and its descendants, since some servers answer from child processes. */
export function processTree(pid: number): readonly number[] {
  try {
    const children = readdirSync(`/proc/${pid}/task`).flatMap((thread) =>
      readFileSync(`/proc/${pid}/task/${thread}/children`, 'utf8').split(' ').filter(Boolean),
    )
    return [pid, ...children.flatMap((child) => processTree(Number(child)))]
  } catch {
    return [] // it ended meanwhile
  }
}

export interface CpuReading {
  /** Nanoseconds on a CPU, all threads. */
  readonly run: number
  /** Nanoseconds runnable but waiting for a CPU: above some percent of `run`, others interfered. */
  readonly wait: number
}

export interface ProcessCpu extends CpuReading {
  readonly threads: ReadonlyMap<string, CpuReading>
}

export function readCpu(pid: number): ProcessCpu {
  let run = 0
  let wait = 0
  const threads = new Map<string, CpuReading>()
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    const [ran, waited] = readThread(`/proc/${pid}/task/${thread}/schedstat`)
    if (ran > 0) threads.set(thread, { run: ran, wait: waited })
    run += ran
    wait += waited
  }
  return { run, wait, threads }
}

/** Subtracts per thread, because a total loses the whole life of each thread that a JVM retires. */
export function cpuSince(pid: number, before: ProcessCpu): CpuReading {
  let run = 0
  let wait = 0
  for (const [thread, now] of readCpu(pid).threads) {
    const earlier = before.threads.get(thread)
    run += now.run - (earlier?.run ?? 0)
    wait += now.wait - (earlier?.wait ?? 0)
  }
  return { run, wait }
}

/** Resident set in MB (10^6 bytes). */
export function readRss(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  const kibibytes = /^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1]
  return (Number(kibibytes ?? 0) * 1024) / 1e6
}

function readThread(path: string): readonly [number, number] {
  try {
    const [ran, waited] = readFileSync(path, 'utf8').split(' ')
    return [Number(ran), Number(waited)]
  } catch {
    return [0, 0] // the thread ended between readdir and read
  }
}

export interface Launch {
  readonly name: string
  readonly command: readonly string[]
  /** Absent: not pinned. */
  readonly cores?: readonly number[]
  readonly env?: Readonly<Record<string, string>>
  /** Throws or answers false while the process is not ready yet. */
  readonly isReady: () => Promise<boolean>
  readonly readyWithinMs?: number
}

/** A server process under measurement. It is stopped by its PID on disposal. */
export class BenchProcess implements AsyncDisposable {
  readonly name: string
  readonly pid: number
  readonly readyMs: number
  readonly #child: ChildProcess
  readonly #output: { text: string }
  readonly #directories: string[] = []

  private constructor(
    name: string,
    child: ChildProcess,
    output: { text: string },
    readyMs: number,
  ) {
    if (child.pid === undefined) throw new Error(`${name} did not start`)
    this.name = name
    this.pid = child.pid
    this.readyMs = readyMs
    this.#child = child
    this.#output = output
  }

  static async start(launch: Launch): Promise<BenchProcess> {
    const pinned = launch.cores === undefined ? [] : ['taskset', '-c', launch.cores.join(',')]
    const [file = '', ...args] = [...pinned, ...launch.command]
    const child = spawn(file, args, {
      cwd: root,
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...launch.env },
    })
    killOnExit(child)
    const output = { text: '' }
    const listen = (chunk: Buffer): void => {
      output.text = (output.text + chunk.toString()).slice(-4_000)
    }
    child.stdout.on('data', listen)
    child.stderr.on('data', listen)
    const started = performance.now()
    const within = launch.readyWithinMs ?? 60_000
    while (!(await launch.isReady().catch(() => false))) {
      const isOver = child.exitCode !== null || child.signalCode !== null
      if (isOver || performance.now() - started > within) {
        child.kill('SIGKILL')
        const fault = isOver
          ? `exited with ${child.exitCode ?? child.signalCode}`
          : 'did not become ready'
        throw new Error(`${launch.name} ${fault}:\n${output.text}`)
      }
      await sleep(20)
    }
    return new BenchProcess(launch.name, child, output, performance.now() - started)
  }

  /** The end of what the process has written to its standard output and standard error. */
  get output(): string {
    return this.#output.text
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null
  }

  /** Registers a directory to delete on disposal. */
  owns(directory: string): this {
    this.#directories.push(directory)
    return this
  }

  /** Suspends the process, so that it uses no CPU while another is measured. */
  pause(): void {
    signalTree(this.pid, 'SIGSTOP')
  }

  resume(): void {
    const { exitCode, signalCode } = this.#child
    if (exitCode !== null || signalCode !== null) {
      throw new Error(`${this.name} exited (${exitCode ?? signalCode}):\n${this.#output.text}`)
    }
    signalTree(this.pid, 'SIGCONT')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const child = this.#child
    if (child.exitCode === null && child.signalCode === null) {
      const ended = new Promise((resolve) => child.once('exit', resolve))
      signalTree(this.pid, 'SIGCONT')
      child.kill('SIGTERM')
      const timer = setTimeout(() => signalTree(this.pid, 'SIGKILL'), 10_000)
      await ended
      clearTimeout(timer)
    }
    for (const directory of this.#directories) rmSync(directory, { recursive: true, force: true })
  }
}

function signalTree(pid: number, signal: NodeJS.Signals): void {
  for (const one of processTree(pid)) {
    try {
      process.kill(one, signal)
    } catch {
      // It ended meanwhile.
    }
  }
}

/** Pins this process to the clients' core, leaving the server's core free. */
export async function pinSelf(): Promise<void> {
  await run(['taskset', '-acp', String(CLIENT_CORE), String(process.pid)])
}

/**
 * Returns the nanoseconds for which a core was not idle, including stolen time, in ticks of 10 ms.
 * Subtracting the benchmark's share shows interference.
 */
export function readBusy(core: number): number {
  const line = new RegExp(`^cpu${core} (.*)$`, 'm').exec(readFileSync('/proc/stat', 'utf8'))?.[1]
  // user nice system idle iowait irq softirq steal
  const [user = 0, nice = 0, system = 0, , , irq = 0, softirq = 0, steal = 0] = (line ?? '')
    .split(' ')
    .map(Number)
  return (user + nice + system + irq + softirq + steal) * 10_000_000
}

const children = new Set<ChildProcess>()

/** Kills the child when this process exits, so that no paused server is left behind. */
function killOnExit(child: ChildProcess): void {
  if (children.size === 0) {
    process.once('exit', () => {
      for (const { pid } of children) if (pid !== undefined) signalTree(pid, 'SIGKILL')
    })
    for (const signal of ['SIGINT', 'SIGTERM'] as const) {
      process.once(signal, () => process.exit(1))
    }
  }
  children.add(child)
}

export async function sleep(ms: number): Promise<void> {
  await new Promise((resolve) => setTimeout(resolve, ms))
}

/** A TCP port that is free on 127.0.0.1 now, and so most likely for UDP too. */
export async function findFreePort(): Promise<number> {
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', () => resolve()))
  const address = server.address()
  await new Promise((resolve) => server.close(resolve))
  if (address === null || typeof address === 'string') throw new Error('no free port')
  return address.port
}

export function describeMachine(): string {
  const [cpu] = cpus()
  return `${cpus().length} × ${cpu?.model.trim() ?? 'CPU'}, Node ${process.versions.node}`
}

/** Runs a command to completion and returns its standard output. */
export async function run(command: readonly string[], withinMs = 60_000): Promise<string> {
  const [file = '', ...args] = command
  const child = spawn(file, args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'] })
  let out = ''
  let errors = ''
  child.stdout.on('data', (chunk: Buffer) => (out += chunk.toString()))
  child.stderr.on('data', (chunk: Buffer) => (errors += chunk.toString()))
  const timer = setTimeout(() => child.kill('SIGKILL'), withinMs)
  const code = await new Promise<number | null>((resolve, reject) => {
    child.once('error', reject)
    child.once('close', resolve)
  })
  clearTimeout(timer)
  if (code !== 0) throw new Error(`${command.join(' ')} exited with ${code}: ${errors || out}`)
  return out
}

/** Waits until the condition holds and returns the elapsed seconds. */
export async function until(condition: () => Promise<boolean>, maxSeconds = 60): Promise<number> {
  const start = performance.now()
  const seconds = (): number => (performance.now() - start) / 1_000
  while (!(await condition())) {
    if (seconds() > maxSeconds) throw new Error(`not within ${maxSeconds} s`)
    await sleep(50)
  }
  return seconds()
}
