// An application that registers itself with a client library, and notes the requests that it gets.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { Nacos, type Registration } from '../../../src/client/index.ts'

export const PORT = 8_080
/** The service with ephemeral instances. */
export const ORDERS = 'orders'
/** The service with persistent instances. */
export const STOCK = 'stock'

export class Provider {
  static #count = 0
  readonly service: string
  /** Each provider has a host of its own. */
  readonly ip: string = `127.0.3.${++Provider.#count}`
  readonly metadata: Readonly<Record<string, string>>
  /** Set from the time when callers must have followed a decision, until somebody ends it. */
  out: { readonly reason: string; readonly isOnlyDns: boolean } | undefined
  /** The number of requests that have arrived. */
  requests = 0
  /** The number of those that have arrived while the provider was out of all traffic. */
  strayRequests = 0
  readonly #servers: readonly string[]
  #client: { readonly nacos: Nacos; readonly registration: Registration } | undefined

  constructor(
    service: string,
    servers: readonly string[],
    metadata: Readonly<Record<string, string>> = {},
  ) {
    this.service = service
    this.#servers = servers
    this.metadata = metadata
  }

  /** The arguments with which a command names the instance. */
  get words(): string {
    return `${this.service} ${this.ip}:${PORT}`
  }

  /** The parameters with which a request names the instance. */
  get params(): Readonly<Record<string, string>> {
    const ephemeral = String(this.service === ORDERS)
    return { serviceName: this.service, ip: this.ip, port: String(PORT), ephemeral }
  }

  async start(): Promise<void> {
    const server = createServer((_request, reply) => {
      this.requests++
      if (this.out?.isOnlyDns === false) this.strayRequests++
      reply.end(this.ip)
    })
    await once(server.listen(PORT, this.ip), 'listening')
    await this.#register()
  }

  /** Deregisters, and registers over a new connection. The port stays open for stray requests. */
  async restart(): Promise<void> {
    await this.#client?.registration.remove()
    await this.#client?.nacos.close()
    await this.#register()
  }

  async #register(): Promise<void> {
    const { service, ip, metadata } = this
    const nacos = new Nacos(this.#servers, { timeout: 30_000 })
    const options = { ip, port: PORT, metadata, persistent: service === STOCK }
    this.#client = { nacos, registration: await nacos.register(service, options) }
  }
}
