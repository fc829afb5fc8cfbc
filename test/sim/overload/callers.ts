/** The ways in which callers choose an instance. Each reads what the real ones are sent. */
import { encodeClientHosts } from '../../../src/core/nacos/client-list.ts'
import { listQueryOf } from '../../../src/core/nacos/parse-service.ts'
import type { RegistryService } from '../../../src/core/registry/state.ts'
import type { DnsFixture } from '../../core/dns/answer/fixture.ts'
import type { SimClock } from '../clock.ts'
import type { SimRandom } from '../random.ts'

/**
 * - `dns`: looks the name up for each request, and takes the first address.
 * - `nacos`: a subscriber, which picks any healthy instance of the latest list.
 */
export const CALLER_KINDS = ['dns', 'nacos'] as const

export type CallerKind = (typeof CALLER_KINDS)[number]

/** Returns the address for the next request, or undefined if the caller has none. */
export type Caller = () => string | undefined

interface World {
  readonly clock: Pick<SimClock, 'now'>
  readonly random: SimRandom
  readonly dns: DnsFixture
  readonly service: () => RegistryService
}

/** How long a subscriber may use an old list, because a push takes time. */
const PUSH_DELAY_MS = 500

export function createCaller(kind: CallerKind, world: World): Caller {
  if (kind === 'nacos') return createSubscriber(world)
  return () => world.dns.query(`${world.service().ref.name}.nacos`).answers[0]?.data
}

function createSubscriber({ clock, random, service }: World): Caller {
  let addresses = listHealthy(service())
  let expiresAt = clock.now() + random.between(0, PUSH_DELAY_MS)
  return () => {
    if (clock.now() >= expiresAt) {
      addresses = listHealthy(service())
      expiresAt = clock.now() + PUSH_DELAY_MS
    }
    return addresses.length === 0 ? undefined : random.pick(addresses)
  }
}

function listHealthy(service: RegistryService): readonly string[] {
  const { hosts } = encodeClientHosts(service, listQueryOf(service.ref, '', false), 'grpc')
  const listed = hosts.map((json) => JSON.parse(json) as { ip: string; healthy: boolean })
  return listed.filter(({ healthy }) => healthy).map(({ ip }) => ip)
}
