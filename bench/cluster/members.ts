import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { Member } from '../../test/support/members.ts'
import { readCpu, readRss, sleep, until } from '../process.ts'

const READY_WITHIN_MS = 300_000
const REQUEST_TIMEOUT_MS = 10_000

/** Measures a `Member` across its restarts. */
export class BenchMember {
  readonly name: string
  readonly host: string
  /** True from the moment when the server is ready until it is stopped. */
  isUp = false
  readonly #member: Member
  #endedPeakMib = 0
  #endedCpuSeconds = 0

  constructor(member: Member) {
    this.name = member.name
    this.host = member.address
    this.#member = member
  }

  get etcdPid(): number | undefined {
    return this.#member.pidOf('etcd')
  }

  /** The CPU time of all the member's server processes so far, without etcd. */
  get cpuSeconds(): number {
    return this.#endedCpuSeconds + (this.#pid ? readCpu(this.#pid).run / 1e9 : 0)
  }

  get rssMib(): number {
    return this.#pid ? (readRss(this.#pid) * 1e6) / 2 ** 20 : 0
  }

  /** The highest resident memory of any of the member's server processes so far. */
  get peakMib(): number {
    const status = this.#pid ? readFileSync(`/proc/${this.#pid}/status`, 'utf8') : ''
    return Math.max(this.#endedPeakMib, Number(/^VmHWM:\s+(\d+)/m.exec(status)?.[1] ?? 0) / 1_024)
  }

  request(path: string, init: RequestInit = {}): Promise<Response> {
    const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS)
    return fetch(this.#member.url + path, { ...init, signal })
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
    const startedAt = performance.now()
    this.#member.command = program
    this.#member.onExit = (ended) => this.#fail(`its ${ended} has exited`)
    this.#member.start(['server'])
    while ((await this.request('/readyz').catch(() => undefined))?.ok !== true) {
      if (performance.now() - startedAt > READY_WITHIN_MS) this.#fail('it is not ready')
      await sleep(20)
    }
    this.isUp = true
    return (performance.now() - startedAt) / 1_000
  }

  /** Signals the server. Returns the seconds until it has ended. */
  async stop(signal: NodeJS.Signals): Promise<number> {
    const startedAt = performance.now()
    let cpuSeconds = this.cpuSeconds
    this.#endedPeakMib = this.peakMib
    this.isUp = false
    this.#member.onExit = undefined
    this.#member.signal('server', signal)
    while (this.#pid !== undefined) {
      cpuSeconds = Math.max(cpuSeconds, this.cpuSeconds)
      this.#endedPeakMib = this.peakMib
      await sleep(50)
    }
    this.#endedCpuSeconds = cpuSeconds
    return (performance.now() - startedAt) / 1_000
  }

  /** Suspends the server for `ms`. */
  async freeze(ms: number): Promise<void> {
    this.isUp = false
    this.#member.signal('server', 'SIGSTOP')
    await sleep(ms)
    this.#member.signal('server', 'SIGCONT')
    this.isUp = true
  }

  /** Returns how often the member's log contains `text`. */
  countLogged(text: string): number {
    return this.#readLog().split(text).length - 1
  }

  get #pid(): number | undefined {
    return this.#member.pidOf('server')
  }

  #readLog(): string {
    return readFileSync(join(this.#member.dataDirectory, '../server.log'), 'utf8')
  }

  #fail(reason: string): never {
    throw new Error(`member ${this.name}: ${reason}\n${this.#readLog().slice(-4_000)}`)
  }
}

/** Forms a cluster of three, and starts it. */
export async function startMembers(
  program: string,
  directory: string,
  stack: AsyncDisposableStack,
  hasChecks = false,
): Promise<readonly BenchMember[]> {
  const members = ['a', 'b', 'c'].map((name, index) => {
    return new Member({
      name,
      address: `127.0.0.${11 + index}`,
      directory: join(directory, name),
      settings: `[health]\nchecks = ${hasChecks}\n`,
      // Loopback needs no `--access.allow-unauthenticated`.
      needsCredentials: true,
      // etcd ends with this process, however that ends.
      wrapper: ['setpriv', '--pdeathsig=KILL'],
    })
  })
  const [first] = members
  const measured: BenchMember[] = []
  for (const member of members) {
    member.command = program
    await (first === undefined || member === first ? member.init() : member.join(first))
    member.start(['etcd'])
    stack.defer(() => member.stop(['server', 'etcd']))
    const started = new BenchMember(member)
    await started.start(program)
    await member.waitUntilReady()
    measured.push(started)
  }
  return measured
}
