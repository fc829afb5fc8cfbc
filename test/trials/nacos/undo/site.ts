import assert from 'node:assert/strict'
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { freeHttpPort } from '../../../support/free-port.ts'
import {
  eventually,
  makeDirectory,
  runCairn,
  TestServer,
  type CairnRunResult,
} from '../../../support/server.ts'
import { Cluster } from '../../../support/test-cluster.ts'
import { Operator } from '../operator.ts'
import { PartitionProxy } from '../partition-proxy.ts'

const MEMBERS = ['a', 'b', 'c']

/**
 * One server or a cluster. Each server is behind a proxy, which leads its clients to another server
 * during a restart, because the Python client does not survive a longer outage.
 */
export class Site implements AsyncDisposable {
  /** The addresses for clients. */
  readonly addresses: string[] = []
  readonly servers: TestServer[] = []
  readonly #proxies: PartitionProxy[] = []
  readonly #resources = new AsyncDisposableStack()
  readonly #command: string | undefined
  #cluster: Cluster | undefined

  /** `command` is the `cairn` of a build, or undefined for this checkout. */
  constructor(command: string | undefined) {
    this.#command = command
  }

  async start(isCluster: boolean): Promise<void> {
    if (isCluster) this.#cluster = this.#resources.use(await Cluster.start([]))
    const indexes = isCluster ? [...MEMBERS.keys()] : [0]
    this.servers.push(...(await Promise.all(indexes.map((index) => this.#startServer(index)))))
    for (const { http } of this.servers) {
      const port = await freeHttpPort()
      this.#proxies.push(this.#resources.use(await PartitionProxy.open(port, http)))
      this.addresses.push(`127.0.0.1:${port}`)
    }
  }

  get operator(): Operator {
    return new Operator(this.#serverAt(0))
  }

  /** Runs a command as if on the host of the first server. */
  tryCommand(line: string, flags: readonly string[] = []): Promise<CairnRunResult> {
    const { folder, http } = this.#serverAt(0)
    const key = readFileSync(join(folder, 'data/operator-key'), 'utf8').trim()
    const env = { CAIRN_CONFIG: '/dev/null', CAIRN_HTTP_PORT: String(http), CAIRN_KEY: key }
    return runCairn([...line.split(' '), ...flags], { folder, env, command: this.#command })
  }

  async command(line: string, flags: readonly string[] = []): Promise<void> {
    const { code, stderr } = await this.tryCommand(line, flags)
    assert.equal(code, 0, `${line}: ${stderr}`)
  }

  /** Kills a server and starts it again. Calls `beforeKill` when its clients have a place to go. */
  async restart(index: number, beforeKill: () => Promise<void>): Promise<void> {
    if (this.#cluster === undefined) return this.#replace(this.#copyData(), beforeKill)
    const old = this.#serverAt(index)
    await beforeKill()
    await this.#failOver(old, this.#serverAt((index + 1) % MEMBERS.length))
    this.servers[index] = await this.#startServer(index, old.folder)
  }

  async restore(file: string, beforeKill: () => Promise<void>): Promise<void> {
    const line = `restore ${file} --yes`
    if (this.#cluster !== undefined) return this.command(line, this.#flagsOf(0))
    const folder = this.#copyData()
    const env = { CAIRN_CONFIG: '/dev/null', CAIRN_HTTP_PORT: String(await freeHttpPort()) }
    const result = await runCairn(line.split(' '), { folder, env, command: this.#command })
    assert.equal(result.code, 0, result.stderr)
    await this.#replace(folder, beforeKill)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#resources.disposeAsync()
  }

  #copyData(): string {
    const folder = makeDirectory()
    cpSync(this.#serverAt(0).folder, folder, { recursive: true })
    return folder
  }

  async #replace(folder: string, beforeKill: () => Promise<void>): Promise<void> {
    const successor = await this.#startServer(0, folder)
    await beforeKill()
    await this.#failOver(this.#serverAt(0), successor)
    this.servers[0] = successor
  }

  async #failOver(from: TestServer, to: TestServer): Promise<void> {
    for (const proxy of this.#proxies) if (proxy.target === from.http) proxy.target = to.http
    await from.stop('SIGKILL')
  }

  async #startServer(index: number, folder?: string): Promise<TestServer> {
    const flags = [...this.#flagsOf(index), `--http.port=${await freeHttpPort()}`]
    const server = await TestServer.start({ flags, command: this.#command }, folder)
    this.#resources.use(server)
    await eventually(async () => assert.ok((await fetch(`${server.url}/readyz`)).ok))
    return server
  }

  #flagsOf(index: number): readonly string[] {
    return this.#cluster?.flagsOf(MEMBERS[index] ?? '') ?? []
  }

  #serverAt(index: number): TestServer {
    return this.servers[index] ?? assert.fail(`there is no server ${index}`)
  }
}
