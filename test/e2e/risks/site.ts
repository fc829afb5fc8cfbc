/** The servers that a judge tests, and the ways in which it runs and kills commands and servers. */
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { EXIT } from '../../../src/app/cli/exit-codes.ts'
import { freeHttpPort, freePort } from '../../support/free-port.ts'
import { runBesideOthers } from '../../support/in-process.ts'
import { sendRequest } from '../../support/send-request.ts'
import {
  eventually,
  makeDirectory,
  runCairn,
  spawnCairn,
  TestServer,
  type CairnRunResult,
  type StartOptions,
} from '../../support/server.ts'
import type { Cluster } from '../../support/test-cluster.ts'

const ATTEMPTS_MAX = 5
/** Each running process adds a listener that kills it when this process exits. */
const PROCESSES_MAX = 40

export interface SiteOptions {
  /** A cluster without servers, for which the site starts three. Otherwise it has one server. */
  readonly cluster?: Cluster | undefined
  /** The `cairn` command of another build, which then runs the servers and the commands. */
  readonly command?: string | undefined
  /** The `cairn` command of the previous release, which then runs a cluster's third member. */
  readonly previous?: string | undefined
}

export class Site implements AsyncDisposable {
  /** A restart replaces a server with one that has the same ports and data. */
  readonly servers: TestServer[] = []
  /** A directory for the files that commands read. */
  readonly folder: string = makeDirectory()
  readonly #options: SiteOptions
  readonly #starts: StartOptions[] = []
  readonly #listenersMax = process.getMaxListeners()

  private constructor(options: SiteOptions) {
    this.#options = options
    process.setMaxListeners(this.#listenersMax + PROCESSES_MAX)
  }

  static async start(options: SiteOptions = {}): Promise<Site> {
    const site = new Site(options)
    try {
      await site.#startServers()
      return site
    } catch (error) {
      await site[Symbol.asyncDispose]()
      throw error
    }
  }

  get isOtherBuild(): boolean {
    return this.#options.command !== undefined
  }

  /** Maps any number to a member. One of the previous release makes no promise, and is left out. */
  pickMember(draw: number): number {
    return draw % (this.servers.length - (this.#options.previous === undefined ? 0 : 1))
  }

  server(member: number): TestServer {
    const server = this.servers[member]
    if (server === undefined) throw new Error(`there is no member ${member}`)
    return server
  }

  /** Runs a command once. A command of this build runs in this process, which is much cheaper. */
  runOnce(argv: readonly string[], url: string): Promise<CairnRunResult> {
    const { command } = this.#options
    const words = [...argv, '--server', url]
    return command === undefined ? runBesideOthers(words) : runCairn(words, { command })
  }

  /** Like a pipeline, repeats a command that a stalled server has told to try again. */
  async run(argv: readonly string[], url: string): Promise<CairnRunResult> {
    for (let attempt = 1; ; attempt++) {
      const result = await this.runOnce(argv, url)
      if (result.code !== EXIT.TRY_AGAIN || attempt === ATTEMPTS_MAX) return result
    }
  }

  /** Runs a command as a process, and kills it at `moment`. The exit code is then null. */
  async runAndKill(
    argv: readonly string[],
    url: string,
    moment: Promise<unknown>,
  ): Promise<CairnRunResult> {
    const options = { folder: this.folder, command: this.#options.command }
    const child = spawnCairn([...argv, '--server', url], options)
    let stderr = ''
    child.stdout?.resume()
    child.stderr?.on('data', (chunk: Buffer) => (stderr += chunk.toString()))
    const closed = once(child, 'close')
    await Promise.race([moment, closed])
    child.kill('SIGKILL')
    await closed
    return { code: child.exitCode, stdout: '', stderr }
  }

  /** Kills a server, and returns when it is ready again. */
  async crash(member: number): Promise<void> {
    const server = this.server(member)
    await server.stop('SIGKILL')
    this.servers[member] = await TestServer.start(this.#starts[member], server.folder)
    await this.#waitUntilReady()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of this.servers) await server[Symbol.asyncDispose]()
    rmSync(this.folder, { recursive: true, force: true })
    process.setMaxListeners(this.#listenersMax)
  }

  async #startServers(): Promise<void> {
    const { cluster, command, previous } = this.#options
    for (const name of cluster === undefined ? ['a'] : ['a', 'b', 'c']) {
      const http = await freeHttpPort()
      const ports = [`--http.port=${http}`, `--dns.port=${await freePort()}`]
      // Without a TTL, a drain takes effect at once.
      const flags = [...ports, '--health.checks=true', '--dns.ttl=0s']
      this.#starts.push({
        flags: [...flags, ...(cluster?.flagsOf(name) ?? [])],
        command: name === 'c' ? (previous ?? command) : command,
      })
    }
    this.servers.push(...(await Promise.all(this.#starts.map((start) => TestServer.start(start)))))
    await this.#waitUntilReady()
  }

  async #waitUntilReady(): Promise<void> {
    for (const { url } of this.servers) {
      await eventually(async () => {
        const response = await sendRequest(`${url}/readyz`)
        if (!response.ok) throw new Error(`${url} is not ready: ${await response.text()}`)
      })
    }
  }
}
