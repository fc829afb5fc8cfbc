// Servers that change their release, and keep their ports and data.
import assert from 'node:assert/strict'
import { Resolver } from 'node:dns/promises'
import { join } from 'node:path'
import { runBesideOthers } from '../../support/in-process.ts'
import { freeHttpPort, freePort } from '../../support/free-port.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'

export type Release = 'previous' | 'next'

/** The `cairn` command of the previous release, which is installed below the trial's argument. */
const PREVIOUS = join(process.argv[2] ?? '', 'usr/lib/cairn/cairn')

interface Host {
  readonly ip: string
  readonly healthy: boolean
  readonly enabled: boolean
  readonly weight: number
}

export class Member {
  readonly name: string
  readonly url: string
  /** Finds addresses in this member's DNS, without a cache. */
  readonly resolver: Resolver = new Resolver({ timeout: 5_000 })
  release: Release = 'previous'
  /** The server while it is ready, and has not begun to stop. */
  ready: TestServer | undefined
  readonly #flags: readonly string[]
  #last: TestServer | undefined

  private constructor(name: string, http: number, dns: number, flags: readonly string[]) {
    this.name = name
    this.url = `http://127.0.0.1:${http}`
    this.resolver.setServers([`127.0.0.1:${dns}`])
    this.#flags = [...flags, `--http.port=${http}`, `--dns.port=${dns}`, '--health.checks']
  }

  static async create(name: string, flags: readonly string[] = []): Promise<Member> {
    return new Member(name, await freeHttpPort(), await freePort(), flags)
  }

  /** Starts the server without waiting until it is ready. Throws its output if it exits. */
  async launch(release: Release): Promise<TestServer> {
    this.release = release
    const options = { command: release === 'previous' ? PREVIOUS : undefined, flags: this.#flags }
    this.#last = await TestServer.start(options, this.#last?.folder)
    return this.#last
  }

  async start(release: Release): Promise<void> {
    const server = await this.launch(release)
    await this.waitUntilReady()
    this.ready = server
  }

  async waitUntilReady(withinMs?: number): Promise<void> {
    await eventually(async () => assert.equal(await this.#fetchText('/readyz'), 'ok'), withinMs)
  }

  async stop(): Promise<void> {
    this.ready = undefined
    await this.#last?.stop()
  }

  /** Runs a command of the member's own release. Throws if it fails. */
  async operate(line: string): Promise<void> {
    const argv = [...line.split(' '), '--server', this.url]
    const { code, stderr } = await (this.release === 'previous'
      ? runCairn(argv, { command: PREVIOUS })
      : runBesideOthers(argv))
    assert.equal(code, 0, `${this.name} (${this.release}): cairn ${line}: ${stderr}`)
  }

  /** Sends a request, and returns the body of the response. Throws if it fails. */
  request(method: string, path: string, params: Readonly<Record<string, string>>): Promise<string> {
    return this.#fetchText(`${path}?${new URLSearchParams(params).toString()}`, method)
  }

  /** Returns all addresses of a service in DNS. Throws if there is none. */
  lookUp(service: string): Promise<readonly string[]> {
    return this.resolver.resolve4(`_all.${service}.nacos`)
  }

  /** Returns the addresses to which a Nacos client would send requests. */
  async list(serviceName: string): Promise<readonly string[]> {
    const text = await this.request('GET', '/nacos/v1/ns/instance/list', { serviceName })
    const { hosts } = JSON.parse(text) as { hosts: readonly Host[] }
    return hosts.filter((it) => it.healthy && it.enabled && it.weight > 0).map(({ ip }) => ip)
  }

  async #fetchText(path: string, method: string = 'GET'): Promise<string> {
    const response = await fetch(this.url + path, { method })
    const text = await response.text()
    assert.ok(response.ok, `${this.name} (${this.release}): ${method} ${path}: ${text}`)
    return text.trim()
  }
}
