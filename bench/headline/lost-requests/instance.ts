import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { Fault } from './plan.ts'
import { loseHost, restoreHost } from './site.ts'

export const INSTANCE_PORT = 8080
/**
 * Node accepts only one connection per socket in each turn of its event loop. With a single socket,
 * connections would queue for seconds whenever this process has to wait for a core.
 */
const SOCKETS = 8

/** An HTTP server on a host of its own, which responds with its position in its service. */
export class Instance {
  readonly ip: string
  readonly #servers: readonly Server[]
  #fault: Fault | undefined

  constructor(ip: string, position: number) {
    this.ip = ip
    // A frozen process closes no idle connection, so these servers must have no timer that does.
    this.#servers = Array.from({ length: SOCKETS }, () =>
      createServer({ keepAliveTimeout: 0 }, (_, response) => {
        if (this.#fault !== 'Hang') response.end(String(position))
      }),
    )
  }

  async listen(): Promise<void> {
    const address = { host: this.ip, port: INSTANCE_PORT, reusePort: true }
    await Promise.all(this.#servers.map((server) => once(server.listen(address), 'listening')))
  }

  /**
   * A crash closes the port and all connections, as the kernel does for a killed process. In a
   * hang, connections succeed, but no request gets a response. A lost host drops all packets.
   */
  async suffer(fault: Fault): Promise<void> {
    this.#fault = fault
    if (fault === 'Crash') for (const server of this.#servers) server.close().closeAllConnections()
    if (fault === 'Lost host') await loseHost(this.ip)
  }

  async recover(): Promise<void> {
    const fault = this.#fault
    this.#fault = undefined
    if (fault === 'Crash') await this.listen()
    if (fault === 'Hang') for (const server of this.#servers) server.closeAllConnections()
    if (fault === 'Lost host') await restoreHost(this.ip)
  }
}
