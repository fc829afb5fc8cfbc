import { randomBytes } from 'node:crypto'
import { deregister, register, subscribe } from '../../test/adapters/grpc/requests.ts'

/**
 * Paced gRPC loads in the shape of the Nacos project's generator (nacos-group/nacos-bench). Unlike
 * in that generator, each client has its own instance address, and every response is checked.
 */

const SERVICES = 10_000
const SERVICES_PER_CLIENT = 3
const SUBSCRIPTIONS_PER_CLIENT = 9
const CONFIGS = 1_000
const SHARED_SERVICE = 'bench.shared'
const SHARED_INSTANCES = 10

export type GrpcRequest = readonly [type: string, body: object]

export interface GrpcLoad {
  readonly row: string
  /** The row for the servers' memory after this load. */
  readonly memoryRow?: string
  /** Requests per second. */
  readonly rate: number
  /** Returns the requests that a client sends before the measurement. */
  readonly prepare: (client: number) => readonly GrpcRequest[]
  /** Returns a client's request number `turn`. */
  request(client: number, turn: number): GrpcRequest
}

const times = <T>(length: number, make: (n: number) => T): T[] =>
  Array.from({ length }, (_, n) => make(n))
const randomText = (): string => randomBytes(64).toString('hex')

/** Returns a client's service number `n`. About a quarter of the instances share their service. */
function serviceOf(client: number, n: number): string {
  return `bench.service.${(client ** 2 * 31 + client * 7 + n * 3_331) % 9_973}`
}

function instanceRequest(build: typeof register, client: number, n: number): GrpcRequest {
  const fields = { ip: `127.1.${client >> 8}.${client & 255}`, metadata: { key: randomText() } }
  return ['InstanceRequest', build(serviceOf(client, n % SERVICES_PER_CLIENT), 0, fields)]
}

function registerAll(client: number): GrpcRequest[] {
  return times(SERVICES_PER_CLIENT, (n) => instanceRequest(register, client, n))
}

function subscribeAll(client: number): GrpcRequest[] {
  return times(SUBSCRIPTIONS_PER_CLIENT, (n) => {
    const service = (client * SUBSCRIPTIONS_PER_CLIENT + n) % SERVICES
    return ['SubscribeServiceRequest', subscribe(`bench.service.${service}`)]
  })
}

function toggle(client: number, turn: number): GrpcRequest {
  return instanceRequest(turn % 2 === 0 ? deregister : register, client, turn >> 1)
}

function configOf(n: number): object {
  return { dataId: `bench.config.${n % CONFIGS}`, group: 'DEFAULT_GROUP', tenant: '' }
}

function publish(n: number): GrpcRequest {
  return ['ConfigPublishRequest', { ...configOf(n), content: randomText(), additionMap: {} }]
}

export const LOADS: readonly GrpcLoad[] = [
  {
    row: 'Registration, 1,000 per second',
    memoryRow: 'Memory under those registrations',
    rate: 1_000,
    prepare: (client) => [...registerAll(client), ...subscribeAll(client)],
    request: toggle,
  },
  {
    row: 'Config publish, 100 per second',
    rate: 100,
    prepare: (client) => [publish(client)],
    request: (client, turn) => publish(client + turn * 37),
  },
  {
    row: 'Config read, 1,000 per second',
    rate: 1_000,
    prepare: (client) => [publish(client)],
    request: (client) => ['ConfigQueryRequest', configOf(client)],
  },
]

/** Every client subscribes to the shared service, and the first few also provide it. */
export function joinSharedService(client: number): readonly GrpcRequest[] {
  const subscription = ['SubscribeServiceRequest', subscribe(SHARED_SERVICE)] as const
  return client < SHARED_INSTANCES ? [changeWeight(1, client), subscription] : [subscription]
}

export function changeWeight(weight: number, client: number = 0): GrpcRequest {
  return ['InstanceRequest', register(SHARED_SERVICE, 0, { ip: `127.1.0.${client + 1}`, weight })]
}
