import { CairnError } from '../../../src/kernel/errors.ts'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { parseHost } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import {
  encodeInstanceRecord,
  encodeServiceSettings,
  instanceRecordKey,
  serviceRecordKey,
} from '../../../src/core/registry/records.ts'
import { DEFAULT_SETTINGS, type ServiceRef } from '../../../src/core/registry/state.ts'
import { newWriteId } from '../../../src/core/store/ids.ts'
import type { StoreEvent } from '../../../src/core/store/events.ts'
import type { EntryChange } from '../../../src/core/store/write.ts'
import type { DurableStore } from '../../../src/engine/ports.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { SimClock } from '../clock.ts'
import { SimHost, type SimHostDeps } from '../cluster/host.ts'
import { SimNetwork } from '../cluster/network.ts'
import { Digest } from '../digest.ts'
import { LOST, REFUSED, SimTargets, type ProbeBehavior } from '../prober.ts'
import type { SimRandom } from '../random.ts'
import { SimStore } from '../store.ts'
import { Timeline } from './timeline.ts'

/** `stopped` refuses connections, and `unreachable` does not respond. */
export type DatabaseState = 'primary' | 'replica' | 'stopped' | 'unreachable'

export interface Database {
  readonly instance: Instance
  readonly address: string
  readonly state: Timeline<DatabaseState>
  readonly isRegistered: Timeline<boolean>
  /** The end of the last partition between the database and any member. */
  cutUntil: number
  /** The last time at which an operator's request to clear its mark could have taken effect. */
  reinstatedUntil: number
}

/** The name of the store in `SimNetwork.cut`. */
export const STORE = 'store'
export const SERVICE: ServiceRef = ref('db')

/** One service with three databases, and the members that check it. */
export class RoleSimulation {
  readonly clock: SimClock = new SimClock()
  readonly digest: Digest = new Digest()
  readonly network: SimNetwork
  readonly store: SimStore
  readonly hosts: readonly SimHost[]
  readonly databases: readonly [Database, Database, Database]
  /** The end of the last fault of a member, the store or the network. */
  faultUntil = 0
  /** The end of the last period in which a member may have missed changes in the store. */
  storeFaultUntil = 0
  readonly #targets = new SimTargets()
  readonly #random: SimRandom
  readonly #rng = new SeededRng(1)

  /** A `size` of 1 is a standalone server. */
  constructor(size: number, random: SimRandom) {
    this.#random = random
    this.network = new SimNetwork(this.clock, random.fork('network'))
    this.store = new SimStore(this.clock, random.fork('store'))
    this.databases = [createDatabase(1), createDatabase(2), createDatabase(3)]
    const names = ['a', 'b', 'c'].slice(0, size).map(parseMemberName)
    this.hosts = names.map((name) => {
      return new SimHost(name, {
        clock: this.clock,
        network: this.network,
        digest: this.digest,
        store: this.#storeOf(name),
        isStandalone: size === 1,
        targets: this.#targets,
        chance: random.fork(`host ${name}`),
        names: () => names,
        isUp: () => true,
        isThere: () => true,
        wallErrorMs: 2_000,
        keepsHistory: false,
        onStart: () => {},
        onReady: () => {},
      })
    })
  }

  /** Declares the service, registers the databases and starts the members. */
  async start(): Promise<void> {
    const { checker: check } = parseCheck({ type: 'postgres' })
    const metadata = new Map([['dns.route', 'role=primary']])
    const value = encodeServiceSettings({ ...DEFAULT_SETTINGS, metadata, check })
    this.#write({ key: serviceRecordKey(SERVICE), value })
    for (const database of this.databases) this.setRegistered(database, true)
    await this.pass(10)
    for (const host of this.hosts) void host.start()
  }

  /** Runs the events of the next `ms`, and lets promises settle after each. */
  async pass(ms: number): Promise<void> {
    const until = this.clock.now() + ms
    do await new Promise(setImmediate)
    while (this.clock.step(until))
  }

  trace(text: string): void {
    this.digest.add(`${this.clock.now()} ${text}`)
  }

  setState(database: Database, state: DatabaseState): void {
    this.trace(`${database.address} is ${state}`)
    database.state.set(this.clock.now(), state)
    this.#targets.set(database.address, this.#behaviorOf(state))
  }

  setRegistered(database: Database, isRegistered: boolean): void {
    this.trace(`${database.address} registered: ${isRegistered}`)
    database.isRegistered.set(this.clock.now(), isRegistered)
    const key = instanceRecordKey(SERVICE, database.instance.key)
    this.#write({ key, value: isRegistered ? encodeInstanceRecord(database.instance) : undefined })
  }

  /** Blocks a link in both directions. */
  cut(one: string, other: string, forMs: number): void {
    this.trace(`cut ${one} from ${other} for ${forMs}`)
    this.network.cut(one, other, forMs)
    this.network.cut(other, one, forMs)
    const until = this.clock.now() + forMs
    this.faultUntil = Math.max(this.faultUntil, until)
    if (other === STORE) this.storeFaultUntil = Math.max(this.storeFaultUntil, until)
    const database = this.databases.find(({ instance }) => instance.ip === other)
    if (database !== undefined) database.cutUntil = Math.max(database.cutUntil, until)
  }

  #behaviorOf(state: DatabaseState): ProbeBehavior {
    if (state === 'unreachable') return LOST
    if (state === 'stopped') return REFUSED
    const afterMs = this.#random.coin(0.5) ? 2 : this.#random.between(2, 400)
    return { afterMs, finding: { outcome: 'passed', error: '', role: state } }
  }

  /** Writes as an operator would through a member that has no faults. */
  #write(change: EntryChange): void {
    const { faults } = this.store
    const before = { ...faults }
    Object.assign(faults, { unavailable: 0, unknown: 0, delayMs: 0 })
    void this.store
      .link()
      .commit({ id: newWriteId(this.#rng), expect: [], changes: [change] })
      .finally(() => Object.assign(faults, before))
  }

  /** Returns a member's link to the store, which fails and falls behind during a partition. */
  #storeOf(name: string): SimHostDeps['store'] {
    const isCut = (): boolean => this.network.isCut(name, STORE)
    const unlessCut = <Result>(request: () => Promise<Result>): Promise<Result> =>
      isCut() ? Promise.reject(new CairnError('unavailable', 'no store')) : request()
    const link = this.store.link()
    const watch: DurableStore['watch'] = (from, onEvent, scope) => {
      const backlog: StoreEvent[] = []
      const drain = (): void => {
        if (isCut()) this.clock.at(this.clock.now() + 100, drain)
        else for (const event of backlog.splice(0)) void onEvent(event)
      }
      const enqueue = (event: StoreEvent): void => {
        if (backlog.push(event) === 1) drain()
      }
      const watching = link.watch(from, enqueue, scope)
      return {
        [Symbol.dispose]: () => {
          backlog.length = 0
          watching[Symbol.dispose]()
        },
      }
    }
    return {
      latestRevision: () => unlessCut(() => this.store.latestRevision()),
      link: () => ({
        watch,
        commit: (write) => unlessCut(() => link.commit(write)),
        read: (range) => unlessCut(() => link.read(range)),
      }),
    }
  }
}

function createDatabase(n: number): Database {
  const created = instance(0, { kind: 'persistent', ip: parseHost(`10.0.${n}.1`) })
  return {
    instance: created,
    address: `${created.ip}:${created.port}`,
    state: new Timeline<DatabaseState>('stopped'),
    isRegistered: new Timeline(false),
    cutUntil: 0,
    reinstatedUntil: Number.NEGATIVE_INFINITY,
  }
}
