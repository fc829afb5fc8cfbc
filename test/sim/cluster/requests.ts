import type { MemberName } from '../../../src/core/cluster/ids.ts'
import type { MaybePromise } from '../../../src/engine/store/store-client.ts'
import type { SimRandom } from '../random.ts'
import type { SimClock } from '../clock.ts'
import type { SimHost } from './host.ts'
import type { SimNetwork } from './network.ts'

/** A member's response. Undefined means a rejection or no response within 3 s. */
export type SimResponse = 'ok' | 'unknown' | 'closed' | undefined

export interface SimRequestDeps {
  readonly clock: SimClock
  readonly network: SimNetwork
  readonly chance: SimRandom
  readonly hosts: ReadonlyMap<MemberName, SimHost>
}

/** Carries the requests of one client to members. */
export class Requests {
  /** When the client last sent a request to each member. */
  readonly sentAt: Map<MemberName, number> = new Map()
  readonly #client: string
  readonly #deps: SimRequestDeps
  readonly #reading: SimRandom

  constructor(client: string, deps: SimRequestDeps) {
    this.#client = client
    this.#deps = deps
    this.#reading = deps.chance.fork('reading')
  }

  /**
   * Sends a request and calls `done` exactly once. `lateMs` adds latency. `readStale` handles a
   * request that has waited through a stall, and is therefore refused.
   */
  send(
    to: MemberName,
    run: (host: SimHost) => MaybePromise<SimResponse>,
    done: (answer: SimResponse) => void,
    lateMs = 0,
    readStale?: (host: SimHost, waitedMs: number) => void,
  ): void {
    const { network, hosts, chance } = this.#deps
    const host = hosts.get(to)
    this.sentAt.set(to, this.#deps.clock.now())
    let isOpen = true
    const end = (answer: SimResponse): void => {
      if (isOpen) done(answer)
      isOpen = false
    }
    if (host?.member === undefined && chance.coin(0.7)) {
      this.#later(5, () => end(undefined))
      return
    }
    this.#later(3_000, () => end(undefined))
    if (host?.member === undefined || network.isCut(this.#client, to)) return
    const { boot } = host
    this.#later(chance.between(1, 20) + lateMs, () => {
      const { lastPause } = host
      const arrivedAt = this.#deps.clock.now()
      const respond = (answer: SimResponse): void => {
        this.#later(chance.between(1, 20), () => {
          if (!network.isCut(to, this.#client)) end(answer)
        })
      }
      // The member cannot see that the client gave up, because some gRPC clients do not cancel.
      const carryOut = (): void => {
        if (readStale && host.isStarted && host.lastPause !== lastPause)
          readStale(host, this.#deps.clock.now() - arrivedAt)
        void host.answer(run, lastPause).then(respond)
      }
      host.whenAwake(boot, () => {
        if (host.lastPause === lastPause) carryOut()
        // Queued requests are read gradually, during and after loading.
        else this.#later(this.#reading.between(0, 5_000), () => host.whenAwake(boot, carryOut))
      })
    })
  }

  #later(ms: number, run: () => void): void {
    const { clock } = this.#deps
    clock.at(clock.now() + ms, run)
  }
}
