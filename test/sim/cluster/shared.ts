// Several clients register the same addresses through different members. Each round has some
// client actions and at most one fault. Then every member must list what Nacos' model lists.
import { parseArgs } from 'node:util'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import { NamingModel, DEFAULT_VALUES } from '../../support/nacos-model/naming.ts'
import { SimRandom } from '../random.ts'
import type { ClusterClient } from './client.ts'
import type { SimHost } from './host.ts'
import { trace } from './run.ts'
import { ClusterSimulation } from './simulation.ts'
import { instanceAt } from './view.ts'

const ADDRESSES = 3
const ROUNDS = 4
const ACTIONS = 25
/** Long enough for a crashed client to expire on every member. */
const REST_MS = 150_000
/** A registration has reached every member after this time. */
const REPLICATION_MS = 300

const FAULTS = ['none', 'none', 'none', 'restart', 'cut', 'isolate', 'pause', 'join'] as const

export interface SharedOutcome {
  readonly violation: string | undefined
  /** The comparisons of an address that had several holders, and the holders that left others. */
  readonly counts: { readonly shared: number; readonly handovers: number }
}

class SharedAddresses {
  violation: string | undefined
  readonly counts = { shared: 0, handovers: 0 }
  readonly sim: ClusterSimulation
  readonly #random: SimRandom
  /** The clients of each address. */
  readonly #groups: readonly (readonly ClusterClient[])[]

  constructor(seed: number) {
    const random = new SimRandom(seed)
    const settings = { size: 3, wallErrorMs: 50, addresses: ADDRESSES }
    this.sim = new ClusterSimulation(settings, random.fork('world'))
    this.sim.network.isOrdered = true
    this.#random = random.fork('rounds')
    this.#groups = [...Map.groupBy(this.sim.clients, ({ key }) => key).values()]
  }

  async run(): Promise<void> {
    const { sim } = this
    for (const host of sim.hosts.values()) sim.start(host)
    await sim.runUntil(60_000)
    for (let round = 0; round < ROUNDS && this.violation === undefined; round++) {
      const fault = this.#random.pick(FAULTS)
      const check = fault === 'none' ? () => this.#checkGaps() : undefined
      const faultAt = this.#random.between(0, ACTIONS - 1)
      for (let action = 0; action < ACTIONS; action++) {
        if (action === faultAt) this.#inject(fault)
        this.#act()
        await sim.runUntil(sim.clock.now() + this.#random.between(500, 4_000), check)
      }
      await sim.runUntil(sim.clock.now() + REST_MS, check)
      for (const group of this.#groups) this.#compare(group)
    }
    for (const host of sim.hosts.values()) host.kill(false)
  }

  #act(): void {
    const random = this.#random
    const group = this.#groups[random.between(0, ADDRESSES - 1)] ?? []
    const client = group[random.between(0, group.length - 1)]
    if (client === undefined) return
    const action = client.wants ? random.pick(['down', 'exit', 'vanish', 'move', 'weight']) : 'up'
    if (action === 'up') client.up()
    else if (action === 'down') client.down()
    else if (action === 'move') client.move()
    else if (action === 'weight') client.setWeight(random.coin(0.3) ? 0 : random.between(1, 99))
    else client.die(action === 'vanish')
    if (!client.wants && group.some(({ wants }) => wants)) this.counts.handovers++
    this.sim.onTrace(`${client.id} (${client.kind}) ${action}, weight ${client.weight}`)
  }

  #inject(fault: (typeof FAULTS)[number]): void {
    const { sim } = this
    const hosts = [...sim.hosts.values()]
    const [host, ...others] = hosts.toSorted(() => (this.#random.coin(0.5) ? 1 : -1))
    if (host === undefined || fault === 'none') return
    const forMs = this.#random.between(1_000, 40_000)
    sim.onTrace(`${fault} ${host.name} ${forMs}`)
    if (fault === 'pause') host.pause(forMs)
    else if (fault === 'join') sim.join(parseMemberName(`m${hosts.length}`))
    else if (fault === 'restart') {
      host.kill(this.#random.coin(0.2))
      sim.clock.at(sim.clock.now() + forMs, () => sim.start(host))
    } else {
      for (const { name } of others.slice(0, fault === 'cut' ? 1 : undefined)) {
        sim.network.cut(host.name, name, forMs)
        sim.network.cut(name, host.name, forMs)
      }
    }
  }

  /** Without faults, an address gets traffic at every moment at which a client asks for it. */
  #checkGaps(): void {
    const since = this.sim.clock.now() - REPLICATION_MS
    for (const client of this.sim.clients) {
      const { wants, brokeAt, ackedAt = Infinity, ackedWeight, weight } = client
      if (!wants || brokeAt !== undefined || ackedAt > since || !ackedWeight || !weight) continue
      for (const host of this.sim.hosts.values()) {
        const seen = instanceAt(host, client.ref, client.key)
        if (seen?.healthy !== true || seen.weight === 0) this.#fail('gap', client, host)
      }
    }
  }

  /**
   * Compares the members with the model. Nacos lists every holder's registration. The members must
   * all list the same one of those, and a usable one if possible (`address-listed-once`).
   */
  #compare(group: readonly ClusterClient[]): void {
    const model = new NamingModel()
    const target = { address: 'shared', cluster: 'DEFAULT', ephemeral: true, healthy: true }
    const holders = group.filter(({ wants }) => wants)
    for (const { id, isGrpc, weight } of holders) {
      const instance = { ...target, ...DEFAULT_VALUES, weight }
      model.apply({ verb: 'register', by: isGrpc ? id : 'http', instance })
    }
    if (holders.length > 1) this.counts.shared++
    const weights = model.list().map(({ weight }) => weight)
    const usable = weights.filter((weight) => weight > 0)
    let allowed: readonly (number | undefined)[] = usable.length > 0 ? usable : weights
    if (weights.length === 0) allowed = [undefined]
    const [client] = group
    for (const host of this.sim.hosts.values()) {
      const seen = client && instanceAt(host, client.ref, client.key)
      const isRight = allowed.includes(seen?.weight) && seen?.healthy !== false
      if (client && !isRight) this.#fail(`expected weight ${allowed.join(' or ')}`, client, host)
      allowed = [seen?.weight]
    }
  }

  #fail(what: string, { ref, key }: ClusterClient, host: SimHost): void {
    if (this.violation !== undefined) return
    const seen = instanceAt(host, ref, key)
    const state = seen ? `has weight ${seen.weight}, healthy ${seen.healthy}` : 'is missing'
    const at = (this.sim.clock.now() / 1_000).toFixed(2)
    this.violation = `${at} s: ${what}: ${key} ${state} on ${host.name}`
    this.sim.onTrace(`!! ${this.violation}`)
  }
}

/** Runs one seed. `traced` is an IP address whose changes are printed. */
export async function runSeed(seed: number, traced?: string): Promise<SharedOutcome> {
  const scenario = new SharedAddresses(seed)
  if (traced !== undefined) trace(scenario.sim, traced)
  await scenario.run()
  return { violation: scenario.violation, counts: scenario.counts }
}

/** `--seeds 1-200` searches for violations, and `--seeds 7 --trace 10.0.0.1` explains one. */
async function main(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: { seeds: { type: 'string', default: '1' }, trace: { type: 'string' } },
  })
  const [first = 1, last = first] = values.seeds.split('-').map(Number)
  let failed = 0
  let shared = 0
  let handovers = 0
  for (let seed = first; seed <= last; seed++) {
    const { violation, counts } = await runSeed(seed, values.trace)
    shared += counts.shared
    handovers += counts.handovers
    if (violation === undefined) continue
    failed++
    console.log(`seed ${seed}: ${violation}`)
  }
  console.log(`${last - first + 1} seeds, ${failed} failed`)
  console.log(`${handovers} holders left others, ${shared} comparisons had several holders`)
  return failed > 0 ? 1 : 0
}

if (import.meta.main) process.exitCode = await main(process.argv.slice(2))
