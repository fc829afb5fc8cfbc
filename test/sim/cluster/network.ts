import type { MemberName } from '../../../src/core/cluster/ids.ts'
import type { Peers } from '../../../src/engine/ports.ts'
import type { SimRandom } from '../random.ts'
import type { SimClock } from '../clock.ts'

/** Fault probabilities for messages between members and for client requests. */
export interface NetworkFaults {
  loss: number
  doubles: number
  /** The share that takes up to 2 s instead of 20 ms. */
  tail: number
}

type Take = (from: MemberName, message: Uint8Array) => void

/** A simulated network that delays, duplicates, reorders and drops messages between members. */
export class SimNetwork {
  readonly faults: NetworkFaults = { loss: 0, doubles: 0, tail: 0 }
  /** If set, each link delivers in order, as TCP does. */
  isOrdered = false
  readonly #arrivals = new Map<string, number>()
  readonly #clock: SimClock
  readonly #chance: SimRandom
  readonly #cuts = new Map<string, number>()
  /** When the last partition ends. */
  #cutUntil = 0
  readonly #cutsSince = new Map<string, number>()
  readonly #listeners = new Map<MemberName, Take>()
  /** Messages and bytes by their first octet. */
  readonly sent: Map<number, { messages: number; bytes: number }> = new Map()

  constructor(clock: SimClock, chance: SimRandom) {
    this.#clock = clock
    this.#chance = chance
  }

  /** Blocks one direction of a link for `forMs`. */
  cut(from: string, to: string, forMs: number): void {
    const id = `${from} ${to}`
    const until = this.#clock.now() + forMs
    if (!this.isCut(from, to)) this.#cutsSince.set(id, this.#clock.now())
    this.#cuts.set(id, Math.max(this.#cuts.get(id) ?? 0, until))
    this.#cutUntil = Math.max(this.#cutUntil, until)
  }

  heal(): void {
    this.#cuts.clear()
    this.#cutUntil = 0
    Object.assign(this.faults, { loss: 0, doubles: 0, tail: 0 })
  }

  get hasCuts(): boolean {
    return this.#cutUntil > this.#clock.now()
  }

  isCut(from: string, to: string): boolean {
    if (!this.hasCuts) return false
    return (this.#cuts.get(`${from} ${to}`) ?? 0) > this.#clock.now()
  }

  /** Returns when one direction of a link was blocked, or undefined if it is open. */
  cutSince(from: string, to: string): number | undefined {
    return this.isCut(from, to) ? this.#cutsSince.get(`${from} ${to}`) : undefined
  }

  drawDelay(): number {
    const isLate = this.#chance.coin(this.faults.tail)
    return isLate ? this.#chance.between(50, 2_000) : this.#chance.between(1, 20)
  }

  /**
   * Returns the peer transport of one process. It receives messages until another listens under its
   * name.
   */
  peersOf(self: MemberName, others: () => readonly MemberName[]): Peers {
    return {
      self,
      get others() {
        return others()
      },
      get members() {
        return others().map((name) => ({ name, host: name, port: 7848 }))
      },
      send: (to, message) => this.#send(self, to, message),
      listen: (take) => {
        this.#listeners.set(self, take)
        return {
          [Symbol.dispose]: () => {
            if (this.#listeners.get(self) === take) this.#listeners.delete(self)
          },
        }
      },
    }
  }

  #send(from: MemberName, to: MemberName, message: Uint8Array): boolean {
    const take = this.#listeners.get(to)
    if (take === undefined) return false
    this.#count(message)
    if (this.isCut(from, to) || this.#chance.coin(this.faults.loss)) return true
    for (let i = this.#chance.coin(this.faults.doubles) ? 2 : 1; i > 0; i--) {
      const arrive = (): void => {
        if (this.#listeners.get(to) === take) take(from, message)
      }
      this.#clock.at(this.#drawArrival(`${from} ${to}`), arrive)
    }
    return true
  }

  #drawArrival(link: string): number {
    const drawn = this.#clock.now() + this.drawDelay()
    if (!this.isOrdered) return drawn
    const at = Math.max(drawn, this.#arrivals.get(link) ?? 0)
    this.#arrivals.set(link, at)
    return at
  }

  #count(message: Uint8Array): void {
    const kind = message[0] ?? 0
    const counts = this.sent.get(kind) ?? { messages: 0, bytes: 0 }
    counts.messages++
    counts.bytes += message.length
    this.sent.set(kind, counts)
  }
}
