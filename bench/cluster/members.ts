import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { BenchProcess, readCpu, readRss, run, sleep } from '../process.ts'
import { until } from '../checks/fixture.ts'

const HTTP_PORT = 8848
const READY_WITHIN_MS = 300_000
const REQUEST_TIMEOUT_MS = 10_000

/** One member, with its own loopback address, settings, data and etcd. */
export class BenchMember {
  readonly name: string
  readonly host: string
  readonly directory: string
  /** True from the moment when the server is ready until it is stopped. */
  isUp = false
  etcd: BenchProcess | undefined
  #server: BenchProcess | undefined
  #endedPeakMib = 0
  #endedCpuSeconds = 0

  constructor(name: string, host: string, directory: string) {
    this.name = name
    this.host = host
    this.directory = join(directory, name)
  }

  get settingsFile(): string {
    return join(this.directory, 'cairn.toml')
  }

  /** The CPU time of all the member's server processes so far, without etcd. */
  get cpuSeconds(): number {
    return this.#endedCpuSeconds + (this.#server ? readCpu(this.#server.pid).run / 1e9 : 0)
  }

  get rssMib(): number {
    return this.#server ? (readRss(this.#server.pid) * 1e6) / 2 ** 20 : 0
  }

  /** The highest resident memory of any of the member's server processes so far. */
  get peakMib(): number {
    const status = this.#server ? readFileSync(`/proc/${this.#server.pid}/status`, 'utf8') : ''
    return Math.max(this.#endedPeakMib, Number(/^VmHWM:\s+(\d+)/m.exec(status)?.[1] ?? 0) / 1_024)
  }

  request(path: string, init: RequestInit = {}): Promise<Response> {
    const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS)
    return fetch(`http://${this.host}:${HTTP_PORT}${path}`, { ...init, signal })
  }

  /** Applies the definition of a service, in the form of a service file's table. */
  async declare(service: string, definition: object): Promise<void> {
    const body = new URLSearchParams({ definition: JSON.stringify(definition) })
    const path = `/cairn/v1/service/definition?serviceName=${service}`
    await until(async () => {
      const response = await this.request(path, { method: 'PUT', body })
      const text = await response.text()
      if (!response.ok && !text.includes('"late"')) throw new Error(text)
      return response.ok
    })
  }

  /** Returns the sum of the series that match `pattern`, or NaN if the server does not respond. */
  async metric(pattern: RegExp): Promise<number> {
    const text = await this.request('/metrics').then(
      (response) => response.text(),
      () => undefined,
    )
    const lines = text?.split('\n').filter((line) => pattern.test(line))
    return lines?.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0) ?? NaN
  }

  /** Starts the server, with its log in a file. Returns the seconds until it is ready. */
  async start(program: string): Promise<number> {
    const log = join(this.directory, 'log')
    this.#server = await BenchProcess.start({
      name: `member ${this.name}`,
      command: ['sh', '-c', 'exec "$0" -c "$1" >>"$2" 2>&1', program, this.settingsFile, log],
      isReady: async () => (await this.request('/readyz')).ok,
      readyWithinMs: READY_WITHIN_MS,
    })
    this.isUp = true
    return this.#server.readyMs / 1_000
  }

  /** Signals the server. Returns the seconds until it has ended. */
  async stop(signal: NodeJS.Signals): Promise<number> {
    const server = this.#server
    if (server === undefined) return 0
    const startedAt = performance.now()
    let cpuSeconds = this.cpuSeconds
    this.#endedPeakMib = this.peakMib
    this.isUp = false
    process.kill(server.pid, signal)
    while (server.isRunning) {
      cpuSeconds = Math.max(cpuSeconds, this.cpuSeconds)
      this.#endedPeakMib = this.peakMib
      await sleep(50)
    }
    this.#server = undefined
    this.#endedCpuSeconds = cpuSeconds
    return (performance.now() - startedAt) / 1_000
  }

  /** Suspends the server for `ms`. */
  async freeze(ms: number): Promise<void> {
    this.isUp = false
    this.#server?.pause()
    await sleep(ms)
    this.#server?.resume()
    this.isUp = true
  }

  /** Returns how often the member's log contains `text`. */
  countLogged(text: string): number {
    return readFileSync(join(this.directory, 'log'), 'utf8').split(text).length - 1
  }
}

/** Forms a cluster of three with member files, which every release supports, and starts it. */
export async function startMembers(
  program: string,
  directory: string,
  stack: AsyncDisposableStack,
  hasChecks = false,
): Promise<readonly BenchMember[]> {
  const members = ['a', 'b', 'c'].map((name, index) => {
    return new BenchMember(name, `127.0.0.${11 + index}`, directory)
  })
  const cairn = ({ settingsFile }: BenchMember, ...args: readonly string[]): Promise<string> =>
    run(['env', '-C', directory, program, ...args, '-c', settingsFile])
  for (const [index, member] of members.entries()) {
    mkdirSync(member.directory)
    const server = `[server]\ndata_dir = "${member.directory}"\nlisten = "${member.host}"\n`
    writeFileSync(member.settingsFile, `${server}[health]\nchecks = ${hasChecks}\n`)
    const init = ['init', ...members.map(({ name, host }) => `${name}=${host}`)]
    await cairn(member, 'cluster', ...(index ? ['join', `${member.name}.cairn-member.json`] : init))
  }
  for (const member of members) {
    const command = ['etcd', '--config-file', join(member.directory, 'etcd.yaml')]
    member.etcd = stack.use(
      await BenchProcess.start({ name: 'etcd', command, isReady: async () => true }),
    )
    stack.defer(async () => void (await member.stop('SIGKILL')))
  }
  await Promise.all(members.map((member) => member.start(program)))
  return members
}
