import { parseLeaseTimes } from '../../src/core/registry/lease-times.ts'
import type { ServiceRef } from '../../src/core/registry/state.ts'
import type { InstanceSpec } from '../../src/engine/naming/instance-builder.ts'
import type { SimRandom } from './random.ts'
import { keyOf, type Simulation } from './simulation.ts'

/** Client and fault parameters of one run, drawn per seed so that runs differ. */
export interface Knobs {
  /** Maximum request latency, in ms. */
  readonly delayMaxMs: number
  readonly lossProbability: number
  /** Stalls of the process are at least this far apart; ms. */
  readonly stallGapMs: number
}

/**
 * A simulated Nacos client. It registers and sends heartbeats on its own clock, which runs even
 * while the member is stalled. After each phase it resumes, stops sending, deregisters or changes
 * its lease times.
 */
export class SimClient {
  readonly #sim: Simulation
  readonly #random: SimRandom
  readonly #knobs: Knobs
  readonly #ref: ServiceRef
  #spec: InstanceSpec
  /** When it sent the last request, on its own clock. */
  #sentAt: number
  /** Generation counter. Heartbeats of an older generation stop when it changes. */
  #life = 0

  constructor(
    sim: Simulation,
    random: SimRandom,
    knobs: Knobs,
    who: { ref: ServiceRef; spec: InstanceSpec },
  ) {
    this.#sim = sim
    this.#random = random
    this.#knobs = knobs
    this.#ref = who.ref
    this.#spec = who.spec
    this.#sentAt = 0
  }

  /** Starts a new generation by registering at the given time. */
  start(at: number): void {
    this.#sentAt = at
    const life = ++this.#life
    const until = at + this.#random.between(1_000, 60_000)
    this.#send(() => {
      if (life !== this.#life) return
      this.#sim.register(this.#ref, this.#spec)
      this.#claim(true)
      this.#scheduleBeat(life, until)
    })
  }

  #send(arrive: () => void): void {
    this.#sim.clock.at(this.#sentAt + this.#random.between(0, this.#knobs.delayMaxMs), arrive)
  }

  #scheduleBeat(life: number, until: number): void {
    this.#sentAt += this.#spec.times.intervalMs
    const isLost = this.#random.coin(this.#knobs.lossProbability)
    const isOver = this.#sentAt > until
    this.#send(() => {
      if (life !== this.#life) return
      if (isOver) this.#endPhase()
      else {
        if (!isLost) this.#beat()
        this.#scheduleBeat(life, until)
      }
    })
  }

  /**
   * Sends a light beat, then a full one if the member has no such instance, as Nacos clients do.
   */
  #beat(): void {
    if (this.#random.coin(0.2)) this.#sim.fullBeat(this.#ref, this.#spec)
    else if (!this.#sim.lightBeat(this.#ref, keyOf(this.#spec))) {
      this.#sim.fullBeat(this.#ref, this.#spec)
    }
    this.#claim(true)
  }

  #endPhase(): void {
    const what = this.#random.pick(['stop', 'sleep', 'wake', 'leave', 'leave', 'change', 'change'])
    if (what === 'leave') this.#sim.deregister(this.#ref, keyOf(this.#spec))
    else this.#claim(false)
    if (what === 'stop') return
    if (what === 'change') {
      this.#spec = { ...this.#spec, ...drawTimes(this.#random) }
      this.start(this.#sim.clock.now())
    } else if (what === 'wake') this.#wake(this.#sim.clock.now() + this.#pauseMs())
    else this.start(this.#sim.clock.now() + this.#pauseMs())
  }

  /** Resumes heartbeats without registering, like a client whose host was suspended. */
  #wake(at: number): void {
    const life = ++this.#life
    this.#sentAt = at - this.#spec.times.intervalMs
    this.#scheduleBeat(life, at + this.#random.between(1_000, 30_000))
  }

  #pauseMs(): number {
    return this.#random.pick([
      this.#random.between(0, 2_000),
      this.#random.between(5_000, 40_000),
      this.#random.between(20_000, 90_000),
    ])
  }

  /** Records whether the model may require the instance to stay healthy and unexpired. */
  #claim(isBeating: boolean): void {
    const expected = this.#sim.model.find(this.#ref, keyOf(this.#spec))
    if (expected === undefined) return
    const { delayMaxMs, lossProbability, stallGapMs } = this.#knobs
    const gapMs = this.#spec.times.intervalMs + delayMaxMs
    // Each stall between two beats may cost the lease half a second.
    const stallsMs = 500 * (Math.ceil(gapMs / stallGapMs) + 1)
    const { unhealthyMs, removeMs } = expected.times
    const isTimely = gapMs + stallsMs < Math.min(unhealthyMs, removeMs)
    const isClaimed = isBeating && isTimely && lossProbability === 0
    this.#sim.model.claim(expected, isClaimed, this.#sim.moment())
  }
}

/**
 * Draws lease times as preserved metadata: fast, slow, removal before unhealthy, or longer than a
 * timer wheel rotation.
 */
export function drawTimes(random: SimRandom): Pick<InstanceSpec, 'times' | 'metadata'> {
  const interval = random.between(100, 5_000)
  const [intervalMs, unhealthyMs, removeMs] = random.pick([
    [5_000, 15_000, 30_000],
    [5_000, 15_000, 30_000],
    [1_000, 3_000, 6_000],
    [1_000, 4_000, 60_000],
    [5_000, 15_000, 10_000],
    [5_000, 70_000, 110_000],
    [interval, interval + random.between(0, 20_000), interval + random.between(0, 40_000)],
  ])
  const metadata = new Map([
    ['preserved.heart.beat.interval', `${intervalMs}`],
    ['preserved.heart.beat.timeout', `${unhealthyMs}`],
    ['preserved.ip.delete.timeout', `${removeMs}`],
  ])
  return { times: parseLeaseTimes(metadata), metadata }
}
