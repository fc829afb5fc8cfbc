import { Agent, request } from 'node:http'
import {
  FleetClient,
  INSTANCES_PER_SERVICE,
  instanceAddress,
  serviceName,
  type FleetCounts,
} from '../cluster/fleet.ts'
import { sleep } from '../process.ts'

const INTERVAL_MS = 5_000
const TIMEOUT_MS = 5_000

export type InstanceKind = 'beats' | 'grpc' | 'checked'

export interface SiteInstance {
  readonly kind: InstanceKind
  readonly service: string
  readonly ip: string
  /** Ends the client without a deregistration. */
  readonly kill?: () => void
}

/** Sends a request. Returns undefined unless the response is 200 and comes in time. */
export function send(
  host: string,
  route: string,
  agent: Agent | false,
  timeoutMs: number = TIMEOUT_MS,
): Promise<string | undefined> {
  const [method, path] = route.split(' ')
  return new Promise((resolve) => {
    const sent = request(
      { host, port: 8848, method, path, agent, timeout: timeoutMs },
      (response) => {
        let text = ''
        response.on('data', (chunk: Buffer) => (text += chunk.toString()))
        response.on('close', () => resolve(response.statusCode === 200 ? text : undefined))
      },
    )
    sent.on('timeout', () => sent.destroy())
    sent.on('error', () => resolve(undefined)).end()
  })
}

/** Clients that each have one instance, an address and a connection, and that reconnect. */
export class Site {
  readonly instances: SiteInstance[] = []
  readonly grpc: FleetCounts = { connects: 0, redirects: 0, refusals: 0, slowestMs: 0 }
  readonly beats = { sent: 0, failed: 0, failedAt: 0, slowestMs: 0 }
  readonly #hosts: readonly string[]

  constructor(hosts: readonly string[]) {
    this.#hosts = hosts
  }

  async add(kind: InstanceKind): Promise<void> {
    const index = this.instances.length
    const ip = instanceAddress(index)
    const service = serviceName(Math.floor(index / INSTANCES_PER_SERVICE))
    const query = `?serviceName=${service}&ip=${ip}&port=8080`
    const host = this.#hosts[index % this.#hosts.length] ?? ''
    if (kind === 'grpc') {
      const client = new FleetClient(index, this.#hosts, [index], this.grpc)
      void client.run()
      this.instances.push({ kind, service, ip, kill: () => void client.kill() })
      return sleep(1)
    }
    const agent = kind === 'beats' && new Agent({ keepAlive: true, localAddress: ip })
    const route = `POST /nacos/v1/ns/instance${query}&ephemeral=${kind === 'beats'}`
    if ((await send(host, route, agent)) === undefined) throw new Error(`${route} failed`)
    this.instances.push({
      kind,
      service,
      ip,
      ...(agent && { kill: this.#beat(host, query, agent) }),
    })
  }

  /** Sends heartbeats to one member only, which is the worst case. Returns a function to stop. */
  #beat(host: string, query: string, agent: Agent): () => void {
    let isAlive = true
    const beat = async (): Promise<void> => {
      if (!isAlive) return agent.destroy()
      const startedAt = performance.now()
      const text = await send(host, `PUT /nacos/v1/ns/instance/beat${query}`, agent)
      this.beats.sent++
      this.beats.slowestMs = Math.max(this.beats.slowestMs, performance.now() - startedAt)
      if (text === undefined) {
        this.beats.failed++
        this.beats.failedAt = performance.now()
      } else if (text.includes('20404'))
        await send(host, `POST /nacos/v1/ns/instance${query}`, agent)
      setTimeout(() => void beat(), INTERVAL_MS)
    }
    setTimeout(() => void beat(), Math.random() * INTERVAL_MS)
    return () => void (isAlive = false)
  }
}
