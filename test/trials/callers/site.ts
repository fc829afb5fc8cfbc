// A server, two providers and the callers. They end with the namespaces that run.ts creates.
import { execFileSync } from 'node:child_process'
import assert from 'node:assert/strict'
import { mkdtempSync } from 'node:fs'
import { Agent, get, type IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { Nacos } from '../../../src/client/index.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'
import { Application, APPLICATION_TIMEOUT_MS } from '../nacos/applications/application.ts'
import { dubboCommand, type CallingProgram } from './list.ts'

export const FIRST = '10.9.0.1'
export const SECOND = '10.9.0.2'

export const SERVER_FLAGS: readonly string[] = [
  '--http.port=8848',
  '--dns.port=53',
  '--health.checks',
]
const FIRST_CALLER_PORT = 7_000
const REQUEST_TIMEOUT_MS = 15_000
const HTTP_SERVICES = { orders: 8_080 }
const DUBBO_SERVICES = { locator: 20_880, 'providers:shop.Locator::': 20_880 }
const POOL = new Agent({ keepAlive: true, timeout: 2_000 })

/** Returns a response's body. Without `agent`, the request has its own lookup and connection. */
export async function fetchText(url: string, agent: Agent | false = false): Promise<string> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    get(url, { agent, signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) }, resolve).on(
      'error',
      reject,
    )
  })
  return text(response)
}

export class CallerSite {
  readonly #callers: readonly CallingProgram[]
  readonly #providers = new Map<string, readonly Application[]>()
  readonly #nacos = new Nacos('127.0.0.1')
  readonly #hasDubbo: boolean
  #server: TestServer

  private constructor(server: TestServer, callers: readonly CallingProgram[]) {
    this.#server = server
    this.#callers = callers
    this.#hasDubbo = callers.some(({ name }) => name.startsWith('Dubbo'))
  }

  static async start(
    callers: readonly CallingProgram[],
    folder: string,
    running?: TestServer,
  ): Promise<CallerSite> {
    const server = running ?? (await TestServer.start({ flags: SERVER_FLAGS }, folder))
    const site = new CallerSite(server, callers)
    await Promise.all([FIRST, SECOND].map((ip) => site.#startProviders(ip)))
    for (const [i, { command }] of callers.entries()) {
      if (command !== undefined) site.#launch((home) => command(FIRST_CALLER_PORT + i, home))
    }
    await site.waitForBothProviders()
    return site
  }

  /** Sends one request through a caller, and returns the provider's address. Throws on failure. */
  async call(caller: CallingProgram): Promise<string> {
    const port = FIRST_CALLER_PORT + this.#callers.indexOf(caller)
    const body = await (caller.pickHost === undefined
      ? fetchText(`http://127.0.0.1:${port}/ask`, POOL)
      : fetchText(`http://${await caller.pickHost(this.#nacos)}:8080/`))
    assert.ok(body === FIRST || body === SECOND, `${caller.name}: ${body.slice(0, 200)}`)
    return body
  }

  async waitForBothProviders(): Promise<void> {
    for (const caller of this.#callers) {
      for (const ip of [FIRST, SECOND]) {
        const reach = async (): Promise<void> =>
          assert.equal(await this.call(caller), ip, caller.name)
        await eventually(reach, APPLICATION_TIMEOUT_MS)
      }
    }
  }

  /** Runs a `cairn` command for each service, whose values replace `SERVICE` and `PORT`. */
  async operate(line: string): Promise<void> {
    const services = { ...HTTP_SERVICES, ...(this.#hasDubbo && DUBBO_SERVICES) }
    const runs = Object.entries(services).map(async ([service, port]) => {
      const args = line.replace('SERVICE', service).replace('PORT', String(port)).split(' ')
      const { code, stderr } = await runCairn([...args, '--server', this.#server.url])
      assert.equal(code, 0, stderr)
    })
    await Promise.all(runs)
  }

  /** Starts a Redis beside a provider, whose role then stands for that of the provider. */
  async startDatabase(ip: string, ...options: readonly string[]): Promise<Application> {
    const command = ['redis-server', '--bind', ip, '--protected-mode', 'no', '--save', '']
    const database = this.#launch(() => [...command, '--repl-diskless-sync-delay', '0', ...options])
    const role = (): string => execFileSync('redis-cli', ['-h', ip, 'role'], { encoding: 'utf8' })
    await eventually(() => assert.match(role(), /^(?:master|connected)$/m))
    return database
  }

  signalProviders(ip: string, signal: NodeJS.Signals): void {
    for (const provider of this.#providers.get(ip) ?? []) provider.stop(signal)
  }

  async killServer(): Promise<void> {
    await this.#server.stop('SIGKILL')
  }

  async restartServer(): Promise<void> {
    this.#server = await TestServer.start({ flags: SERVER_FLAGS }, this.#server.folder)
  }

  async #startProviders(ip: string): Promise<void> {
    const commands = [
      [process.execPath, join(import.meta.dirname, 'provider.ts'), ip],
      ...(this.#hasDubbo ? [dubboCommand(`DUBBO_IP_TO_BIND=${ip}`, 'locator', ip)] : []),
    ]
    const providers = commands.map((command) => this.#launch(() => command))
    this.#providers.set(ip, providers)
    for (const provider of providers) await provider.waitForLine('registered')
  }

  #launch(commandIn: (home: string) => readonly string[]): Application {
    const home = mkdtempSync(join(this.#server.folder, 'home-'))
    return new Application(commandIn(home), home)
  }
}
