import { ignore } from '../../../src/kernel/errors.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import type { SimHost } from '../cluster/host.ts'
import type { SimRandom } from '../random.ts'
import {
  SERVICE,
  STORE,
  type Database,
  type DatabaseState,
  type RoleSimulation,
} from './simulation.ts'

type Action = () => void

/** Generates failovers and faults from a seed. */
export class RoleScenario {
  readonly #sim: RoleSimulation
  readonly #random: SimRandom

  constructor(sim: RoleSimulation, random: SimRandom) {
    this.#sim = sim
    this.#random = random
  }

  /** Schedules changes of the databases until `endMs`, and other faults if `hasFaults` is set. */
  schedule(endMs: number, hasFaults: boolean): void {
    const { clock, databases } = this.#sim
    const random = this.#random
    for (const [i, database] of databases.entries()) {
      this.#sim.setState(database, i === 0 || random.coin(0.15) ? 'primary' : 'replica')
    }
    for (let at = 4_000; at < endMs; at += random.between(4_000, 9_000)) {
      clock.at(at, () => this.#changeDatabases())
      if (hasFaults && random.coin(0.7)) {
        clock.at(at + random.between(-3_000, 1_500), () => this.#injectFault())
      }
    }
  }

  #changeDatabases(): void {
    const random = this.#random
    const primary = this.#find('primary')
    const replica = this.#find('replica')
    const down = this.#find(random.pick(['stopped', 'unreachable']))
    const any = random.pick(this.#sim.databases)
    const gapMs = random.between(0, 1_500)
    const failover = (): void => {
      this.#set(primary, random.pick(['stopped', 'unreachable']), 0)
      this.#set(replica, 'primary', gapMs)
    }
    const switchover = (): void => {
      this.#set(primary, 'replica', 0)
      this.#set(replica, 'primary', random.between(1, 300))
    }
    // The primary restarts just before a replica is promoted, so its last result is a failure.
    const lateFailover = (): void => {
      this.#set(primary, 'stopped', 0)
      this.#set(primary, 'primary', 1_200 + gapMs)
      this.#set(replica, 'primary', 1_201 + gapMs)
    }
    random.pick<Action>([
      failover,
      failover,
      switchover,
      switchover,
      lateFailover,
      () => this.#set(down, 'primary', 0),
      () => this.#set(down, 'primary', 0),
      () => this.#set(down, 'replica', 0),
      () => this.#set(any, random.pick(['primary', 'replica', 'stopped', 'unreachable']), 0),
      () => this.#reregister(primary),
      () => this.#reinstate(primary),
    ])()
  }

  #injectFault(): void {
    const sim = this.#sim
    const random = this.#random
    const forMs = random.pick([random.between(300, 2_400), random.between(3_000, 20_000)])
    const owner = sim.hosts.find(({ member }) => member?.cluster?.membership.isOwner(SERVICE))
    const host = (random.coin(0.6) ? owner : undefined) ?? this.#anyHost()
    const others = sim.hosts.filter((other) => other !== host)
    const cutFromPeers = (): void => {
      for (const other of others) sim.cut(host.name, other.name, forMs)
    }
    const cutFromDatabase = (): void =>
      sim.cut(host.name, random.pick(sim.databases).instance.ip, forMs)
    const isolate = (): void => {
      cutFromPeers()
      sim.cut(host.name, STORE, forMs)
      cutFromDatabase()
    }
    const loseQuorum = (): void => {
      for (const { name } of sim.hosts) sim.cut(name, STORE, forMs)
    }
    sim.faultUntil = Math.max(sim.faultUntil, sim.clock.now() + forMs)
    random.pick<Action>([
      () => this.#restart(host, forMs),
      () => this.#restart(host, 300),
      () => this.#pause(host, Math.min(forMs, 12_000)),
      () => sim.cut(host.name, STORE, forMs),
      () => this.#degrade(forMs),
      () => this.#delayLastMessages(owner ?? host),
      cutFromPeers,
      cutFromDatabase,
      isolate,
      () => this.#splitBrain(host),
      () => this.#splitBrain(this.#anyHost()),
      loseQuorum,
    ])()
  }

  /**
   * Splits the site in two. One side has `host` and the store, and promotes a replica. The other
   * side keeps the old primary, and cannot learn of the promotion.
   */
  #splitBrain(host: SimHost): void {
    const sim = this.#sim
    const forMs = this.#random.between(16_000, 22_000)
    const [primary, replica] = [this.#find('primary'), this.#find('replica')]
    const near = sim.hosts.filter((other) => other === host || this.#random.coin(0.25))
    const far = sim.hosts.filter((other) => !near.includes(other))
    for (const { name } of near) sim.cut(name, primary.instance.ip, forMs)
    for (const { name } of far) {
      const unreachable = [STORE, replica.instance.ip, ...near.map((other) => other.name)]
      for (const other of unreachable) sim.cut(name, other, forMs)
    }
    this.#set(replica, 'primary', 1_000)
  }

  #restart(host: SimHost, afterMs: number): void {
    if (host.member === undefined) return
    this.#sim.trace(`kill ${host.name} for ${afterMs}`)
    host.kill(false)
    this.#after(afterMs, () => void host.start())
  }

  #pause(host: SimHost, forMs: number): void {
    if (!host.isAwake) return
    this.#sim.trace(`pause ${host.name} for ${forMs}`)
    host.pause(forMs)
  }

  /** Delays, repeats and loses messages, and makes the outcome of writes uncertain. */
  #degrade(forMs: number, tail = 0.4): void {
    const { network, store, clock } = this.#sim
    this.#sim.trace(`degrade for ${forMs}`)
    this.#sim.storeFaultUntil = Math.max(this.#sim.storeFaultUntil, clock.now() + forMs)
    Object.assign(network.faults, { loss: 0.1, doubles: 0.3, tail })
    Object.assign(store.faults, { unknown: 0.3, delayMs: 300 })
    this.#after(forMs, () => {
      Object.assign(network.faults, { loss: 0, doubles: 0, tail: 0 })
      Object.assign(store.faults, { unknown: 0, delayMs: 2 })
    })
  }

  /** Pauses a member and stops the databases while that member's last messages are in transit. */
  #delayLastMessages(host: SimHost): void {
    const sim = this.#sim
    sim.faultUntil = Math.max(sim.faultUntil, sim.clock.now() + 6_000)
    this.#degrade(1_000, 1)
    for (const database of sim.databases) {
      const state = database.state.current
      this.#set(database, 'stopped', 900)
      this.#set(database, state, 5_000)
    }
    this.#after(900, () => this.#pause(host, 4_000))
  }

  #reregister(database: Database): void {
    if (!database.isRegistered.current) return
    this.#sim.setRegistered(database, false)
    this.#after(this.#random.between(100, 12_000), () => this.#sim.setRegistered(database, true))
  }

  #reinstate(database: Database): void {
    const { member, isAwake, isStarted } = this.#anyHost()
    if (member === undefined || !isAwake || !isStarted) return
    const { clock } = this.#sim
    this.#sim.trace(`reinstate ${database.address}`)
    // The write may be retried, or applied after its response was lost.
    database.reinstatedUntil = clock.now() + (this.#sim.faultUntil > 0 ? 15_000 : 100)
    const grant = internalGrant({ action: 'write', service: SERVICE })
    void Promise.try(() => member.roles.records.reinstate(grant, database.instance)).catch(ignore)
  }

  #set(database: Database, state: DatabaseState, afterMs: number): void {
    this.#after(afterMs, () => this.#sim.setState(database, state))
  }

  #after(ms: number, run: Action): void {
    this.#sim.clock.at(this.#sim.clock.now() + ms, run)
  }

  /** Returns a database in the given state, or any database if there is none. */
  #find(state: DatabaseState): Database {
    const { databases } = this.#sim
    const [first, ...more] = databases.filter((database) => database.state.current === state)
    return this.#random.pick(first === undefined ? databases : [first, ...more])
  }

  #anyHost(): SimHost {
    return this.#random.pick(this.#sim.hosts as [SimHost, ...SimHost[]])
  }
}
