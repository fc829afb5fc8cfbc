import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { Resolver } from 'node:dns/promises'
import { join } from 'node:path'
import { expect } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { sendRequest } from '../../support/send-request.ts'
import { makeDirectory, runCairn, TestServer, type CairnRunResult } from '../../support/server.ts'

export const PORTS: Readonly<Record<'http' | 'dns' | 'peer', number>> = {
  http: await freePort(),
  dns: await freePort(),
  peer: await freePort(),
}

/** A host without systemd. It has its own loopback address, because etcd's ports are fixed. */
export class Host implements AsyncDisposable {
  readonly #folder = makeDirectory()
  readonly #processes = new AsyncDisposableStack()
  readonly #address: string
  #stopEtcd: (() => Promise<void>) | undefined

  constructor(address: string) {
    this.#address = address
    const settings = `[server]\ndata_dir = "${this.pathOf('data')}"\nlisten = "${address}"
      [http]\nport = ${PORTS.http}\n[grpc]\nport = "off"\n[peer]\nport = ${PORTS.peer}
      [cluster]\ncert_lifetime = "15s"\n`
    mkdirSync(this.pathOf('conf.d'))
    writeFileSync(this.pathOf('cairn.toml'), settings.replaceAll(/^ +/gm, ''))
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
    const etcd = spawn('etcd', ['--config-file', this.pathOf('etcd.yaml')], { stdio: 'ignore' })
    const exited = once(etcd, 'exit')
    this.#stopEtcd = async () => void (etcd.kill('SIGKILL'), await exited)
    this.#processes.defer(this.#stopEtcd)
  }

  async restartEtcd(): Promise<void> {
    await this.#stopEtcd?.()
    this.startEtcd()
  }

  async start(): Promise<TestServer> {
    const ports = [`--http.port=${PORTS.http}`, `--dns.port=${PORTS.dns}`]
    const flags = ['-c', this.pathOf('cairn.toml'), ...ports]
    return this.#processes.use(await TestServer.start({ flags }))
  }

  async request(method: string, path: string): Promise<string> {
    const url = `http://${this.#address}:${PORTS.http}/nacos/v1/${path}`
    return (await sendRequest(url, { method })).text()
  }

  resolve(name: string): Promise<string[]> {
    const resolver = new Resolver()
    resolver.setServers([`${this.#address}:${PORTS.dns}`])
    return resolver.resolve4(name)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#processes.disposeAsync()
    rmSync(this.#folder, { recursive: true })
  }
}
