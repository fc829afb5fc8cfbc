import { setTimeout as sleep } from 'node:timers/promises'
import { TestServer } from '../../test/support/server.ts'

/** A server with health checks enabled, driven through its HTTP API. */
export class CheckBenchFixture implements AsyncDisposable {
  readonly server: TestServer

  private constructor(server: TestServer) {
    this.server = server
  }

  static async start(...flags: readonly string[]): Promise<CheckBenchFixture> {
    return new CheckBenchFixture(
      await TestServer.start({ flags: ['--health.checks=true', ...flags] }),
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.server[Symbol.asyncDispose]()
  }

  async request(
    method: string,
    path: string,
    form?: Readonly<Record<string, string>>,
  ): Promise<string> {
    const body = form === undefined ? {} : { body: new URLSearchParams(form) }
    const answer = await fetch(`${this.server.url}${path}`, { method, ...body })
    const text = await answer.text()
    if (answer.status !== 200) throw new Error(`${method} ${path}: ${answer.status} ${text}`)
    return text
  }

  async register(serviceName: string, ip: string, port: number, clusterName = ''): Promise<void> {
    const form = { serviceName, ip, port: `${port}`, clusterName, ephemeral: 'false' }
    await this.request('POST', '/nacos/v1/ns/instance', form)
  }

  /** Registers many instances, 50 at a time. */
  async registerMany(
    serviceName: string,
    addresses: readonly string[],
    port: number,
  ): Promise<void> {
    const left = [...addresses]
    const work = async (): Promise<void> => {
      for (let ip = left.pop(); ip !== undefined; ip = left.pop()) {
        await this.register(serviceName, ip, port)
      }
    }
    await Promise.all(Array.from({ length: 50 }, work))
  }

  async setChecker(serviceName: string, checker: object): Promise<void> {
    await this.request('PUT', '/nacos/v1/ns/cluster', {
      serviceName,
      clusterName: 'DEFAULT',
      checkPort: '80',
      useInstancePort4Check: 'true',
      healthChecker: JSON.stringify(checker),
    })
  }

  /** Returns the value of the first metric line that starts with `name`. */
  async metric(name: string): Promise<number> {
    const line = (await this.request('GET', '/metrics'))
      .split('\n')
      .find((one) => one.startsWith(name))
    return Number(line?.split(' ').at(-1))
  }

  /** Returns the healthy and total instance counts in DNS, as `healthy/total`. */
  async healthyInDns(service: string): Promise<string> {
    const path = `/cairn/v1/dns/explain?name=${service}.nacos&type=A&limit=0`
    const { decided } = JSON.parse(await this.request('GET', path)) as {
      readonly decided: { readonly healthy: number; readonly total: number }
    }
    return `${decided.healthy}/${decided.total}`
  }
}

/** Waits until the condition holds and returns the elapsed seconds. */
export async function until(condition: () => Promise<boolean>, maxSeconds = 60): Promise<number> {
  const start = performance.now()
  const seconds = (): number => (performance.now() - start) / 1_000
  while (!(await condition())) {
    if (seconds() > maxSeconds) throw new Error(`not within ${maxSeconds} s`)
    await sleep(50)
  }
  return seconds()
}
