import { ignore } from '../../../src/kernel/errors.ts'
import type { PrimaryRecord } from '../../../src/core/roles/primary-record.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import type { SimHost } from '../cluster/host.ts'
import type { SimRandom } from '../random.ts'
import {
  FORCING_OPERATOR,
  SERVICE,
  SINGLE_RECOVERY_MS,
  STORE,
  type Database,
  type DatabaseState,
  type RoleSimulation,
} from './simulation.ts'

/** `single` faults strike one member at a time. */
export type Faults = 'none' | 'store' | 'single' | 'all'
type Action = () => void

const FAILURES = ['stopped', 'unreachable', 'pooler_only', 'no_quorum'] as const
const WRITE = { action: 'write', service: SERVICE } as const

/** Generates failovers and faults from a seed. */
export class RoleScenario {
  readonly #sim: RoleSimulation
  readonly #random: SimRandom
  /** The primary record as it was before each change of the databases. */
  readonly #backups: PrimaryRecord[] = []
  #faults: Faults = 'none'
  /** Selects an action that this run prefers, so that runs also repeat rare actions. */
  readonly #favourite: number

  constructor(sim: RoleSimulation, random: SimRandom) {
    this.#sim = sim
    this.#random = random
    this.#favourite = random.between(0, 1_000)
  }

  /** Schedules changes of the databases until `endMs`, and faults of the given kind. */
  schedule(endMs: number, faults: Faults): void {
    this.#faults = faults
    const { clock, databases } = this.#sim
    const random = this.#random
    for (const [i, database] of databases.entries()) {
      this.#sim.setState(database, i === 0 || random.coin(0.15) ? 'primary' : 'replica')
    }
    // Lag and the login rule's limit show only in quiet periods.
    const hasAllFaults = faults === 'all'
    const gapMaxMs = hasAllFaults || faults === 'single' ? 9_000 : 16_000
    this.#sim.hasSingleFaults = faults === 'single'
    for (let at = 4_000; at < endMs; at += random.between(4_000, gapMaxMs)) {
      clock.at(at, () => this.#changeDatabases())
      if (hasAllFaults && random.coin(0.7)) {
        clock.at(at + random.between(-3_000, 1_500), () => this.#injectFault())
      }
      if (faults === 'single' && at > 8_000) {
        clock.at(at + random.between(-3_000, 1_500), () => this.#injectSingleFault())
      }
    }
  }

  #changeDatabases(): void {
    const random = this.#random
    const primary = this.#find('primary')
    const replica = this.#find('replica')
    const down = this.#find(...FAILURES, 'no_lock')
    const any = random.pick(this.#sim.databases)
    const gapMs = random.between(0, 1_500)
    const failover = (): void => {
      this.#set(primary, random.pick(FAILURES), 0)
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
    const record = this.#sim.readRecord()
    if (record !== undefined) this.#backups.push(record)
    if (record?.contest !== undefined && random.coin(0.7)) return this.#handleContest(primary)
    const actions: [Action, ...Action[]] = [
      failover,
      failover,
      switchover,
      switchover,
      lateFailover,
      () => this.#set(down, 'primary', 0),
      () => this.#set(down, 'primary', 0),
      () => this.#set(down, 'replica', 0),
      () => this.#set(any, random.pick(['primary', 'replica', ...FAILURES]), 0),
      () => this.#startStaleCopy(replica, primary),
      () => this.#startStaleCopy(replica, primary),
      () => this.#reregister(primary),
      () => this.#reinstate(primary),
      () => this.#name(any, true),
      () => this.#lockOut([primary]),
      () => this.#lockOut(this.#sim.databases),
      () => this.#lag(replica),
      () => {
        this.#lag(replica)
        this.#set(primary, random.pick(FAILURES), 0)
      },
      () => this.#restore(),
      () => {
        failover()
        this.#after(4_000, () => this.#restore())
      },
    ]
    const favourite = random.coin(0.3) ? actions.at(-1 - (this.#favourite % 10)) : undefined
    ;(favourite ?? random.pick(actions))()
  }

  /** Does to a rival what people do in an outage. Only some of these actions decide anything. */
  #handleContest(rival: Database): void {
    const random = this.#random
    const nameBoth = (): void => {
      for (const database of [rival, this.#find('primary')]) this.#name(database, false)
    }
    random.pick<Action>([
      () => this.#interrupt(rival, 0),
      () => this.#reregister(rival),
      () => this.#remove(rival, rival.instance.ip),
      () => this.#remove(rival, '10.9.9.9'),
      () => this.#set(rival, 'replica', 0),
      () => this.#set(rival, 'replica', 0),
      nameBoth,
      nameBoth,
    ])()
  }

  /** Starts a copy as a second primary and restarts the real one, at times without a store. */
  #startStaleCopy(copy: Database, primary: Database): void {
    const sim = this.#sim
    if (this.#faults !== 'none' && !sim.hasSingleFaults && this.#random.coin(0.6)) {
      for (const { name } of sim.hosts) sim.cut(name, STORE, 7_000)
    }
    this.#set(copy, 'primary', 0)
    this.#interrupt(primary, 4_000)
  }

  #interrupt(database: Database, afterMs: number): void {
    this.#set(database, this.#random.pick(FAILURES), afterMs)
    this.#set(database, 'primary', afterMs + this.#random.between(2_000, 9_000))
  }

  /** Changes the monitor's password or uses up all connections, at times beyond the limit. */
  #lockOut(databases: readonly Database[]): void {
    if (this.#sim.isManaged) return
    const setDenial = (denial: Database['denial']): void => {
      for (const database of databases) {
        database.denial = denial
        this.#sim.refresh(database)
      }
    }
    setDenial(this.#random.pick(['login', 'connections']))
    this.#after(this.#random.pick([this.#random.between(1_000, 12_000), 35_000]), () =>
      setDenial(undefined),
    )
  }

  #lag(replica: Database): void {
    const setLink = (link: Database['link']['current']): void => {
      replica.link.set(this.#sim.clock.now(), link)
      this.#sim.refresh(replica)
    }
    setLink(this.#random.pick(['behind', 'disconnected']))
    this.#after(this.#random.between(1_000, 45_000), () => setLink('current'))
  }

  #restore(): void {
    const [first, ...more] = this.#backups
    if (first === undefined) return
    this.#sim.restore(this.#random.pick([first, ...more]), this.#random.coin(0.5))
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
    sim.memberFaultUntil = Math.max(sim.memberFaultUntil, sim.faultUntil)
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

  /** Takes one member out or cuts it off from databases, once the previous fault is over. */
  #injectSingleFault(): void {
    const sim = this.#sim
    const random = this.#random
    if (sim.faultUntil + SINGLE_RECOVERY_MS > sim.clock.now()) return
    const forMs = random.pick([random.between(300, 2_400), random.between(3_000, 14_000)])
    const owner = sim.hosts.find(({ member }) => member?.cluster?.membership.isOwner(SERVICE))
    const host = (random.coin(0.7) ? owner : undefined) ?? this.#anyHost()
    sim.faultUntil = sim.memberFaultUntil = sim.clock.now() + forMs
    if (random.coin(0.35)) {
      const lost = forMs > 3_000 ? sim.databases : [this.#find('primary')]
      for (const { instance } of lost) sim.cut(host.name, instance.ip, forMs)
      return
    }
    sim.downUntil.set(host.name, sim.faultUntil)
    const stop = (): void => {
      void host.member?.cluster?.handover.begin()
      this.#after(200, () => this.#restart(host, forMs - 200))
    }
    const cutOff = (): void => {
      const peers = sim.hosts.filter((other) => other !== host).map(({ name }) => name)
      const servers = sim.databases.map(({ instance }) => instance.ip)
      for (const other of [...peers, STORE, ...servers]) sim.cut(host.name, other, forMs)
    }
    random.pick<Action>([
      stop,
      () => this.#restart(host, forMs),
      () => this.#pause(host, forMs),
      cutOff,
    ])()
  }

  /**
   * Splits the site in two. One side has `host` and the store, and promotes a replica. The other
   * side keeps the old primary, and cannot learn of the promotion.
   */
  #splitBrain(host: SimHost): void {
    const sim = this.#sim
    const forMs = this.#random.between(16_000, 22_000)
    const primary = this.#find('primary')
    const replica = this.#find('replica')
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
    sim.memberFaultUntil = sim.faultUntil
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

  /** Deregisters a database by a request from the address `from`, and registers it again later. */
  #remove(database: Database, from: string): void {
    const sim = this.#sim
    if (!database.isRegistered.current || sim.faultUntil > sim.clock.now()) return
    const until = this.#request(`${from} removes ${database.address}`, ({ naming }) => {
      database.isRegistered.set(sim.clock.now(), false)
      return naming.deregister(internalGrant(WRITE, from), database.instance.key)
    })
    if (from !== database.instance.ip)
      database.removedUntil = Math.max(database.removedUntil, until)
    this.#after(this.#random.between(6_000, 12_000), () => sim.setRegistered(database, true))
  }

  #reinstate(database: Database): void {
    const until = this.#request(`reinstate ${database.address}`, ({ roles }) => {
      return roles.records.reinstate(internalGrant(WRITE), database.instance)
    })
    database.reinstatedUntil = Math.max(database.reinstatedUntil, until)
  }

  #name(database: Database, isForced: boolean): void {
    const by = isForced ? FORCING_OPERATOR : '10.9.9.9'
    const until = this.#request(`${by} names ${database.address}`, ({ roles }) => {
      return roles.records.name(internalGrant(WRITE, by), database.instance, isForced)
    })
    database.namedUntil = Math.max(database.namedUntil, until)
  }

  /** Sends a request to any member. Returns the last time at which it could take effect. */
  #request(text: string, send: (member: Engine) => unknown): number {
    const { member, isAwake, isStarted } = this.#anyHost()
    if (member === undefined || !isAwake || !isStarted) return Number.NEGATIVE_INFINITY
    this.#sim.trace(text)
    void Promise.try(send, member).catch(ignore)
    // The write may be retried, or applied after its response was lost.
    return this.#sim.clock.now() + (this.#sim.faultUntil > 0 ? 15_000 : 100)
  }

  #set(database: Database, state: DatabaseState, afterMs: number): void {
    this.#after(afterMs, () => this.#sim.setState(database, state))
  }

  #after(ms: number, run: Action): void {
    this.#sim.clock.at(this.#sim.clock.now() + ms, run)
  }

  /** Returns a database in one of the given states, or any database if there is none. */
  #find(...states: readonly DatabaseState[]): Database {
    const { databases } = this.#sim
    const [first, ...more] = databases.filter(({ state }) => states.includes(state.current))
    return this.#random.pick(first === undefined ? databases : [first, ...more])
  }

  #anyHost(): SimHost {
    return this.#random.pick(this.#sim.hosts)
  }
}
