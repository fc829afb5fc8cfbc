// The workload on instances: applications that register, stay for a while, and leave or crash.
import { setTimeout as sleep } from 'node:timers/promises'
import { of } from '../adapters/grpc/requests.ts'
import type { SimRandom } from '../sim/random.ts'
import { GrpcSession, HttpClient, type Reply } from './clients.ts'
import type { Registration, Run } from './history.ts'
import { STATIC_SERVICE } from './site.ts'

const HEARTBEAT_MS = 5_000
const RETRY_MS = 300
/**
 * The clients of each address of a service. The first two addresses stay, so that DNS never fails
 * open.
 */
const ADDRESSES: readonly (readonly Registration['client'][])[] = [
  ['http'],
  ['grpc'],
  ['http'],
  ['grpc'],
  ['http'],
  ['grpc'],
  ['grpc', 'grpc'],
  ['grpc', 'http'],
]

type Place = Pick<Registration, 'service' | 'address' | 'client'>

/** One process of an application. */
interface Application {
  /** Registers the instance or confirms its registration, whichever is due. */
  keepAlive(): Promise<Reply>
  idle(): Promise<void>
  deregister(): Promise<Reply>
  isExpectedToMove?(): boolean
  close(): void
}

/** Returns the names of the services that have ephemeral instances. */
export function applicationServices(clients: number): readonly string[] {
  return Array.from({ length: Math.ceil(clients / ADDRESSES.length) }, (_, i) => `app${i}`)
}

export async function runApplications(run: Run, random: SimRandom): Promise<void> {
  const ephemeral = applicationServices(run.history.schedule.clients).flatMap((service, i) =>
    ADDRESSES.flatMap((clients, j) =>
      clients.map((client) => ({ service, client, address: `10.${100 + j}.${i >> 8}.${i & 255}` })),
    ),
  )
  const persistent = ADDRESSES.map((_, j): Place => {
    return { service: STATIC_SERVICE, client: 'persistent', address: `10.${100 + j}.255.1` }
  })
  await Promise.all(
    [...ephemeral, ...persistent].map(async (place, i) => {
      const own = random.fork(String(i))
      const stays = /^10\.10[01]\./.test(place.address)
      await sleep(own.between(0, stays ? 1_000 : HEARTBEAT_MS))
      while (!run.isOver) {
        const hasCrashed = await live(run, own, place, stays ? Infinity : own.between(5, 60) * 1e3)
        // Some crashed instances stay away for long enough to expire.
        const until = run.now() + own.between(5_000, hasCrashed ? 120_000 : 30_000)
        while (!run.isOver && run.now() < until) await sleep(500)
      }
    }),
  )
}

/** Runs one process for `lifeMs`. Returns true if it crashed instead of deregistering. */
async function live(run: Run, random: SimRandom, place: Place, lifeMs: number): Promise<boolean> {
  const registration: Registration = { ...place, start: run.now(), confirmations: [] }
  run.history.registrations.push(registration)
  const application = (place.client === 'grpc' ? overGrpc : overHttp)(run, random, place)
  while (!run.isOver && run.now() < registration.start + lifeMs) {
    const { status, member } = await application.keepAlive()
    registration.lastAsked = member
    if (status === 200) registration.confirmations.push({ member, time: run.now() })
    await (status === 200 ? application.idle() : sleep(RETRY_MS))
  }
  registration.stop = run.now()
  const crashes = place.client !== 'persistent' && random.coin(0.3)
  if (crashes) registration.end = { time: run.now() }
  if (crashes && application.isExpectedToMove?.()) registration.wasExpectedToMove = true
  while (!run.isOver && registration.end === undefined) {
    const { status, member } = await application.deregister()
    if (status === 200) registration.end = { time: run.now(), member }
    else await sleep(RETRY_MS)
  }
  application.close()
  return crashes
}

/** A Nacos 1.x client, or an operator. Each request goes to a random member. */
function overHttp(run: Run, random: SimRandom, { service, address, client }: Place): Application {
  const http = new HttpClient(run)
  const query = `serviceName=${service}&ip=${address}&port=80&ephemeral=${client === 'http'}`
  const send = (method: string, path = ''): Promise<Reply> =>
    http.send(random.pick(run.members), `${method} /nacos/v1/ns/instance${path}?${query}`)
  let last: Reply | undefined
  return {
    async keepAlive() {
      if (last !== undefined) {
        const beat = client === 'http' ? await send('PUT', '/beat') : last
        if (!beat.text.includes('20404')) return beat
      }
      const reply = await send('POST')
      last = reply.status === 200 ? reply : undefined
      return reply
    },
    idle: () => sleep(HEARTBEAT_MS),
    deregister: () => send('DELETE'),
    close: () => http.close(),
  }
}

/** A Nacos 2.x client, which registers again on each new connection. */
function overGrpc(run: Run, random: SimRandom, { service, address }: Place): Application {
  const session = new GrpcSession(run, random)
  const instance = { ip: address, port: 80, healthy: true, enabled: true, weight: 1 }
  const send = (type: string): Promise<Reply> =>
    session.send('InstanceRequest', of(service, { type, instance }))
  let isRegistered = false
  return {
    async keepAlive() {
      if (session.followRedirect()) isRegistered = false
      const reply = await (isRegistered
        ? session.send('HealthCheckRequest')
        : send('registerInstance'))
      // The session replaces its connection after any failure.
      isRegistered = reply.status === 200
      return reply
    },
    idle: () => session.idle(HEARTBEAT_MS),
    deregister: () => send('deregisterInstance'),
    isExpectedToMove: () => session.isExpectedToMove,
    close: () => session.close(),
  }
}
