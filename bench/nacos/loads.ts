import { randomBytes } from 'node:crypto'
import { encodeGrpcFrame } from '../../src/adapters/grpc/frame.ts'
import { deregister, of, register, subscribe } from '../../test/adapters/grpc/requests.ts'
import { RawGrpc } from '../hostile/raw-grpc.ts'
import { sleep } from '../process.ts'

/**
 * Paced gRPC loads in the shape of the Nacos project's generator (nacos-group/nacos-bench). Unlike
 * in that generator, each client has its own instance address, and every response is checked.
 */

const GRPC_PORT = 9848
const CLIENTS = 1_000
const SERVICES = 10_000
const SERVICES_PER_CLIENT = 3
const SUBSCRIPTIONS_PER_CLIENT = 9
const CONFIGS = 1_000
const TIMEOUT_MS = 5_000
const TRIES = 20
/** Real clients check their connection at this interval. */
const HEALTH_CHECK_MS = 5_000

type Request = readonly [type: string, body: object]

export interface Load {
  /** Requests per second. */
  readonly rate: number
  /** Returns the requests that a client sends before the measurement. */
  prepare(client: number): readonly Request[]
  /** Returns a client's request number `turn`. */
  request(client: number, turn: number): Request
}

const times = <T>(length: number, make: (n: number) => T): T[] =>
  Array.from({ length }, (_, n) => make(n))
const randomText = (): string => randomBytes(64).toString('hex')

/** Returns a client's service number `n`. About a quarter of the instances share their service. */
function serviceOf(client: number, n: number): string {
  return `bench.service.${(client ** 2 * 31 + client * 7 + n * 3_331) % 9_973}`
}

function instanceRequest(build: typeof register, client: number, n: number): Request {
  const fields = { ip: `127.1.${client >> 8}.${client & 255}`, metadata: { key: randomText() } }
  return ['InstanceRequest', build(serviceOf(client, n % SERVICES_PER_CLIENT), 0, fields)]
}

function registerAll(client: number): Request[] {
  return times(SERVICES_PER_CLIENT, (n) => instanceRequest(register, client, n))
}

function subscribeAll(client: number): Request[] {
  return times(SUBSCRIPTIONS_PER_CLIENT, (n) => {
    const service = (client * SUBSCRIPTIONS_PER_CLIENT + n) % SERVICES
    return ['SubscribeServiceRequest', subscribe(`bench.service.${service}`)]
  })
}

function toggle(client: number, turn: number): Request {
  return instanceRequest(turn % 2 === 0 ? deregister : register, client, turn >> 1)
}

function configOf(n: number): object {
  return { dataId: `bench.config.${n % CONFIGS}`, group: 'DEFAULT_GROUP', tenant: '' }
}

function publish(n: number): Request {
  return ['ConfigPublishRequest', { ...configOf(n), content: randomText(), additionMap: {} }]
}

export const LOADS: Readonly<Record<string, Load>> = {
  register: { rate: 1_000, prepare: registerAll, request: toggle },
  subscribed: {
    rate: 1_000,
    prepare: (client) => [...registerAll(client), ...subscribeAll(client)],
    request: toggle,
  },
  query: {
    rate: 2_000,
    prepare: registerAll,
    request: (client, turn) => [
      'ServiceQueryRequest',
      of(serviceOf(client, turn % SERVICES_PER_CLIENT), { cluster: '', healthyOnly: false }),
    ],
  },
  publish: {
    rate: 500,
    prepare: (client) => [publish(client)],
    request: (client, turn) => publish(client + turn * 37),
  },
  'read config': {
    rate: 2_000,
    prepare: (client) => [publish(client)],
    request: (client, turn) => ['ConfigQueryRequest', configOf(client + turn * 37)],
  },
}

/** 1,000 clients that take turns to send a load's requests. */
export class PacedClients implements Disposable {
  succeeded = 0
  failed = 0
  readonly #clients: RawGrpc[] = []
  readonly #timers: NodeJS.Timeout[] = []

  /** Connects the clients, spread over `hosts`, prepares the load and starts it. */
  async start(hosts: readonly string[], load: Load): Promise<void> {
    this.#pace((CLIENTS * 1_000) / HEALTH_CHECK_MS, (client) => {
      void this.#send(client, ['HealthCheckRequest', {}])
    })
    for (let n = 0; n < CLIENTS; n++) {
      const client = RawGrpc.connect(GRPC_PORT, '127.0.0.1', hosts[n % hosts.length])
      client.acknowledgesPushes = true
      this.#clients.push(client)
      for (const request of load.prepare(n)) await this.#insist(n, request)
    }
    this.#pace(load.rate, (client, turn) => {
      void this.#send(client, load.request(client, turn)).then((isOk) =>
        isOk ? this.succeeded++ : this.failed++,
      )
    })
  }

  [Symbol.dispose](): void {
    for (const timer of this.#timers) clearInterval(timer)
    for (const client of this.#clients) void client.close()
  }

  /** Calls `send` at a fixed rate, whether or not earlier requests have been answered. */
  #pace(rate: number, send: (client: number, turn: number) => void): void {
    const began = performance.now()
    let sent = 0
    const catchUp = (): void => {
      const due = ((performance.now() - began) * rate) / 1_000
      for (; sent < due; sent++) send(sent % CLIENTS, Math.floor(sent / CLIENTS))
    }
    this.#timers.push(setInterval(catchUp, 1))
  }

  /** Repeats a request, as real clients do, because it can overtake the connection's setup. */
  async #insist(client: number, request: Request): Promise<void> {
    for (let tries = 1; !(await this.#send(client, request)); tries++) {
      if (tries === TRIES) throw new Error(`the server rejected a ${request[0]}`)
      await sleep(10 * tries)
    }
  }

  async #send(client: number, [type, body]: Request): Promise<boolean> {
    const frame = encodeGrpcFrame(type, JSON.stringify(body))
    const response = await this.#clients[client]?.request(frame, TIMEOUT_MS)
    return response?.includes('"resultCode":200') === true
  }
}
