/** Replaces the instances of a service while a client sends HTTP requests to its name. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, get, type Server } from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'vitest'
import { DnsClient } from '../../support/dns-client.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { runInProcess } from '../../support/in-process.ts'
import { eventually, type CairnRunResult, type TestServer } from '../../support/server.ts'

export const APPLY: readonly string[] = ['apply', 'shop.toml', '--owner=shop', '--wait']

export class Shop implements AsyncDisposable {
  readonly failures: string[] = []
  /** The address of each successful request. */
  readonly served: string[] = []
  readonly #servers: readonly TestServer[]
  readonly #port: number
  readonly #backends = new Map<string, Server>()
  #traffic: Promise<unknown> | undefined
  #isStopped = false

  private constructor(servers: readonly TestServer[], port: number) {
    this.#servers = servers
    this.#port = port
  }

  /** Starts generation 0, and a client for each server. */
  static async start(servers: readonly TestServer[]): Promise<Shop> {
    const shop = new Shop(servers, await freeHttpPort())
    await shop.listen(0)
    expect(await shop.apply([0])).toMatchObject({ code: 0 })
    shop.#traffic = Promise.all(servers.map((server) => shop.#request(server)))
    await shop.waitForRequests()
    return shop
  }

  async listen(generation: number): Promise<void> {
    for (const host of hostsOf(generation)) {
      const backend = createServer((_, response) => response.end()).listen(this.#port, host)
      this.#backends.set(host, backend)
      await once(backend, 'listening')
    }
  }

  write(generations: readonly number[], policy = ''): void {
    const instances = generations.flatMap((n) =>
      hostsOf(n).map((host) => `{ address = "${host}:${this.#port}", metadata = { v = "${n}" } }`),
    )
    const check = policy.includes('check') ? '' : 'check = { type = "http", interval = "1s" }'
    const text = `[service.shop]\n${check}\n${policy}\ninstances = [${instances.join(', ')}]\n`
    for (const { folder } of this.#servers) writeFileSync(join(folder, 'shop.toml'), text)
  }

  apply(
    generations: readonly number[],
    policy = '',
    ...flags: readonly string[]
  ): Promise<CairnRunResult> {
    this.write(generations, policy)
    const { url, folder } = this.#servers[
      (generations[0] ?? 0) % this.#servers.length
    ] as TestServer
    return runInProcess([...APPLY, ...flags, '--server', url], { folder })
  }

  /** Replaces all instances `count` times. Two of three replacements also change the route. */
  async replace(count: number): Promise<void> {
    for (let n = 1; n <= count; n++) {
      await this.listen(n)
      expect(await this.apply([n], n % 3 === 1 ? `route = "v=${n}"` : '')).toMatchObject({
        code: 0,
      })
      await this.waitForRequests()
      for (const host of hostsOf(n - 1)) this.#backends.get(host)?.close()
      await this.waitForRequests()
      expect(hostsOf(n)).toContain(this.served.at(-1))
    }
  }

  async waitForRequests(): Promise<void> {
    const count = this.served.length + 10 * this.#servers.length
    await eventually(() => expect(this.served.length).toBeGreaterThan(count))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true
    await this.#traffic
    for (const backend of this.#backends.values()) backend.close()
  }

  async #request(server: TestServer): Promise<void> {
    using dns = new DnsClient(server.dns)
    await eventually(async () => expect(await dns.addresses('shop.nacos')).not.toEqual([]))
    while (!this.#isStopped) {
      try {
        const [host] = await dns.addresses('shop.nacos')
        if (host === undefined) throw new Error('no address')
        await once(
          get({ host, port: this.#port, agent: false }, (it) => it.resume()),
          'response',
        )
        this.served.push(host)
      } catch (error) {
        this.failures.push(String(error))
      }
      await sleep(2)
    }
  }
}

export function hostsOf(generation: number): readonly string[] {
  return [1, 2].map((i) => `127.1.${generation}.${i}`)
}
