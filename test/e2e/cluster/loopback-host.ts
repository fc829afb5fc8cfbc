import { mkdirSync, rmSync } from 'node:fs'
import { Resolver } from 'node:dns/promises'
import { join } from 'node:path'
import { expect } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { Member } from '../../support/members.ts'
import { sendRequest } from '../../support/send-request.ts'
import { makeDirectory, runCairn, TestServer, type CairnRunResult } from '../../support/server.ts'

export const PORTS: Readonly<Record<'http' | 'dns' | 'peer', number>> = {
  http: await freePort(),
  dns: await freePort(),
  peer: await freePort(),
}

const SETTINGS = `[http]\nport = ${PORTS.http}\n[grpc]\nport = "off"\n[peer]\nport = ${PORTS.peer}
[cluster]\ncert_lifetime = "15s"\n`

/** A `Member` on free ports, for tests that type each command and read the server's log. */
export class Host implements AsyncDisposable {
  readonly #folder = makeDirectory()
  readonly #processes = new AsyncDisposableStack()
  readonly #member: Member

  constructor(address: string) {
    const directory = this.#folder
    this.#member = new Member({ name: address, address, directory, settings: SETTINGS })
    this.#processes.defer(() => this.#member.stop(['etcd']))
    mkdirSync(this.pathOf('conf.d'))
  }

  pathOf(name: string): string {
    return join(this.#folder, name)
  }

  run(line: string, env: Readonly<Record<string, string>> = {}): Promise<CairnRunResult> {
    return runCairn([...line.split(' '), '-c', 'cairn.toml'], { folder: this.#folder, env })
  }

  async do(line: string): Promise<string> {
    const { code, stdout, stderr } = await this.run(line)
    expect(code, stderr).toBe(0)
    return stdout
  }

  /** Returns the arguments of the join command for a new token. */
  async invite(line: string): Promise<string> {
    return /^cairn (.*)$/m.exec(await this.do(`cluster token ${line}`))?.[1] ?? ''
  }

  startEtcd(): void {
    this.#member.start(['etcd'])
  }

  killEtcd(): Promise<void> {
    return this.#member.stop(['etcd'])
  }

  async restartEtcd(): Promise<void> {
    await this.killEtcd()
    this.startEtcd()
  }

  async start(): Promise<TestServer> {
    const ports = [`--http.port=${PORTS.http}`, `--dns.port=${PORTS.dns}`]
    const flags = ['-c', this.pathOf('cairn.toml'), ...ports]
    return this.#processes.use(await TestServer.start({ flags }))
  }

  async request(method: string, path: string): Promise<string> {
    const url = `http://${this.#member.address}:${PORTS.http}/nacos/v1/${path}`
    return (await sendRequest(url, { method })).text()
  }

  resolve(name: string): Promise<string[]> {
    const resolver = new Resolver()
    resolver.setServers([`${this.#member.address}:${PORTS.dns}`])
    return resolver.resolve4(name)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#processes.disposeAsync()
    rmSync(this.#folder, { recursive: true })
  }
}
