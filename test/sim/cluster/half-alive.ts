// One or two members are half alive for minutes, while clients and checked hosts come and die.
// `LivenessJudge` compares each member with their true state while the faults last.
import { parseArgs } from 'node:util'
import { SimRandom } from '../random.ts'
import { addPending, drawCheck, toggleHealth } from './checked-instance.ts'
import type { SimHost } from './host.ts'
import { LivenessJudge } from './liveness-judge.ts'
import { trace } from './run.ts'
import { ClusterSimulation } from './simulation.ts'

const FAULTS = ['stalls', 'no-store', 'full-disk', 'one-way-cut'] as const
type Fault = (typeof FAULTS)[number] | 'cut' | 'long-pause'

/** By this time, all members know their peers' heartbeats. */
const FAULTS_FROM_MS = 80_000
const QUIET_MS = 90_000
const SLICE_MS = 5_000
/** Only higher seeds draw a witness or a long pause, so that recorded seeds do not change. */
const FIRST_SEEDS_MAX = 10_000

export interface HalfAliveOutcome {
  readonly violation: string | undefined
  /** The number of observations of each kind to which no exemption applied. */
  readonly counts: ReadonlyMap<string, number>
  /** The number of wrong answers that each exemption has excused. */
  readonly excused: ReadonlyMap<string, number>
}

class HalfAliveScenario {
  readonly sim: ClusterSimulation
  readonly judge: LivenessJudge
  readonly #random: SimRandom
  readonly #quietAt: number
  readonly #hasLongPause: boolean
  readonly #hosts: readonly [SimHost, ...SimHost[]]

  constructor(seed: number) {
    const random = (this.#random = new SimRandom(seed))
    // The store never loses its quorum, so two members are two servers with a witness.
    const hasWitness = seed > FIRST_SEEDS_MAX && random.fork('witness').coin(0.35)
    this.#hasLongPause = seed > FIRST_SEEDS_MAX && random.fork('long pause').coin(0.15)
    const settings = {
      size: hasWitness ? 2 : random.fork('size').pick([1, 3, 3, 3, 3, 4, 5]),
      wallErrorMs: 50,
      check: drawCheck(random.fork('check')),
      expiresInstances: random.fork('expiry').coin(0.7),
    }
    const isStandalone = settings.size === 1
    this.sim = new ClusterSimulation({ ...settings, isStandalone }, random.fork('world'))
    this.sim.network.isOrdered = true
    for (const client of this.sim.clients) client.isHeardLate = true
    this.judge = new LivenessJudge(this.sim)
    this.#quietAt = FAULTS_FROM_MS + random.fork('length').between(200_000, 350_000)
    const [first, ...others] = this.sim.hosts.values()
    if (first === undefined) throw new Error('a site has a server')
    this.#hosts = [first, ...others]
  }

  async run(): Promise<void> {
    const { sim, judge } = this
    const { clock } = sim
    const random = this.#random.fork('start')
    for (const host of this.#hosts) clock.at(random.between(0, 2_000), () => sim.start(host))
    for (const client of sim.clients) clock.at(random.between(12_000, 40_000), () => client.up())
    for (let i = random.coin(0.25) ? 2 : 1; i > 0; i--) {
      const host = random.pick(this.#hosts)
      for (const fault of this.#drawFaults(random)) {
        const fork = this.#random.fork(`${fault} ${i}`)
        clock.at(FAULTS_FROM_MS + random.between(0, 40_000), () => this.#begin(fault, host, fork))
      }
    }
    this.#startChanges()
    judge.start()
    while (clock.now() < this.#quietAt + QUIET_MS && judge.violation === undefined) {
      await sim.runUntil(clock.now() + SLICE_MS)
    }
    for (const host of this.#hosts) host.kill(false)
  }

  #drawFaults(random: SimRandom): readonly Fault[] {
    if (this.#hasLongPause) return ['long-pause']
    if (this.#hosts.length === 1) return random.coin(0.6) ? ['stalls'] : []
    if (this.#hosts.length === 2 && random.coin(0.3)) return ['cut']
    const drawn = FAULTS.filter((fault) => random.coin(fault === 'stalls' ? 0.6 : 0.25))
    return drawn.length > 0 ? drawn : [random.pick(FAULTS)]
  }

  #begin(fault: Fault, host: SimHost, random: SimRandom): void {
    const { clock } = this.sim
    if (fault === 'long-pause') return this.#pause(host, random.between(60_000, 120_000))
    if (fault === 'stalls') return this.#stall(host, random)
    if (fault === 'one-way-cut' || fault === 'cut') return this.#cut(host, random, fault === 'cut')
    this.sim.onTrace(`${fault} ${host.name}`)
    host.setStoreFault(fault)
    clock.at(this.#quietAt, () => host.setStoreFault(undefined))
  }

  #pause(host: SimHost, ms: number): void {
    this.sim.onTrace(`pause ${host.name} ${ms}`)
    if (host.isAwake) host.pause(ms)
  }

  /** Pauses a member again and again, in a fixed or an irregular rhythm. */
  #stall(host: SimHost, random: SimRandom): void {
    const { clock } = this.sim
    const draw = (): readonly [number, number] => [
      random.between(500, 9_800),
      random.between(200, random.pick([3_000, 10_000, 10_000, 90_000])),
    ]
    const rhythm = random.coin(0.7) ? draw() : undefined
    this.sim.onTrace(`stalls ${host.name} ${rhythm?.join(' ') ?? 'irregular'}`)
    const next = (): void => {
      const [stallMs, calmMs] = rhythm ?? draw()
      if (clock.now() >= this.#quietAt) return
      if (host.isAwake) host.pause(stallMs)
      clock.at(clock.now() + stallMs + calmMs, next)
    }
    next()
  }

  /** Blocks the messages to or from a member, for one peer or for all. */
  #cut({ name }: SimHost, random: SimRandom, isMutual: boolean): void {
    const { network, names, clock } = this.sim
    const others = names.filter((other) => other !== name)
    const isInbound = random.coin(0.5)
    const chosen = random.between(0, others.length - 1)
    for (const other of random.coin(0.5) ? others : others.slice(chosen, chosen + 1)) {
      const [from, to] = isInbound ? [other, name] : [name, other]
      this.sim.onTrace(`cut ${from} ${to}${isMutual ? ' and back' : ''}`)
      network.cut(from, to, this.#quietAt - clock.now())
      if (isMutual) network.cut(to, from, this.#quietAt - clock.now())
    }
  }

  #startChanges(): void {
    const { sim } = this
    this.#every('clients', 20_000, (random) => {
      const client = sim.clients[random.between(0, sim.clients.length - 1)]
      if (client?.isAlive === true) client.die(random.coin(0.5))
      else if (random.coin(0.3)) client?.up()
      sim.onTrace(`${client?.id} ${client?.kind} ${client?.isAlive ? 'lives' : 'is dead'}`)
    })
    this.#every('checks', 60_000, (random) => toggleHealth(sim, random.pick(sim.checked)))
    this.#every('pending', 80_000, (random) => {
      this.judge.watchPending(addPending(sim, random.pick(sim.checked).ref, random.coin(0.3)))
    })
    this.#every('restarts', 200_000, (random) => this.#restart(random.pick(this.#hosts), random))
  }

  #restart(host: SimHost, random: SimRandom): void {
    const { sim } = this
    // The simulator has no replica of the store, from which a member could start.
    if (!host.isStarted || host.storeFault !== undefined) return
    sim.onTrace(`restart ${host.name}`)
    host.kill(false)
    sim.clock.at(sim.clock.now() + random.between(1_000, 8_000), () => sim.start(host))
  }

  /** Runs an action at random intervals while the faults last. */
  #every(label: string, meanMs: number, run: (random: SimRandom) => void): void {
    const { clock } = this.sim
    const random = this.#random.fork(label)
    const drawWait = (): number => random.between(0, 2 * meanMs)
    for (let at = FAULTS_FROM_MS + drawWait(); at < this.#quietAt; at += drawWait()) {
      clock.at(at, () => run(random))
    }
  }
}

export async function runSeed(seed: number, traced?: string): Promise<HalfAliveOutcome> {
  const scenario = new HalfAliveScenario(seed)
  if (traced !== undefined) trace(scenario.sim, traced)
  await scenario.run()
  const { violation, counts, excused } = scenario.judge
  return { violation, counts, excused }
}

/** `--seeds 1-200` searches for violations, and `--seeds 7 --trace 10.0.0.1` explains one. */
async function main(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: { seeds: { type: 'string', default: '1' }, trace: { type: 'string' } },
  })
  const [first = 1, last = first] = values.seeds.split('-').map(Number)
  const totals = new Map<string, number>()
  const exemptions = new Map<string, { answers: number; seeds: number[] }>()
  let failed = 0
  for (let seed = first; seed <= last; seed++) {
    const { violation, counts, excused } = await runSeed(seed, values.trace)
    for (const [kind, count] of counts) totals.set(kind, (totals.get(kind) ?? 0) + count)
    for (const [name, answers] of excused) {
      const total = exemptions.getOrInsert(name, { answers: 0, seeds: [] })
      total.answers += answers
      total.seeds.push(seed)
    }
    if (violation === undefined) continue
    failed++
    console.log(`seed ${seed}: ${violation}`)
  }
  console.log(`${last - first + 1} seeds, ${failed} failed. Observations:`, totals)
  for (const [name, { answers, seeds }] of exemptions)
    console.log(`Excused ${name}: ${answers} in ${seeds.length} seeds, such as ${seeds[0]}`)
  return failed > 0 ? 1 : 0
}

if (import.meta.main) process.exitCode = await main(process.argv.slice(2))
