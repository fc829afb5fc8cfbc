import { millis, type Millis } from '../../../src/kernel/brand.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import { NO_QUORUM, PASSED, type ProbeResult } from '../../../src/core/health/check.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { FEATURE_LEVEL, PREVIOUS_LEVEL } from '../../../src/core/registry/features.ts'
import { parseHost } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import {
  encodeInstanceRecord,
  encodeServiceSettings,
  instanceRecordKey,
  serviceRecordKey,
} from '../../../src/core/registry/storage-format.ts'
import { DEFAULT_SETTINGS, type ServiceRef } from '../../../src/core/registry/state.ts'
import { restoredRecord } from '../../../src/core/roles/operator-decisions.ts'
import {
  primaryRecordKey,
  readPrimaryRecord,
  type PrimaryRecord,
} from '../../../src/core/roles/primary-record.ts'
import { newWriteId } from '../../../src/core/store/ids.ts'
import type { StoreEvent } from '../../../src/core/store/events.ts'
import { nextRevision } from '../../../src/core/store/recent-changes.ts'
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

/**
 * `stopped` refuses connections, and `unreachable` does not respond. `pooler_only` is a dead server
 * behind a running pooler. `no_quorum` and `no_lock` are writable, but have lost their majority or
 * their manager's leader lock.
 */
export type DatabaseState =
  | 'primary'
  | 'replica'
  | 'stopped'
  | 'unreachable'
  | 'pooler_only'
  | 'no_quorum'
  | 'no_lock'

/** What a check can learn from a database. A `locked` database does not admit the check. */
type Appearance = 'primary' | 'replica' | 'locked' | 'nothing'

export interface Database {
  readonly instance: Instance
  readonly address: string
  readonly state: Timeline<DatabaseState>
  readonly appearance: Timeline<Appearance>
  /** How well the database replicates while it is a replica. */
  readonly link: Timeline<'current' | 'behind' | 'disconnected'>
  readonly isRegistered: Timeline<boolean>
  denial: ProbeResult['denial']
  /** The end of the last partition between the database and any member. */
  cutUntil: number
  /** The last times at which an operator's requests about the database could have taken effect. */
  reinstatedUntil: number
  namedUntil: number
  removedUntil: number
}

/** A restore of the primary record, with the primaries of the backup and of the replaced record. */
export interface Restore {
  readonly backup: PrimaryRecord
  readonly replaced: PrimaryRecord | undefined
  readonly result: PrimaryRecord
}

/** The login rule's limit, shortened so that runs reach it. */
export const KEEP_MS: Millis = millis(20_000)
/** The address of the only operator who uses `--force`. */
export const FORCING_OPERATOR = '10.9.9.1'
export const MAX_LAG_MS = 2_000
/** The time from the end of a single fault until the member answers correctly again. */
export const SINGLE_RECOVERY_MS = 3_000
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
  /** The end of the last fault other than an outage of the store. */
  memberFaultUntil = 0
  /** The end of the last period in which a member may have missed changes in the store. */
  storeFaultUntil = 0
  /** Whether faults strike one member at a time, and spare the store and the other members. */
  hasSingleFaults = false
  /** For each member, the end of the last single fault that kept it from working. */
  readonly downUntil: Map<string, number> = new Map()
  /** For each member, the end of the last period in which it saw a peer of release 0.3.0. */
  readonly mixedUntil: Map<string, number> = new Map()
  /** When each member last made an instance unhealthy, by member and instance key. */
  readonly unhealthyAt: Map<string, number> = new Map()
  /** Whether a manager with a leader lock decides the roles. */
  readonly isManaged: boolean
  onRestore: (restore: Restore) => void = () => {}
  readonly #targets = new SimTargets()
  readonly #random: SimRandom
  readonly #rng = new SeededRng(1)

  /** A `size` of 1 is a standalone server. */
  constructor(size: number, random: SimRandom, isManaged = false) {
    this.isManaged = isManaged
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
        hasHungPeer: () => false,
        isThere: () => true,
        wallErrorMs: 2_000,
        keepsHistory: false,
        keepPrimaryMs: KEEP_MS,
        peerLevelAt: (member) => {
          return this.clock.now() < (this.mixedUntil.get(member) ?? 0)
            ? PREVIOUS_LEVEL
            : FEATURE_LEVEL
        },
        onStart: (_host, { registry }) => {
          registry.onCommit((changes) => {
            for (const change of changes) {
              if (change.kind !== 'instance_put' || change.after.healthy) continue
              this.unhealthyAt.set(`${name} ${change.after.key}`, this.clock.now())
            }
          })
        },
        onReady: () => {},
      })
    })
  }

  /** Declares the service, registers the databases and starts the members. */
  async start(
    metadata: Map<string, string> = new Map([['dns.route', 'role=primary']]),
    interval = '1s',
    checkJson: object = {
      type: this.isManaged ? 'patroni' : 'postgres',
      port: this.databases[0].instance.port,
      interval,
      max_lag: `${MAX_LAG_MS}ms`,
    },
  ): Promise<void> {
    const { checker: check } = parseCheck(checkJson)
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
    const holder = this.databases.find((other) => other.state.current === 'primary')
    if (this.isManaged && state === 'primary' && holder !== undefined && holder !== database) {
      this.setState(holder, 'no_lock')
    }
    database.state.set(this.clock.now(), state)
    this.refresh(database)
  }

  /** Makes checks see the database's current state, denial and link. */
  refresh(database: Database): void {
    const { address, state, denial, link, appearance } = database
    this.trace(`${address} is ${state.current}, ${link.current}, denies ${denial ?? 'nothing'}`)
    const role =
      state.current === 'primary' || state.current === 'replica' ? state.current : undefined
    appearance.set(this.clock.now(), role === undefined ? 'nothing' : denial ? 'locked' : role)
    this.#targets.set(address, this.#behaviorOf(database))
  }

  /** Returns the primary record in the store. */
  readRecord(): PrimaryRecord | undefined {
    const value = this.store.entries.get(primaryRecordKey(SERVICE))?.value
    return value === undefined ? undefined : readPrimaryRecord(value)
  }

  /** Restores a backup's primary record. If `isDataLost`, the current record cannot be read. */
  restore(backup: PrimaryRecord, isDataLost: boolean): void {
    const replaced = isDataLost ? undefined : this.readRecord()
    const result = restoredRecord(backup, replaced, this.clock.wall())
    const key = primaryRecordKey(SERVICE)
    const value = JSON.stringify(result)
    this.trace(`restore ${value}`)
    const revision = nextRevision(this.store.revision)
    const others = [...this.store.entries.values()].filter((entry) => entry.key !== key)
    this.store.restore([...others, { key, value, revision }], revision)
    this.onRestore({ backup, replaced, result })
  }

  /** Registers a database, or removes it as an expiry does. */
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
    else this.memberFaultUntil = Math.max(this.memberFaultUntil, until)
    const database = this.databases.find(({ instance }) => instance.ip === other)
    if (database !== undefined) database.cutUntil = Math.max(database.cutUntil, until)
  }

  #behaviorOf({ state: { current: state }, denial, link }: Database): ProbeBehavior {
    if (state === 'unreachable') return LOST
    if (state === 'stopped') return REFUSED
    const afterMs = this.#random.coin(0.5) ? 2 : this.#random.between(2, 400)
    if (state === 'no_quorum') return { afterMs, finding: NO_QUORUM }
    if (state === 'no_lock') return { afterMs, finding: failure('no_leader_lock') }
    if (state === 'pooler_only') return { afterMs, finding: failure('postgres_08P01') }
    if (denial !== undefined) return { afterMs, finding: { ...failure('authentication'), denial } }
    const isBehind = state === 'replica' && link.current !== 'current'
    const isConnected = state === 'primary' ? undefined : link.current !== 'disconnected'
    const replication = { position: { log: isBehind ? 1 : 2 }, isConnected }
    // The role search covers the replicas that apply nothing.
    const isApplying = state === 'replica' || undefined
    const manager = this.isManaged ? ({ isManaged: true } as const) : {}
    return { afterMs, finding: { ...PASSED, role: state, replication, isApplying, ...manager } }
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

function failure(error: string): ProbeResult {
  return { outcome: 'failed', error }
}

function createDatabase(n: number): Database {
  const created = instance(0, { kind: 'persistent', ip: parseHost(`10.0.${n}.1`) })
  return {
    instance: created,
    address: `${created.ip}:${created.port}`,
    state: new Timeline<DatabaseState>('stopped'),
    appearance: new Timeline<Appearance>('nothing'),
    link: new Timeline<Database['link']['current']>('current'),
    isRegistered: new Timeline(false),
    denial: undefined,
    cutUntil: 0,
    reinstatedUntil: Number.NEGATIVE_INFINITY,
    namedUntil: Number.NEGATIVE_INFINITY,
    removedUntil: Number.NEGATIVE_INFINITY,
  }
}
