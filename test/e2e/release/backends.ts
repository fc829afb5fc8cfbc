/** The HTTP servers that a release registers. */
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'

/** Decides what a server does with a health check. Checks are numbered from 0. */
export type Behaviour = (check: number) => 'pass' | 'fail' | 'hang'

export class Backends implements Disposable {
  readonly port: number
  /** The number of health checks that each host has received. */
  readonly checkCounts: Map<string, number> = new Map()
  readonly #servers = new Map<string, Server>()
  readonly #behaviours = new Map<string, { readonly decide: Behaviour; checks: number }>()

  constructor(port: number) {
    this.port = port
  }

  /** Starts a server that answers clients on `/`, and passes the checks of `paths`. */
  async start(host: string, paths: readonly string[] = ['/ok']): Promise<void> {
    const server = createServer(({ url = '' }, response) => {
      const status = url === '/' ? 200 : this.#check(host, paths.includes(url))
      if (status !== undefined) response.writeHead(status).end()
    })
    await this.#listen(host, server)
  }

  /** Starts a server that answers as the Patroni of a database with this role does. */
  async startPatroni(host: string, role: 'primary' | 'replica'): Promise<void> {
    const node = { state: 'running', role, timeline: 1, patroni: { version: '4.0.0' } }
    const server = createServer((_, response) => {
      response.writeHead(role === 'primary' ? 200 : 503).end(JSON.stringify(node))
    })
    await this.#listen(host, server)
  }

  /** Changes how a server treats the checks of its paths from now on. */
  behave(host: string, decide: Behaviour): void {
    this.#behaviours.set(host, { decide, checks: 0 })
  }

  isRunning(host: string): boolean {
    return this.#servers.has(host)
  }

  stop(host: string): void {
    this.#servers.get(host)?.close().closeAllConnections()
    this.#servers.delete(host)
  }

  [Symbol.dispose](): void {
    for (const host of this.#servers.keys()) this.stop(host)
  }

  async #listen(host: string, server: Server): Promise<void> {
    this.#servers.set(host, server)
    await once(server.listen(this.port, host), 'listening')
  }

  /** Returns the status with which a server responds to a check, or undefined if it hangs. */
  #check(host: string, isKnownPath: boolean): number | undefined {
    this.checkCounts.set(host, (this.checkCounts.get(host) ?? 0) + 1)
    if (!isKnownPath) return 404
    const behaviour = this.#behaviours.get(host)
    const result = behaviour?.decide(behaviour.checks++) ?? 'pass'
    return { pass: 200, fail: 503, hang: undefined }[result]
  }
}
