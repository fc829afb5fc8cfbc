import { ownServerName } from '../../core/dns/compile/members.ts'
import type { ZoneTable } from '../../core/dns/compile/zone-table.ts'
import { formatName, ROOT } from '../../core/dns/name.ts'
import { PSEUDO_TYPE, TYPE } from '../../core/dns/protocol.ts'
import { listSetChanges } from '../../core/dns/stored/draft.ts'
import {
  DNS_PREFIX,
  findSet,
  isSameEntry,
  listClaimedNames,
  readDnsEntry,
  type DnsEntry,
  type NameEntry,
  type ZoneEntry,
} from '../../core/dns/stored/storage-format.ts'
import { findFileSerial } from '../../core/dns/stored/file-records.ts'
import { findNameSource, type NameSource } from '../../core/dns/stored/name-source.ts'
import { isComplete, isStaged, RecordTree } from '../../core/dns/stored/record-tree.ts'
import { AddressHolders } from '../../core/dns/stored/shared-addresses.ts'
import { StoredTable } from '../../core/dns/stored/stored-table.ts'
import type { ZoneContext } from '../../core/dns/stored/zone-plan.ts'
import type { EntryChange } from '../../core/store/write.ts'
import { CairnError, invalid } from '../../kernel/errors.ts'
import type { EngineClock } from '../ports.ts'
import type { EntryConsumer, StoreClient } from '../store/store-client.ts'
import { TimeSlicer } from '../time/time-slicer.ts'
import { describeSetChange, describeZoneChange, type DescribedChange } from './described-change.ts'
import { aliasTargetOf, TargetIndex } from '../../core/risks/target-index.ts'

/** The names compiled per event-loop iteration, a few ms of work. One write fits in a slice. */
const SLICE_STEPS = 256

const NO_ZONES: Pick<StoredTable, 'services' | 'reverse' | 'files'> = {
  services: new Set(),
  reverse: new Map(),
  files: new Map(),
}

export interface RecordStoreDeps {
  readonly durable: Pick<
    StoreClient,
    'addConsumer' | 'onReload' | 'isReloading' | 'reportUnreadable'
  >
  readonly clock: Pick<EngineClock, 'after' | 'wall'>
  readonly zoneTable?: ZoneTable | undefined
  readonly onRecordsServed?: ((entries: readonly DnsEntry[]) => void) | undefined
  /** Called on every member for each new change. */
  readonly onChange: (change: DescribedChange, by: string | undefined) => void
}

interface ReadEntry {
  readonly change: DnsEntry
  readonly isLive: boolean
}

/** This member's copy of the stored records and zones, which it keeps in the DNS table. */
export class RecordStore implements EntryConsumer<ReadEntry> {
  readonly prefix: string = DNS_PREFIX
  readonly tree: RecordTree = new RecordTree()
  readonly holders: AddressHolders = new AddressHolders()
  /** The stored names that are aliases, by their target. */
  readonly aliases: TargetIndex<string>
  /** The stored names that have NS records, which includes the apexes of zones. */
  readonly delegations: Set<string> = new Set()
  /** Undefined if the engine serves no DNS. */
  readonly table: StoredTable | undefined
  /** Resolves when DNS has the records that were stored at the start. */
  readonly loaded: Promise<void>
  /** Called when a zone or a zone file has appeared, or a restore has replaced the zones. */
  onZones: (() => void) | undefined
  /** Called when DNS serves the whole tree again after a change of the zones or their keys. */
  onAccess: (() => void) | undefined
  /** Called for each name that gets its first record after the start. */
  onNewName: ((name: string) => void) | undefined
  #hasAccessChanged = true
  readonly #deps: RecordStoreDeps
  readonly #slicer: TimeSlicer
  readonly #onLoaded: () => void
  #hasStarted = false
  /** The entries that `onRecordsServed` has not been given yet. */
  #unserved: DnsEntry[] = []
  #served: PromiseWithResolvers<void> | undefined

  constructor(deps: RecordStoreDeps) {
    this.#deps = deps
    const { promise, resolve } = Promise.withResolvers<void>()
    this.loaded = promise
    this.#onLoaded = resolve
    const follow = (): void => {
      this.announceAccess()
      this.onZones?.()
    }
    this.table = deps.zoneTable && new StoredTable(deps.zoneTable, this.tree, follow)
    this.aliases = new TargetIndex(this.others.services)
    this.#slicer = new TimeSlicer(deps.clock, () => this.#runSlice())
    deps.durable.addConsumer(this)
    deps.durable.onReload(follow)
  }

  /** The zones that are not stored. */
  get others(): typeof NO_ZONES {
    return this.table ?? NO_ZONES
  }

  get zoneContext(): ZoneContext {
    const { zoneTable, clock } = this.#deps
    const { others } = this
    return {
      others,
      primary: formatName(ownServerName(zoneTable?.generatedZones.names[0]?.apex ?? ROOT)),
      servers: zoneTable?.serverNames.map(formatName) ?? ['ns1.nacos.'],
      negativeTtl: zoneTable?.generatedZones.names[0]?.negativeTtl ?? 0,
      seconds: Math.floor(clock.wall() / 1_000),
      findFileSerial: (apex) => {
        const image = others.files.get(apex)
        return image && findFileSerial(image)
      },
    }
  }

  /** True if DNS answers with everything that this member has applied. */
  get isServing(): boolean {
    return this.#hasStarted && (this.table?.isIdle ?? true) && this.table?.failure === undefined
  }

  sourceOf(name: string): NameSource {
    const stored = { has: (apex: string): boolean => isComplete(this.tree.zones.get(apex)) }
    return findNameSource(name, stored, this.others)
  }

  /** Returns true if a stored zone answers for its own name. */
  isServed(zone: string): boolean {
    const { kind, apex } = this.sourceOf(zone)
    return kind === 'stored' && apex === zone
  }

  /** Has `onAccess` called. */
  announceAccess(): void {
    this.#hasAccessChanged = true
    this.#publish()
  }

  /** Compiles all records. Call it when the store has been read. */
  async start(): Promise<void> {
    this.#hasStarted = true
    this.compileAll()
    await this.whenCompiled()
    this.#onLoaded()
  }

  compileAll(): void {
    this.table?.updateAll()
    this.#publish()
  }

  /** Resolves when the table has every applied change that fits in it. */
  whenCompiled(): Promise<void> | undefined {
    if (this.table?.isIdle ?? true) return undefined
    return (this.#served ??= Promise.withResolvers<void>()).promise
  }

  read(entry: EntryChange, isLive: boolean): ReadEntry {
    const change = readDnsEntry(entry)
    if (change.kind === 'name' && findSet(change.entry?.sets, PSEUDO_TYPE.UNREADABLE))
      this.#deps.durable.reportUnreadable(entry.key, invalid('a record set cannot be read'))
    return { change, isLive }
  }

  apply(entries: readonly ReadEntry[]): void {
    const names: string[] = []
    let hasNewZone = false
    for (const { change, isLive } of entries) {
      if (change.kind === 'head') this.#applyHead(change)
      if (change.kind !== 'name' && change.kind !== 'zone') continue
      const { entry, zone } = this.tree.nodes.get(change.name) ?? {}
      // A full sync repeats the entries that have not changed.
      if (isSameEntry(change.kind === 'name' ? entry : zone, change.entry)) continue
      this.tree.apply(change)
      if (change.kind === 'name') this.#index(change.name, entry, change.entry)
      if (this.#deps.onRecordsServed !== undefined) this.#unserved.push(change)
      if (!this.#hasStarted) continue
      const node = this.tree.nodes.get(change.name)
      // The end of an import compiles the names that it has created.
      if (change.kind === 'zone' || node === undefined || !isStaged(node)) names.push(change.name)
      if (change.kind === 'name') {
        names.push(...this.#followName(change.name, entry, change.entry, isLive))
      } else {
        this.#followZone(change.name, zone, change.entry, isLive)
        hasNewZone ||= !isComplete(zone) && isComplete(change.entry)
      }
    }
    if (!this.#hasStarted) return
    this.table?.updateNames(names)
    this.#publish()
    if (hasNewZone) this.onZones?.()
  }

  #index(name: string, before: NameEntry | undefined, after: NameEntry | undefined): void {
    this.holders.replace(name, before, after)
    this.aliases.delete(aliasTargetOf(before?.sets), name)
    this.aliases.add(aliasTargetOf(after?.sets), name)
    if (after?.sets.some(({ type }) => type === TYPE.NS)) this.delegations.add(name)
    else this.delegations.delete(name)
  }

  #applyHead(change: Extract<DnsEntry, { kind: 'head' }>): void {
    const isRestore = change.entry?.restoredAt !== this.tree.head?.restoredAt
    if (isRestore) this.#unserved.push(change)
    this.tree.apply(change)
  }

  /** Returns the reverse and short names that the change affects. */
  #followName(
    name: string,
    before: NameEntry | undefined,
    after: NameEntry | undefined,
    isLive: boolean,
  ): readonly string[] {
    if (before === undefined) this.onNewName?.(name)
    const wasCut = findSet(before?.sets, TYPE.NS) !== undefined
    const isCut = findSet(after?.sets, TYPE.NS) !== undefined
    if (wasCut !== isCut && !this.tree.zones.has(name)) this.table?.updateSubtree(name)
    for (const change of isLive ? listSetChanges(name, before?.sets, after?.sets) : []) {
      this.#deps.onChange(describeSetChange(change), this.tree.head?.by)
    }
    return [before, after].flatMap((entry) => listClaimedNames(name, entry?.sets))
  }

  #followZone(
    apex: string,
    before: ZoneEntry | undefined,
    after: ZoneEntry | undefined,
    isLive: boolean,
  ): void {
    const isSameState = isComplete(before) === isComplete(after)
    if (!isSameState || before?.pendingSince !== after?.pendingSince) {
      this.table?.updateSubtree(apex)
      this.#hasAccessChanged = true
    }
    // Every change of a record raises the serial by one.
    const isRoutine = isSameEntry({ ...before, serial: (before?.serial ?? 0) + 1 }, after)
    const change = describeZoneChange(apex, { before, after })
    if (isLive && !isRoutine && change.from !== change.to) {
      this.#deps.onChange(change, this.tree.head?.by)
    }
  }

  #publish(): void {
    if (this.#hasStarted && !this.#slicer.isScheduled && this.#runSlice()) this.#slicer.schedule()
  }

  /** Returns true if more work is due. */
  #runSlice(): boolean {
    const { table } = this
    // A secondary must never get a mixture of two states under the serial of one.
    const { isReloading } = this.#deps.durable
    if (table !== undefined) table.isPaused = isReloading
    if (isReloading) return false
    if (table?.run(SLICE_STEPS) === true) return true
    if (this.#unserved.length > 0) this.#deps.onRecordsServed?.(this.#unserved)
    this.#unserved = []
    if (this.#hasAccessChanged) this.onAccess?.()
    this.#hasAccessChanged = false
    this.#served?.resolve()
    this.#served = undefined
    return false
  }
}

export function zoneNotFound(apex: string): CairnError {
  return new CairnError(
    'not_found',
    `zone ${apex} does not exist in the store; see cairn zone list`,
  )
}
