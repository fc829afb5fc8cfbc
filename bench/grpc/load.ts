import { encodeGrpcFrame } from '../../src/adapters/grpc/frame.ts'
import { register, subscribe } from '../../test/adapters/grpc/requests.ts'
import { RawGrpc } from '../hostile/raw-grpc.ts'

/**
 * `node bench/grpc/load.ts PORT CLIENTS` runs gRPC clients in a separate process that can be
 * killed. Each has one instance and ten subscriptions and sends a request every 5 s, like real
 * clients; ten share a service. It sends `ready` to its parent, replies to `count` with the number
 * of closed connections, and disconnects on `close`.
 */

const SUBSCRIPTIONS = 10
const PER_SERVICE = 10
/** Number of clients that connect concurrently. */
const AT_ONCE = 20
/** Connections per source address, within the server's limit. */
const PER_ADDRESS = 4_000
const REQUEST_INTERVAL_MS = 5_000
const TICK_MS = 10
const HEALTH_CHECK = encodeGrpcFrame('HealthCheckRequest', '{"headers":{},"requestId":"1"}')

export function serviceOf(n: number, count: number): string {
  return `crowd-${Math.floor(n / PER_SERVICE) % Math.ceil(count / PER_SERVICE)}`
}

/** Connects a client, retrying like real clients if a busy host makes it time out. */
async function connectWithRetry(port: number, n: number, count: number): Promise<RawGrpc> {
  return connectClient(port, n, count).catch(() => connectWithRetry(port, n, count))
}

async function connectClient(port: number, n: number, count: number): Promise<RawGrpc> {
  const client = await RawGrpc.open(port, `127.0.0.${2 + Math.floor(n / PER_ADDRESS)}`)
  client.acknowledgesPushes = true
  const ip = `10.${n >> 16}.${(n >> 8) & 255}.${n & 255}`
  const instance = JSON.stringify(register(serviceOf(n, count), 1, { ip }))
  await client.call(encodeGrpcFrame('InstanceRequest', instance), 1)
  for (let i = 0; i < SUBSCRIPTIONS; i++) {
    const service = serviceOf((n * SUBSCRIPTIONS + i) * PER_SERVICE, count)
    await client.call(
      encodeGrpcFrame('SubscribeServiceRequest', JSON.stringify(subscribe(service))),
      1,
    )
  }
  return client
}

/** Sends periodic health checks, staggered across the clients. */
function startHealthChecks(clients: readonly RawGrpc[]): void {
  const slots = REQUEST_INTERVAL_MS / TICK_MS
  const began = performance.now()
  let done = 0
  setInterval(() => {
    for (; done < (performance.now() - began) / TICK_MS; done++) {
      for (let n = done % slots; n < clients.length; n += slots) {
        void clients[n]?.call(HEALTH_CHECK, 1).catch(() => undefined)
      }
    }
  }, TICK_MS)
}

async function main(port: number, count: number): Promise<void> {
  process.on('disconnect', () => process.exit())
  const clients: RawGrpc[] = []
  startHealthChecks(clients)
  for (let from = 0; from < count; from += AT_ONCE) {
    const some = Array.from({ length: Math.min(AT_ONCE, count - from) }, (_, i) => from + i)
    clients.push(...(await Promise.all(some.map((n) => connectWithRetry(port, n, count)))))
  }
  process.on('message', (message) => {
    if (message === 'count') process.send?.(clients.filter(({ isClosed }) => isClosed).length)
    else for (const client of clients) void client.close()
  })
  process.send?.('ready')
}

if (import.meta.main) await main(Number(process.argv[2]), Number(process.argv[3]))
