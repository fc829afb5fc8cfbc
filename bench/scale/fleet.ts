import { encodeGrpcFrame } from '../../src/adapters/grpc/frame.ts'
import { RawGrpc } from '../hostile/raw-grpc.ts'

const CONNECTIONS = 200
const IN_FLIGHT = 50
const INSTANCES_PER_SERVICE = 5
const HEALTH_CHECK = encodeGrpcFrame('HealthCheckRequest', '{}')
const HEALTH_CHECK_MS = 5_000

/** Encodes instance `n`, which has its own address and five metadata keys, one of them unique. */
function registration(n: number): Buffer {
  const service = Math.floor(n / INSTANCES_PER_SERVICE)
  const metadata = {
    'preserved.register.source': 'SPRING_CLOUD',
    'management.endpoints.web.base-path': '/actuator',
    version: `1.${service % 50}.2`,
    zone: `zone-${'abc'[n % 3]}`,
    'startup.time': String(1_798_000_000_000 + n),
  }
  const ip = `127.${1 + (n >> 16)}.${(n >> 8) & 255}.${n & 255}`
  const request = {
    namespace: 'public',
    groupName: 'DEFAULT_GROUP',
    serviceName: `order-service-${service}`,
    type: 'registerInstance',
    instance: { ip, port: 8080, weight: 1, ephemeral: true, clusterName: 'DEFAULT', metadata },
  }
  return encodeGrpcFrame('InstanceRequest', JSON.stringify(request))
}

/** gRPC clients that register instances and keep their connections alive. */
export class Fleet implements AsyncDisposable {
  readonly #clients: readonly RawGrpc[]
  #timer: NodeJS.Timeout | undefined

  private constructor(clients: readonly RawGrpc[]) {
    this.#clients = clients
  }

  static async connect(port: number): Promise<Fleet> {
    const opening = Array.from({ length: CONNECTIONS }, () => RawGrpc.open(port))
    return new Fleet(await Promise.all(opening))
  }

  /** Registers instances 0 to `count` − 1 and returns the slowest response time in ms. */
  async register(count: number): Promise<number> {
    let slowestMs = 0
    // Each connection belongs to one worker, because a `RawGrpc` has one caller at a time.
    const work = async (first: number): Promise<void> => {
      for (let n = first; n < count; n += IN_FLIGHT) {
        const message = registration(n)
        const sentAt = performance.now()
        await this.#clients[n % CONNECTIONS]?.call(message, 1)
        slowestMs = Math.max(slowestMs, performance.now() - sentAt)
      }
    }
    await Promise.all(Array.from({ length: IN_FLIGHT }, (_, first) => work(first)))
    this.#timer = setInterval(() => {
      for (const client of this.#clients) client.call(HEALTH_CHECK, 1).catch(() => undefined)
    }, HEALTH_CHECK_MS)
    return slowestMs
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer)
    await Promise.all(this.#clients.map((client) => client.close()))
  }
}
