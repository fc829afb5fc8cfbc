import { existsSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { BenchProcess, findFreePort, readCpu, readRss, sleep } from '../process.ts'

const PROBE = new URL('probe.mjs', import.meta.url).href
const MIB = 2 ** 20
const READY_WITHIN_MS = 900_000
/** The settings that the manual lists for a million instances. */
const LARGE_FLAGS: readonly string[] = [
  '--naming.services-per-namespace-max=1000000',
  '--naming.metadata-total-max=1GiB',
  '--naming.memory-max=4GiB',
  '--dns.table-bytes=1GiB',
]

export interface ServerPlan {
  /** The `cairn` command of a build. */
  readonly program: string
  readonly directory: string
  readonly instances: number
}

export interface Stalls {
  readonly stallMs: number
  /** The most CPU time that the main thread used without running a timer. */
  readonly stallCpuMs: number
  readonly collectionMs: number
}

/** A built server with `probe.mjs` preloaded. */
export class ProbedServer implements AsyncDisposable {
  readonly grpcPort: number
  readonly #httpPort: number
  readonly #process: BenchProcess
  readonly #report: string

  private constructor(process: BenchProcess, http: number, grpc: number, report: string) {
    this.#process = process
    this.#httpPort = http
    this.grpcPort = grpc
    this.#report = report
  }

  /** Resolves once the server responds to its liveness probe. */
  static async start({ program, directory, instances }: ServerPlan): Promise<ProbedServer> {
    const http = await findFreePort()
    const grpc = await findFreePort()
    const report = join(directory, 'probe.json')
    const ports = [`--http.port=${http}`, `--grpc.port=${grpc}`, '--dns.port=0']
    const flags = [`--server.data-dir=${join(directory, 'data')}`, '--health.checks=false']
    const started = await BenchProcess.start({
      name: 'cairn',
      command: [program, ...ports, ...flags, ...(instances > 200_000 ? LARGE_FLAGS : [])],
      env: { NODE_OPTIONS: `--import=${PROBE}`, SCALE_PROBE: report },
      isReady: async () => (await fetch(`http://127.0.0.1:${http}/livez`)).ok,
      readyWithinMs: READY_WITHIN_MS,
    })
    return new ProbedServer(started, http, grpc, report)
  }

  /** Seconds from the start of the process to its first response. */
  get liveSeconds(): number {
    return this.#process.readyMs / 1_000
  }

  get cpuSeconds(): number {
    return readCpu(this.#process.pid).run / 1e9
  }

  get rssMib(): number {
    return (readRss(this.#process.pid) * 1e6) / MIB
  }

  /** Waits until the server is ready. Returns the seconds since the start of the process. */
  async ready(): Promise<number> {
    const started = performance.now()
    while ((await this.#get('/readyz')).status !== 200) {
      if (performance.now() - started > READY_WITHIN_MS) throw new Error('the server is not ready')
      await sleep(50)
    }
    return this.liveSeconds + (performance.now() - started) / 1_000
  }

  /** Returns the sum of a metric's series. */
  async metric(name: string): Promise<number> {
    const { text } = await this.#get('/metrics')
    const lines = text.matchAll(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)$`, 'gm'))
    return lines.reduce((sum, [, value]) => sum + Number(value), 0)
  }

  /** Returns the longest stalls since the previous call, or since the start. */
  stalls(): Promise<Stalls> {
    return this.#signal<Stalls>('SIGUSR2')
  }

  /** Forces a garbage collection and returns the size of the main thread's heap. */
  async liveHeapBytes(): Promise<number> {
    return (await this.#signal<{ heapBytes: number }>('SIGWINCH')).heapBytes
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#process[Symbol.asyncDispose]()
  }

  async #get(path: string): Promise<{ readonly status: number; readonly text: string }> {
    const response = await fetch(`http://127.0.0.1:${this.#httpPort}${path}`)
    return { status: response.status, text: await response.text() }
  }

  async #signal<Report>(signal: NodeJS.Signals): Promise<Report> {
    rmSync(this.#report, { force: true })
    process.kill(this.#process.pid, signal)
    for (let tries = 0; !existsSync(this.#report); tries++) {
      if (tries === 3_000) throw new Error(`the server did not react to ${signal}`)
      await sleep(20)
    }
    return JSON.parse(readFileSync(this.#report, 'utf8')) as Report
  }
}
