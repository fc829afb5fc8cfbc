import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import { SimRandom } from '../random.ts'
import type { ClusterClient } from './client.ts'
import type { SimHost } from './host.ts'
import type { ClusterInvariants } from './invariants.ts'
import { decisionMs, drawCheck, toggleHealth } from './checked-instance.ts'
import { ClusterSimulation } from './simulation.ts'

/** The fault types of a cluster run. Each seed enables a random subset. */
export const FAULTS = [
  'clients',
  'loss',
  'doubles',
  'tail',
  'cut',
  'client-cut',
  'kill',
  'pause',
  'outage',
  'rolling',
  'join',
  'wall',
  'checks',
  'alone',
  'late-beats',
  'short-alone',
  'operator',
  'hasty',
  'drains',
] as const

export type Fault = (typeof FAULTS)[number]

/** The original fault types. Older regression seeds are replayed with only these. */
export const FIRST_FAULTS: readonly Fault[] = FAULTS.slice(0, FAULTS.indexOf('late-beats'))

/** Lower seeds are recorded in tests and mutants, so they keep their size and default checks. */
const FIRST_SITE_SEED = 10_001
/** For the same reason, only seeds from this one on have drains and overrides. */
export const FIRST_DRAIN_SEED = 20_001

export interface ClusterScenario {
  readonly sim: ClusterSimulation
  /** When faults end, and when the run ends. */
  readonly quietAt: number
  readonly endsAt: number
  readonly wallErrorMs: number
}

/** Creates the scenario for a seed. `only` limits the fault types. */
export function createClusterScenario(
  seed: number,
  only: readonly Fault[] = FAULTS,
): ClusterScenario {
  const random = new SimRandom(seed)
  const isWallWrong = random.fork('wall').coin(0.1) && only.includes('wall')
  const wallErrorMs = isWallWrong ? 3_600_000 : 50
  const hasSite = seed >= FIRST_SITE_SEED
  // The store never loses its quorum, so two members are two servers with a witness.
  const size = random.fork('size').pick(hasSite ? [2, 2, 3, 3, 3, 4, 5] : [3, 3, 3, 4, 5])
  const check = hasSite ? drawCheck(random.fork('check')) : undefined
  const sim = new ClusterSimulation({ size, wallErrorMs, check }, random.fork('world'))
  const quietAt = random.fork('length').between(150_000, 400_000)
  return { sim, quietAt, endsAt: quietAt + 150_000 + decisionMs(check), wallErrorMs }
}

/** Draws and injects the faults of a scenario. */
export class FaultInjector {
  readonly #sim: ClusterSimulation
  readonly #invariants: ClusterInvariants
  readonly #quietAt: number
  readonly #random: SimRandom
  readonly #seed: number
  readonly #only: readonly Fault[]

  constructor(
    scenario: ClusterScenario,
    invariants: ClusterInvariants,
    seed: number,
    only: readonly Fault[] = FAULTS,
  ) {
    this.#sim = scenario.sim
    this.#invariants = invariants
    this.#quietAt = scenario.quietAt
    this.#seed = seed
    this.#only = only
    this.#random = new SimRandom(seed).fork('faults')
  }

  start(): void {
    const { hosts, clients, clock } = this.#sim
    const draws = this.#random.fork('begin')
    for (const host of hosts.values()) {
      clock.at(draws.between(0, 2_000), () => this.#sim.start(host))
    }
    for (const client of clients) clock.at(draws.between(12_000, 40_000), () => client.up())
    this.#startNetwork()
    this.#startCuts()
    this.#startKills()
    if (this.#has('rolling')) this.#at('rolling', 50_000, (random) => this.#roll(random))
    if (this.#has('join')) {
      this.#at('join', 50_000, () => this.#sim.join(parseMemberName('j')))
    }
    if (this.#only.includes('clients')) this.#startClients()
    if (this.#has('checks')) {
      this.#every('checks', 60_000, (random) =>
        toggleHealth(this.#sim, random.pick(this.#sim.checked)),
      )
    }
    if (this.#has('late-beats')) for (const client of clients) client.lateBeats = 0.3
    if (this.#has('alone')) {
      this.#at('alone', 80_000, (random) => this.#isolate(random, [40_000, 150_000]))
    }
    // Peers receive its clients' heartbeats meanwhile, and it must not expire them before
    // resyncing.
    if (this.#has('short-alone')) {
      this.#every('short-alone', 80_000, (random) => this.#isolate(random, [23_000, 30_000]))
    }
    if (this.#has('operator')) {
      this.#every('operator', 10_000, (random) => {
        clients[random.between(0, clients.length - 1)]?.amendAt(this.#drawHost(random))
      })
    }
    if (this.#has('hasty')) {
      this.#every('hasty', 15_000, (random) => {
        const client = clients[random.between(0, clients.length - 1)]
        if (client?.wants === false) this.#passBy(client, random)
      })
    }
    if (this.#seed >= FIRST_DRAIN_SEED && this.#only.includes('drains')) this.#startDrains()
    clock.at(this.#quietAt, () => this.#end())
  }

  /** Starts an operator, some of whose requests race with a repeated registration. */
  #startDrains(): void {
    const { clients } = this.#sim
    this.#every('drains', 3_000, (random) => {
      const client = clients[random.between(0, clients.length - 1)]
      // An update counts as a heartbeat, so it would prolong a dead client's instance.
      if (client?.wants !== true) return
      if (random.coin(0.3)) client.setWeight(client.weight)
      this.#invariants.operator.act(client, this.#drawHost(random), random)
    })
  }

  #has(fault: Fault): boolean {
    const isDrawn = new SimRandom(this.#seed).fork(`has ${fault}`).coin(0.5)
    return isDrawn && this.#only.includes(fault)
  }

  #startNetwork(): void {
    const { faults } = this.#sim.network
    const draws = this.#random.fork('network')
    const [loss, doubles, tail] = [0.2, 0.2, 0.3].map((most) => (most * draws.between(0, 99)) / 100)
    if (this.#has('loss')) faults.loss = loss ?? 0
    if (this.#has('doubles')) faults.doubles = doubles ?? 0
    if (this.#has('tail')) faults.tail = tail ?? 0
  }

  #startCuts(): void {
    const { network, clients } = this.#sim
    const cut = (from: string, to: string, forMs: number): void => {
      this.#trace(`cut ${from} ${to} ${forMs}`)
      network.cut(from, to, forMs)
    }
    if (this.#has('cut')) {
      this.#every('cut', 40_000, (random) => {
        const one = this.#drawHost(random).name
        const other = this.#drawHost(random).name
        const forMs = random.between(1_000, 90_000)
        if (one === other) {
          for (const name of this.#sim.names) {
            if (name !== one) cut(one, name, forMs)
            if (name !== one) cut(name, one, forMs)
          }
          return
        }
        cut(one, other, forMs)
        if (random.coin(0.6)) cut(other, one, forMs)
      })
    }
    if (!this.#has('client-cut')) return
    this.#every('client-cut', 30_000, (random) => {
      const client = clients[random.between(0, clients.length - 1)]
      const { name } = this.#drawHost(random)
      const forMs = random.between(1_000, 60_000)
      cut(client?.id ?? '', name, forMs)
      cut(name, client?.id ?? '', forMs)
    })
  }

  #startKills(): void {
    if (this.#has('kill')) {
      this.#every('kill', 60_000, (random) => {
        const host = this.#drawHost(random)
        this.#kill(host, random)
        this.#startAfter(host, random.between(1_000, 60_000))
      })
    }
    if (this.#has('pause')) {
      this.#every('pause', 60_000, (random) => {
        const host = this.#drawHost(random)
        const forMs = random.between(1_000, 60_000)
        if (!host.isAwake) return
        this.#trace(`pause ${host.name} ${forMs}`)
        this.#later(50, () => this.#invariants.forget(host))
        host.pause(forMs)
      })
    }
    if (!this.#has('outage')) return
    this.#every('outage', 200_000, (random) => {
      for (const host of this.#sim.hosts.values()) {
        this.#kill(host, random)
        this.#startAfter(host, random.between(1_000, 20_000))
      }
    })
  }

  /** Partitions one member from all peers and clients. */
  #isolate(random: SimRandom, [least, most]: readonly [number, number]): void {
    const { network, names, clients } = this.#sim
    const { name } = this.#drawHost(random)
    const forMs = random.between(least, most)
    this.#trace(`alone ${name} ${forMs}`)
    for (const other of [...names, ...clients.map(({ id }) => id)]) {
      if (other === name) continue
      network.cut(name, other, forMs)
      network.cut(other, name, forMs)
    }
  }

  /**
   * Makes a client register, switch members and deregister, possibly before the registration has
   * replicated.
   */
  #passBy(client: ClusterClient, random: SimRandom): void {
    client.up()
    const movesAfter = random.between(50, 500)
    this.#later(movesAfter, () => client.move())
    this.#later(movesAfter + random.between(50, 500), () => client.down())
  }

  /** Performs a rolling restart. */
  #roll(random: SimRandom): void {
    const left = [...this.#sim.hosts.values()]
    const isCareful = random.coin(0.7)
    const next = (): void => {
      const host = left.pop()
      if (host === undefined || this.#sim.clock.now() > this.#quietAt) return
      this.#kill(host, random)
      const wait = (): void => {
        const isOver = !isCareful || host.isReady || host.member === undefined
        if (isOver) this.#later(random.between(0, 3_000), next)
        else this.#later(500, wait)
      }
      this.#later(random.between(1_000, 8_000), () => {
        this.#sim.start(host)
        wait()
      })
    }
    next()
  }

  #startClients(): void {
    const { clients } = this.#sim
    const mean = this.#random.fork('pace').between(3_000, 30_000)
    this.#every('clients', mean, (random) => {
      const client = clients[random.between(0, clients.length - 1)]
      if (client === undefined) return
      const what = random.between(0, 99)
      this.#trace(`${client.id} ${client.kind} ${what}`)
      if (!client.isAlive || !client.wants) client.up()
      else if (what < 25) {
        client.down()
        if (random.coin(0.3)) this.#later(random.between(0, 3_000), () => client.up())
      } else if (what < 45) client.die(random.coin(0.5))
      else if (what < 70) client.move()
      else client.setWeight(random.between(1, 9))
    })
  }

  /** Ends all faults. The members must converge from now on. */
  #end(): void {
    const { network, hosts } = this.#sim
    this.#trace('quiet')
    network.heal()
    for (const host of hosts.values()) {
      this.#sim.start(host)
      if (!host.isAwake) host.pause(0)
    }
  }

  #kill(host: SimHost, random: SimRandom): void {
    const losesDisk = random.coin(0.15)
    if (host.member === undefined) return
    this.#trace(`kill ${host.name} ${losesDisk}`)
    host.kill(losesDisk)
    this.#invariants.recordKill(host, losesDisk)
  }

  #startAfter(host: SimHost, ms: number): void {
    this.#later(ms, () => {
      this.#trace(`start ${host.name}`)
      this.#sim.start(host)
    })
  }

  #drawHost(random: SimRandom): SimHost {
    const hosts = [...this.#sim.hosts.values()]
    const host = hosts[random.between(0, hosts.length - 1)]
    if (host === undefined) throw new Error('a cluster has members')
    return host
  }

  /** Runs a fault at random intervals until the quiet phase. */
  #every(label: Fault, meanMs: number, run: (random: SimRandom) => void): void {
    const random = this.#random.fork(label)
    const next = (): void => {
      const waitMs = -Math.log(1 - random.between(0, 9_999) / 10_000) * meanMs
      this.#later(waitMs, () => {
        if (this.#sim.clock.now() >= this.#quietAt) return
        run(random)
        next()
      })
    }
    next()
  }

  #at(label: Fault, from: number, run: (random: SimRandom) => void): void {
    const random = this.#random.fork(label)
    this.#sim.clock.at(random.between(from, this.#quietAt - 20_000), () => {
      this.#trace(label)
      run(random)
    })
  }

  #later(ms: number, run: () => void): void {
    this.#sim.clock.at(this.#sim.clock.now() + ms, run)
  }

  #trace(what: string): void {
    this.#sim.digest.add(`${Math.round(this.#sim.clock.now())} ${what}`)
    this.#sim.onTrace(what)
  }
}
