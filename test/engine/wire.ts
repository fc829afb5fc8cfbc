import { parseMemberName, type MemberName } from '../../src/core/cluster/ids.ts'
import { ClusterQueries } from '../../src/engine/cluster/cluster-queries.ts'
import type { Peers } from '../../src/engine/ports.ts'
import { clockDriver } from '../contracts/clock-driver.ts'
import { SimClock } from '../sim/clock.ts'

export const A: MemberName = parseMemberName('a')
export const B: MemberName = parseMemberName('b')
export const C: MemberName = parseMemberName('c')

type Listener = Parameters<Peers['listen']>[0]

/** An in-memory network that delivers messages between members instantly. */
export class InstantNetwork {
  readonly clock: SimClock = new SimClock()
  readonly live: ReturnType<typeof clockDriver> = clockDriver(this.clock)
  readonly #listeners = new Map<MemberName, Listener>()

  peersOf(self: MemberName): Peers {
    const others = [A, B, C].filter((name) => name !== self)
    return {
      self,
      others,
      members: [],
      send: (to, message) => {
        const listener = this.#listeners.get(to)
        listener?.(self, message)
        return listener !== undefined
      },
      listen: (listener) => {
        this.#listeners.set(self, listener)
        return { [Symbol.dispose]: () => this.#listeners.delete(self) }
      },
    }
  }

  /** Joins a member. `received` collects messages that are not cluster queries. */
  join(self: MemberName, received: string[] = []): ClusterQueries {
    const telemetry = { event: () => undefined, count: () => undefined }
    const peers = new ClusterQueries(this.peersOf(self), { clock: this.clock, telemetry })
    peers.listen((from, bytes) => received.push(`${from} ${bytes.join(' ')}`))
    return peers
  }
}
