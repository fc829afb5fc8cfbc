/** The HTTP servers that a release registers. */
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'

export class Backends implements Disposable {
  readonly port: number
  /** The number of health checks that each host has received. */
  readonly checkCounts: Map<string, number> = new Map()
  readonly #servers = new Map<string, Server>()

  constructor(port: number) {
    this.port = port
  }

  /** Starts a server that answers clients on `/`, and passes the checks of `paths`. */
  async start(host: string, paths: readonly string[] = ['/ok']): Promise<void> {
    const server = createServer(({ url = '' }, response) => {
      if (url !== '/') this.checkCounts.set(host, (this.checkCounts.get(host) ?? 0) + 1)
      response.writeHead(url === '/' || paths.includes(url) ? 200 : 404).end()
    })
    this.#servers.set(host, server)
    await once(server.listen(this.port, host), 'listening')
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
}
