import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { DnsClient } from '../support/dns-client.ts'
import { eventually, TestServer, type StartOptions } from '../support/server.ts'
import { Cluster } from '../support/test-cluster.ts'
import { liveOverGrpc, liveOverHttp } from './client-life.ts'
import { describeLife, describeSetup, PASSWORD, perform, type Send } from './operator-actions.ts'
import { ShiftedClock } from './shifted-clock.ts'

export const DAY_MS = 86_400_000
/** A longer step would count as a stall, during which leases do not run. */
const STEP_MS = 250
const CONCURRENCY = 16
const CLIENTS_PER_SERVICE = 10
const SETTLE_STEPS_MAX = 60

/** One real server or three, with authentication and a webhook, on a clock that can jump. */
export class AgeingSite extends AsyncDisposableStack {
  readonly clock: ShiftedClock = this.use(new ShiftedClock())
  servers: TestServer[] = []
  cluster: Cluster | undefined
  options: StartOptions = {}
  webhookUrl: string = ''
  #addresses = 0
  readonly #startedAt = Date.now()

  get uptimeMs(): number {
    return Date.now() - this.#startedAt + this.clock.offsetMs
  }

  async start(members: number, options: StartOptions = {}): Promise<void> {
    const receiver = this.use(
      createServer((request, response) => request.resume().on('end', () => response.end())),
    )
    await once(receiver.listen(0, '127.0.0.1'), 'listening')
    this.webhookUrl = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`
    const flags = [
      '--health.checks=true',
      '--dns.workers=1',
      '--log.level=warn',
      ...(options.flags ?? []),
    ]
    this.options = { ...options, flags, env: { ...options.env, ...this.clock.env } }
    if (members > 1)
      this.cluster = this.use(
        await Cluster.start(['a', 'b', 'c'], { ...this.options, certificateDays: 7_300 }),
      )
    this.servers = this.cluster?.servers ?? [this.use(await TestServer.start(this.options))]
    await perform(this.send, [
      ...describeSetup(this.webhookUrl),
      ['POST /cairn/v1/users', { username: 'app', password: PASSWORD, role: 'client@public' }],
    ])
  }

  serverAt(index: number): TestServer {
    return this.servers[index % this.servers.length] as TestServer
  }

  /** Sends to the first server, and repeats a request that it refuses after a jump. */
  readonly send: Send = (request, params = {}, extraHeaders = {}) => {
    const [method = '', path = ''] = request.split(' ')
    const { url, folder } = this.serverAt(0)
    const key = readFileSync(join(folder, 'data/operator-key'), 'utf8').trim()
    const [query, body] =
      typeof params === 'string'
        ? ['acceptAll=true', params]
        : [new URLSearchParams(params).toString(), null]
    const headers = {
      ...extraHeaders,
      authorization: `Bearer ${key}`,
      'content-type': 'application/x-www-form-urlencoded',
    }
    return eventually(async () => {
      const response = await fetch(`${url}${path}?${query}`, { method, headers, body })
      const text = await response.text()
      if (response.status === 503) throw new Error(`${request}: ${text}`)
      return { status: response.status, text }
    })
  }

  /** Runs the lives of clients and of an operator's subjects, with `mark` in every name. */
  async runRound(mark: string, clients: number, operators: number = 1): Promise<void> {
    const lives = Array.from({ length: operators }, (_, i) =>
      describeLife(`${mark}-op${i}`, this.#nextAddress(), this.webhookUrl),
    )
    for (const { creation, changes } of lives)
      await perform(this.send, [...creation, ...changes.flat()])
    // Nobody ends the override, or deletes the service.
    const host = { ip: `${mark}.test` }
    const job = { serviceName: `${mark}-job`, ip: this.#nextAddress(), port: '1' }
    await perform(this.send, [
      ['POST /nacos/v1/ns/instance', job],
      ['POST /cairn/v1/instance/override', { ...job, weight: '2', scope: 'address', for: '10s' }],
      ['POST /cairn/v1/hosts/drain', { ...host, allowEmpty: 'true' }],
    ])
    await this.#runClients(mark, clients)
    await this.pass(15)
    for (const { deletion } of lives) await perform(this.send, deletion)
    await perform(this.send, [['DELETE /cairn/v1/hosts/drain', host]])
    await this.passUntilEmpty()
  }

  /** Lets time pass until the registry has no service. */
  async passUntilEmpty(): Promise<void> {
    for (let step = 0; ; step++) {
      await this.pass(10)
      const { text } = await this.send('GET /nacos/v1/ns/operator/metrics')
      if (text.includes('"serviceCount":0,')) return
      if (step === SETTLE_STEPS_MAX) throw new Error(`services outlive their clients: ${text}`)
    }
  }

  /** Lets time pass as fast as the servers can follow. */
  async pass(seconds: number): Promise<void> {
    for (let ms = 0; ms < seconds * 1_000; ms += STEP_MS) {
      this.clock.advance(STEP_MS)
      await Promise.all(
        this.servers.map(({ url }) => eventually(async () => (await fetch(`${url}/livez`)).text())),
      )
    }
  }

  /** Jumps ahead, and waits until all servers are ready again. */
  async jump(ms: number): Promise<void> {
    this.clock.advance(ms)
    await this.pass(5)
    for (const { url } of this.servers) {
      await eventually(async () => {
        const response = await fetch(`${url}/readyz`)
        const text = await response.text()
        if (!response.ok) throw new Error(text)
      })
    }
  }

  async #runClients(mark: string, count: number): Promise<void> {
    const { text } = await this.send('POST /nacos/v1/auth/login', {
      username: 'app',
      password: PASSWORD,
    })
    const { accessToken: token } = JSON.parse(text) as { accessToken: string }
    const ports = this.servers.map(({ http, grpc }) => ({ http, grpc }))
    using dns = new DnsClient(this.serverAt(0).dns)
    let next = 0
    const run = async (): Promise<void> => {
      for (let n = next++; n < count; n = next++) {
        const name = `${mark}-app${Math.floor(n / CLIENTS_PER_SERVICE)}`
        const plan = {
          ports: ports[n % ports.length] ?? this.serverAt(n),
          token,
          name,
          ip: this.#nextAddress(),
        }
        await eventually(() => (n % 2 === 0 ? liveOverGrpc(plan) : liveOverHttp(plan, n % 4 === 1)))
        if (n % CLIENTS_PER_SERVICE === 0) await dns.query(`${name}.nacos`, 'A')
      }
    }
    await Promise.all(Array.from({ length: CONCURRENCY }, run))
  }

  #nextAddress(): string {
    const n = this.#addresses++
    return `127.${1 + Math.floor(n / 62_500)}.${Math.floor(n / 250) % 250}.${1 + (n % 250)}`
  }
}
