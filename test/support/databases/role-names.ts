import { setTimeout as sleep } from 'node:timers/promises'
import { DnsClient } from '../dns-client.ts'
import { NacosApi } from '../nacos-api.ts'
import { eventually, runCairn, TestServer } from '../server.ts'

interface Address {
  readonly host: string
  readonly port: number
}

interface CheckedInstance {
  readonly ip: string
  readonly role?: string | null
  readonly checks: { readonly results: readonly { readonly at: string; readonly error: string }[] }
}

/** A real Cairn with the names `db.nacos` for the primary and `db-read.nacos` for the replicas. */
export class RoleNames implements AsyncDisposable {
  readonly #server: TestServer
  readonly #dns: DnsClient

  private constructor(server: TestServer) {
    this.#server = server
    this.#dns = new DnsClient(server.dns)
  }

  static async start(): Promise<RoleNames> {
    return new RoleNames(await TestServer.start({ flags: ['--health.checks=true'] }))
  }

  /** Sets the service's instances and its check, which is in the form of a service file. */
  async apply(servers: readonly Address[], check: object, options: object = {}): Promise<void> {
    const instances = servers.map(({ host, port }) => `${host}:${port}`)
    const routes = { route: 'role=primary', names: { 'db-read': 'role=replica' } }
    const definition = JSON.stringify({ instances, check, ...routes })
    const query = new URLSearchParams({ serviceName: 'db', definition, ...options }).toString()
    await new NacosApi(this.#server.url).call('PUT', `/cairn/v1/service/definition?${query}`)
  }

  async resolve(name: string): Promise<readonly string[]> {
    const { answers = [] } = await this.#dns.query(`${name}.nacos`, 'A')
    return answers.flatMap((answer) => (answer.type === 'A' ? [answer.data] : [])).toSorted()
  }

  /** Runs a command that must succeed, and returns all that it prints. */
  async run(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await runCairn([...args, '--server', this.#server.url])
    if (code !== 0) throw new Error(`exit code ${code}: ${stdout}${stderr}`)
    return stdout + stderr
  }

  /** Waits until the two names return exactly these servers. */
  async waitFor(primary: Address | undefined, ...replicas: readonly Address[]): Promise<void> {
    const expected = `${primary?.host ?? ''};${replicas.map(({ host }) => host).join()}`
    await eventually(async () => {
      const actual = (await Promise.all([this.resolve('db'), this.resolve('db-read')])).join(';')
      if (actual === expected) return
      await sleep(100)
      throw new Error(`DNS has ${actual} instead of ${expected}: ${await this.#checks()}`)
    })
  }

  /** Returns a server's role and the errors of its latest checks, newest first. */
  async statusOf({ host }: Address): Promise<{ role: unknown; errors: readonly string[] }> {
    const { instances } = JSON.parse(await this.#checks()) as { instances: CheckedInstance[] }
    const { role, checks } = instances.find(({ ip }) => ip === host) ?? {}
    return { role: role ?? undefined, errors: checks?.results.map(({ error }) => error) ?? [] }
  }

  /** Waits until a server has been checked this many more times. */
  async waitForChecks({ host }: Address, count: number): Promise<void> {
    const since = new Date().toISOString()
    await eventually(async () => {
      const { instances } = JSON.parse(await this.#checks()) as { instances: CheckedInstance[] }
      const results = instances.find(({ ip }) => ip === host)?.checks.results ?? []
      if (results.filter(({ at }) => at > since).length >= count) return
      await sleep(100)
      throw new Error(`${host} has had fewer than ${count} checks since ${since}`)
    })
  }

  /** Waits until Cairn lists a problem whose JSON matches. */
  async waitForProblem(pattern: RegExp): Promise<void> {
    await eventually(async () => {
      const text = await new NacosApi(this.#server.url).call('GET', '/cairn/v1/cluster')
      if (pattern.test(text)) return
      await sleep(100)
      throw new Error(`no problem matches ${pattern}: ${text}`)
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#dns[Symbol.dispose]()
    await this.#server[Symbol.asyncDispose]()
  }

  #checks(): Promise<string> {
    return new NacosApi(this.#server.url).call('GET', '/cairn/v1/service/checks?serviceName=db')
  }
}
