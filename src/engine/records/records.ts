import type { ZoneTable } from '../../core/dns/compile/zone-table.ts'
import { isComplete } from '../../core/dns/stored/record-tree.ts'
import { serverFault, type ServerFault } from '../../core/problems/server-faults.ts'
import { millis } from '../../kernel/brand.ts'
import type { AnonymousAccess } from '../auth/anonymous-access.ts'
import type { Audit } from '../auth/audit.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { EngineClock, EnginePorts } from '../ports.ts'
import type { StoreClient } from '../store/store-client.ts'
import type { StallDetector } from '../time/stall-detector.ts'
import { DynamicUpdates } from './dynamic-updates.ts'
import { RecordChanges } from './record-changes.ts'
import { RecordDelivery } from './record-delivery.ts'
import { RecordLock } from './record-lock.ts'
import { RecordQueries } from './record-queries.ts'
import { RecordStore, type RecordStoreDeps } from './record-store.ts'
import { RecordWriter } from './record-writer.ts'
import { UpdateRejections } from './update-rejections.ts'
import { ZoneKeys } from './zone-keys.ts'
import { RestoredZones } from './restored-zones.ts'
import { ZoneUpkeep } from './zone-upkeep.ts'
import type { AliasGuardDeps } from './alias-guards.ts'
import type { SecondarySerial } from '../../core/dns/transfer/secondary-serial.ts'
import { ImportBudget, type ImportMemory } from '../../core/dns/stored/import-budget.ts'
import type { DeletionMarks } from '../../core/store/deletion-marks.ts'
import type { Guard } from '../guard/guard.ts'

/** How often records that did not fit in the DNS table are compiled again. */
const RETRY_MS = millis(10_000)
/** Maximum number of zones that are reported for one cause. */
const FAULTS_MAX = 20

export interface RecordSettings {
  readonly recordsMax: number
  /** Without it, imports have no limit on memory. */
  readonly memory?: ImportMemory
  /** The setting `access.unlock_records`. */
  readonly isUnlocked: boolean
  /** The names in `dns.tsig_keys`, each with a final dot. */
  readonly transferKeys?: readonly string[]
}

interface RecordsDeps
  extends
    AliasGuardDeps,
    Pick<RecordStoreDeps, 'onChange' | 'onRecordsServed'>,
    Pick<EnginePorts, 'telemetry' | 'onUpdateAccess' | 'secondaryCount'> {
  readonly registry: { readonly snapshot: { readonly memory: number } }
  readonly stalls: StallDetector
  readonly durable: StoreClient
  readonly audit: Audit
  readonly deletionMarks: DeletionMarks
  readonly guard: Guard
  readonly clock: EngineClock
  readonly anonymousAccess: Pick<AnonymousAccess, 'entriesOnClose'>
  readonly zoneTable?: ZoneTable | undefined
  readonly isClustered: boolean
  readonly queries: ClusterQueries | undefined
}

/** Wires the components for stored DNS records and zones, and reports their faults. */
export class Records implements Disposable {
  readonly store: RecordStore
  readonly lock: RecordLock
  readonly changes: RecordChanges
  readonly queries: RecordQueries
  readonly delivery: RecordDelivery
  readonly keys: ZoneKeys
  readonly updates: DynamicUpdates
  readonly recordsMax: number
  readonly #rejections: UpdateRejections
  readonly #deps: RecordsDeps
  readonly #upkeep: ZoneUpkeep
  readonly #restored: RestoredZones
  #retry: Disposable | undefined

  constructor(
    deps: RecordsDeps,
    settings: RecordSettings = { recordsMax: Infinity, isUnlocked: false },
  ) {
    this.#deps = deps
    this.recordsMax = settings.recordsMax
    this.store = new RecordStore(deps)
    this.lock = new RecordLock({ ...deps, ...settings })
    deps.anonymousAccess.entriesOnClose = (grant) => this.lock.entriesOnClose(grant)
    const parts = { ...deps, ...settings, store: this.store, lock: this.lock }
    const keys = (this.keys = new ZoneKeys(parts))
    const { memory } = settings
    const createBudget = (): ImportBudget | undefined =>
      memory &&
      new ImportBudget(
        this.store.tree,
        memory,
        deps.registry.snapshot.memory,
        deps.hasTransfers?.() === true,
      )
    const writer = new RecordWriter(parts)
    this.changes = new RecordChanges({ ...parts, keys, writer, createBudget })
    const rejections = (this.#rejections = new UpdateRejections({ ...deps, keys }))
    this.updates = new DynamicUpdates({ ...parts, keys, rejections, changes: this.changes })
    keys.onChange = (name) => rejections.clear(name)
    this.store.onAccess = () => deps.onUpdateAccess?.(keys.access, this.store.tree)
    this.queries = new RecordQueries(parts)
    this.delivery = new RecordDelivery(parts)
    this.#upkeep = new ZoneUpkeep(parts)
    this.#restored = new RestoredZones(parts)
  }

  /** Resolves when DNS has the stored records. Call it when the store has been read. */
  start(): Promise<void> {
    const { store } = this
    this.#retry =
      store.table &&
      this.#deps.clock.every(RETRY_MS, () => {
        if (store.table?.failure !== undefined && store.table.isIdle) store.compileAll()
      })
    return store.start()
  }

  get secondaries(): readonly SecondarySerial[] {
    return this.#deps.listSecondaries?.() ?? []
  }

  *listFaults(): Iterable<ServerFault> {
    const { tree, table } = this.store
    if (tree.nodes.size === 0) return
    if (table?.failure !== undefined) yield serverFault('records_unserved', '', table.failure)
    for (const [zone, count] of table?.hiddenCounts.entries().take(FAULTS_MAX) ?? []) {
      yield serverFault('records_hidden', zone, String(count))
    }
    const unfinished = tree.zones.entries().filter(([, zone]) => !isComplete(zone))
    for (const [zone] of unfinished.take(FAULTS_MAX)) yield serverFault('zone_unfinished', zone)
    for (const { key, client, reason } of this.#rejections.lasting.slice(0, FAULTS_MAX)) {
      yield serverFault('update_key_rejected', key, `${reason} (client ${client})`)
    }
  }

  [Symbol.dispose](): void {
    for (const part of [this.lock, this.#upkeep, this.#restored, this.#retry, this.#rejections])
      part?.[Symbol.dispose]()
  }
}
