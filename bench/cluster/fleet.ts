import { encodeGrpcFrame } from '../../src/adapters/grpc/frame.ts'
import { register } from '../../test/adapters/grpc/requests.ts'
import { RawGrpc } from '../hostile/raw-grpc.ts'
import { sleep } from '../process.ts'

export const INSTANCES_PER_SERVICE = 5
const GRPC_PORT = 9848
/** The Java client's request timeout, redo interval, and idle time before a health check. */
const TIMEOUT_MS = 3_000
const REDO_MS = 3_000
const IDLE_MS = 5_000
const HEALTH_CHECK_TRIES = 3
const HEALTH_CHECK = encodeGrpcFrame('HealthCheckRequest', '{"headers":{},"requestId":"1"}')

export interface FleetCounts {
  connects: number
  redirects: number
  /** Registrations that were rejected or timed out. */
  refusals: number
  slowestMs: number
}

export function serviceName(index: number): string {
  return `order-service-${index}`
}

export function instanceAddress(index: number): string {
  return `127.${1 + (index >> 16)}.${(index >> 8) & 255}.${index & 255}`
}

function registration(index: number): Buffer {
  const service = Math.floor(index / INSTANCES_PER_SERVICE)
  const metadata = {
    'preserved.register.source': 'SPRING_CLOUD',
    'management.endpoints.web.base-path': '/actuator',
    version: `1.${service % 50}.2`,
    zone: `zone-${index % 3}`,
    'startup.time': `${1_798_000_000_000 + index}`,
  }
  const request = register(serviceName(service), 1, { ip: instanceAddress(index), metadata })
  return encodeGrpcFrame('InstanceRequest', JSON.stringify(request))
}

/**
 * Behaves like the Java client's `RpcClient` and `NamingGrpcRedoService`. On a ConnectResetRequest,
 * it connects to the recommended server if its list has that address, and otherwise to the next
 * one. It then closes the old connection, and registers again only when its redo task next runs.
 */
export class FleetClient {
  readonly #hosts: readonly string[]
  readonly #source: string
  readonly #instances: readonly number[]
  readonly #counts: FleetCounts
  #unregistered = new Set<number>()
  #connection: RawGrpc | undefined
  #next: number
  #isSwitching = false
  #isKilled = false
  #answeredAt = 0

  constructor(
    index: number,
    hosts: readonly string[],
    instances: readonly number[],
    counts: FleetCounts,
  ) {
    this.#hosts = hosts
    this.#source = `127.100.${index >> 8}.${index & 255}`
    this.#instances = instances
    this.#counts = counts
    this.#next = index
  }

  get isRegistered(): boolean {
    return this.#connection?.isClosed === false && this.#unregistered.size === 0
  }

  /** Runs until the process ends. */
  async run(): Promise<void> {
    await this.#switchServer(undefined)
    await sleep(Math.random() * REDO_MS)
    for (; ; await sleep(REDO_MS)) {
      await this.#redo()
      if (performance.now() - this.#answeredAt >= IDLE_MS) await this.#checkHealth()
    }
  }

  /** Ends the connection as a killed process does. */
  async kill(): Promise<void> {
    this.#isKilled = true
    await this.#connection?.close()
  }

  /** Kills the client, and starts it again after `downMs`. */
  async restart(downMs: number): Promise<void> {
    await this.kill()
    await sleep(downMs)
    this.#isKilled = false
    await this.#switchServer(undefined)
  }

  async #redo(): Promise<void> {
    const unregistered = this.#unregistered
    for (const index of unregistered) {
      if (this.#isKilled || this.#isSwitching || unregistered !== this.#unregistered) return
      const startedAt = performance.now()
      const isAccepted = await this.#request(registration(index))
      this.#counts.slowestMs = Math.max(this.#counts.slowestMs, performance.now() - startedAt)
      if (!isAccepted) return void this.#counts.refusals++
      unregistered.delete(index)
    }
  }

  async #checkHealth(): Promise<void> {
    const connection = this.#connection
    for (let tries = 0; tries < HEALTH_CHECK_TRIES; tries++) {
      if (await this.#request(HEALTH_CHECK)) return
    }
    if (connection === this.#connection) await this.#switchServer(undefined)
  }

  async #request(message: Buffer): Promise<boolean> {
    const response = await this.#connection?.request(message, TIMEOUT_MS)
    const isAccepted = response?.includes('"resultCode":200') === true
    if (isAccepted) this.#answeredAt = performance.now()
    return isAccepted
  }

  async #switchServer(recommended: string | undefined): Promise<void> {
    if (this.#isSwitching || this.#isKilled) return
    this.#isSwitching = true
    let connection = await this.#connect(this.#hosts.find((host) => host === recommended))
    for (let tries = 0; connection === undefined; tries++) {
      await sleep(100 * Math.min(50, 1 + Math.floor(tries / this.#hosts.length)))
      connection = await this.#connect(undefined)
    }
    const old = this.#connection
    this.#connection = connection
    this.#unregistered = new Set(this.#instances)
    this.#isSwitching = false
    this.#counts.connects++
    void old?.close()
    connection.onPush = (type, body) => {
      if (type !== 'ConnectResetRequest') return
      this.#counts.redirects++
      void this.#switchServer((JSON.parse(body) as { readonly serverIp?: string }).serverIp)
    }
    connection.onClose = () => {
      if (connection === this.#connection) void this.#switchServer(undefined)
    }
  }

  async #connect(recommended: string | undefined): Promise<RawGrpc | undefined> {
    const host = recommended ?? this.#hosts[this.#next++ % this.#hosts.length]
    try {
      const connection = await RawGrpc.open(GRPC_PORT, this.#source, host, TIMEOUT_MS)
      connection.acknowledgesPushes = true
      return connection
    } catch {
      return undefined
    }
  }
}
