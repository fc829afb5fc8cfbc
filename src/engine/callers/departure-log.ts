/**
 * Remembers which addresses have recently left this member's answers, and who had asked for them.
 *
 * Every member sees every change, whichever command, client or check has made it. So the log
 * compares each changed service before and after its commits, and no write has to report anything.
 *
 * The lookups are read as soon as DNS answers with the change. Later lookups cannot have returned
 * the address, and so must not count. A departure that somebody may depend on is saved, so that a
 * restart does not end its wait.
 */
import { lowWordOf, serviceNameId } from '../../core/dns/table/name-id.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import { isJavaClient } from '../../core/registry/clients.ts'
import {
  emptyService,
  findService,
  serviceId,
  type RegistryService,
  type ServiceRef,
  type Snapshot,
} from '../../core/registry/state.ts'
import { readServiceKey, serviceRecordKey } from '../../core/registry/storage-format.ts'
import {
  configuredGraceMs,
  PROXY_DELAY_MS,
  SRV_RECENT_MS,
  type AnswerPolicy,
} from '../../core/routing/answer-policy.ts'
import {
  endpointId,
  findDeparted,
  labelOfList,
  listDnsLists,
  NACOS_LIST,
  parseDepartures,
  shiftDeparture,
  type Departure,
  type ListName,
} from '../../core/routing/departure.ts'
import { hasDirectCaller } from '../../core/routing/free-time.ts'
import { outOfCachesAt } from '../../core/routing/instance-status.ts'
import { millis } from '../../kernel/brand.ts'
import { asObject, asStrings, parseJson } from '../../kernel/json.ts'
import { tryParse } from '../../kernel/try-parse.ts'
import type { EnginePorts } from '../ports.ts'
import type { ServiceSubscriptions } from '../push/subscriptions.ts'
import type { Registry } from '../registry/registry.ts'
import { mapInSteps, runSliced } from '../time/run-sliced.ts'

/** A comparison reads the whole service, so the commits of this time share one. */
const BATCH_MS = millis(250)
/** How often old departures are dropped. Each is kept that much longer, for a last request. */
const SWEEP_MS = millis(10_000)
/** Beyond this number of departures, the services that lost an address longest ago are dropped. */
const DEPARTURES_MAX = 100_000
/** Limits the work for a large service in which one instance changes all the time. */
const COMPARISONS_PER_BATCH_MAX = 3
const SETTINGS = ''
/** The prefix of the keys in the member's local store. */
const KEY_PREFIX = 'status/departures/'

/** The recent departures of one service. It may have been deleted since. */
export interface ServiceDepartures {
  readonly ref: ServiceRef
  /** The service's grace when it last lost an address, which stands in once it is deleted. */
  readonly graceMs: number
  /** The owners that the service had then, whose `apply --prune` may have removed it. */
  readonly owners: readonly string[]
  readonly departures: readonly Departure[]
}

/** A service whose latest commits have not been compared yet. */
interface Change {
  readonly before: RegistryService
  readonly after: RegistryService
  readonly changedAt: number
  /** What these commits have written: instance keys, and `SETTINGS` for the service itself. */
  readonly written: Set<string>
  /** The number of the service's earlier changes in this batch. */
  readonly position: number
}

export interface DepartureLogDeps extends Pick<
  EnginePorts,
  'clock' | 'copy' | 'zones' | 'callers'
> {
  readonly registry: Pick<Registry, 'snapshot' | 'onCommit'>
  readonly subscriptions: Pick<ServiceSubscriptions, 'subscribersOf'>
  readonly drains: {
    cachedMs(service: RegistryService): number
    clearsAfterMs(ttlMs: number): number
  }
  readonly answers: AnswerPolicy
  readonly failOpen: boolean
}

export class DepartureLog implements Disposable {
  /** When this member began to record departures. It has missed earlier ones while it was down. */
  startedAt: number = Infinity
  readonly #deps: DepartureLogDeps
  /** By `serviceId`. The service that has lost an address most recently is last. */
  readonly #services = new Map<string, ServiceDepartures>()
  /** The IDs of the services that have an entry in the local store. */
  readonly #saved = new Set<string>()
  #size = 0
  /** By `serviceId`, the change to which a further commit is added. */
  readonly #open = new Map<string, Change>()
  /** The earlier changes of the present batch. */
  #closed: Change[] = []
  /** Resolves when the batches that have begun are recorded. */
  #recording: Promise<void> = Promise.resolve()
  #batchTimer: Disposable | undefined
  /** Runs only while there are departures. */
  #sweepTimer: Disposable | undefined
  #isStopped = false

  constructor(deps: DepartureLogDeps) {
    this.#deps = deps
  }

  /** Call this once the registry is loaded, because loading takes nothing from any caller. */
  start(): void {
    const { registry, clock } = this.#deps
    this.startedAt = clock.now()
    let before = registry.snapshot
    registry.onCommit((changes) => {
      for (const ofService of Map.groupBy(changes, ({ ref }) => serviceId(ref)).values())
        this.#noteChanges(ofService, before)
      before = registry.snapshot
    })
  }

  /** Restores a page of entries from local storage. Other keys are ignored. */
  restore(page: ReadonlyMap<string, string>): void {
    const { clock } = this.#deps
    for (const [key, text] of page) {
      if (!key.startsWith(KEY_PREFIX)) continue
      const ref = tryParse(() => readServiceKey(key.slice(KEY_PREFIX.length)))
      if (ref === undefined) continue
      const json = asObject<ServiceDepartures>(parseJson(text))
      // If the clock has been set back, a departure seems to lie ahead. It then counts from now.
      const departures = parseDepartures(json.departures).map((one) =>
        shiftDeparture(one, clock.now() - Math.max(clock.wall(), one.leftAt)),
      )
      const graceMs = Number(json.graceMs) || 0
      this.#saved.add(serviceId(ref))
      this.#put({ ref, graceMs, owners: asStrings(json.owners), departures })
    }
  }

  /** Resolves when the departures of all commits so far are recorded. */
  settle(): Promise<void> {
    const { zones, clock } = this.#deps
    this.#batchTimer?.[Symbol.dispose]()
    this.#batchTimer = undefined
    const changes = [...this.#closed, ...this.#open.values()]
    if (changes.length === 0) return this.#recording
    this.#closed = []
    this.#open.clear()
    const record = async (): Promise<void> => {
      await zones.whenPublished?.('all')
      await runSliced(
        clock,
        mapInSteps(changes, (change) => this.#record(change)),
      )
    }
    return (this.#recording = this.#recording.then(record))
  }

  find(ref: ServiceRef): ServiceDepartures | undefined {
    return this.#services.get(serviceId(ref))
  }

  /** Returns the services that an owner has applied, and that have lost an address. */
  listOwned(owner: string): readonly ServiceRef[] {
    return [...this.#services.values()].flatMap(({ ref, owners }) =>
      owners.includes(owner) ? [ref] : [],
    )
  }

  [Symbol.dispose](): void {
    this.#isStopped = true
    this.#batchTimer?.[Symbol.dispose]()
    this.#sweepTimer?.[Symbol.dispose]()
  }

  /**
   * Adds one commit's changes of a service to the batch. A commit that writes something for the
   * second time begins a new comparison. Otherwise an instance could come and go unnoticed.
   */
  #noteChanges(changes: readonly AppliedChange[], snapshotBefore: Snapshot): void {
    const { registry, clock } = this.#deps
    const ref = changes[0]?.ref
    if (ref === undefined || this.#isStopped) return
    const id = serviceId(ref)
    const keys = changes.map(writtenBy)
    let open = this.#open.get(id)
    let position = open?.position ?? 0
    const isRepeated = keys.some((key) => open?.written.has(key))
    if (open !== undefined && isRepeated && position + 1 < COMPARISONS_PER_BATCH_MAX) {
      this.#closed.push(open)
      position++
      open = undefined
    }
    const before = open?.before ?? findService(snapshotBefore, ref) ?? emptyService(ref)
    if (before.instances.size === 0) return void this.#open.delete(id)
    const after = findService(registry.snapshot, ref) ?? emptyService(ref)
    const written = open?.written ?? new Set()
    for (const key of keys) written.add(key)
    this.#open.set(id, { before, after, changedAt: clock.now(), written, position })
    this.#batchTimer ??= clock.after(BATCH_MS, () => void this.settle())
  }

  #record(change: Change): void {
    const { subscriptions, answers, failOpen } = this.#deps
    const { before, after } = change
    const { ref } = before
    const hasJava = subscriptions.subscribersOf(ref).some(({ client }) => isJavaClient(client))
    const lists = [...listDnsLists(before, failOpen), ...(hasJava ? [NACOS_LIST] : [])]
    const added = lists.flatMap((list) => this.#listDepartures(change, list))
    if (added.length === 0 || this.#isStopped) return
    const earlier = this.find(ref)
    const owners = (before.settings.owners ?? []).map(({ name }) => name)
    const entry = {
      ref,
      graceMs: configuredGraceMs(before, answers),
      owners: [...new Set([...(earlier?.owners ?? []), ...owners])],
      departures: merge(earlier?.departures ?? [], added),
    }
    this.#put(entry)
    const graceMs = Math.max(entry.graceMs, configuredGraceMs(after, answers))
    if (entry.departures.some((one) => one.hasProxy || hasDirectCaller(one, graceMs)))
      this.#save(entry)
  }

  #listDepartures({ before, after, changedAt }: Change, list: ListName): readonly Departure[] {
    const { clock, drains, failOpen } = this.#deps
    const { instances, isLast, hadSuccessor } = findDeparted(before, after, list, failOpen)
    if (instances.length === 0) return []
    const fromWall = clock.now() - clock.wall()
    const ttlMs = drains.cachedMs(before)
    const { lookedUpAt, hasProxy } = this.#readLookups(before.ref, list)
    return instances.map((instance): Departure => {
      // A drain has its own schedule, during which it lowers the TTL.
      const present = after.instances.get(instance.key)
      const scheduledAt = ((present && outOfCachesAt(present)) ?? -Infinity) + fromWall
      const couldReturnIt = lookedUpAt > (instance.registeredAt ?? 0)
      return {
        list,
        ip: instance.ip,
        port: instance.port,
        isPersistent: instance.kind === 'persistent',
        isLast,
        hadSuccessor,
        leftAt: changedAt,
        clearAt: scheduledAt > changedAt ? scheduledAt : changedAt + drains.clearsAfterMs(ttlMs),
        handedOutAt: couldReturnIt ? lookedUpAt + fromWall + ttlMs : undefined,
        hasProxy,
      }
    })
  }

  /** `lookedUpAt` is the wall-clock time at which a direct caller last read the list, or 0. */
  #readLookups(
    ref: ServiceRef,
    list: ListName,
  ): { readonly lookedUpAt: number; readonly hasProxy: boolean } {
    const { callers, clock } = this.#deps
    const wall = clock.wall()
    // A subscriber always has the current list. The table's times are rounded down to seconds.
    if (list === NACOS_LIST) return { lookedUpAt: wall + 1, hasProxy: false }
    if (callers === undefined) return { lookedUpAt: 0, hasProxy: false }
    const { addressLookups, srvLookups } = callers.table
    const low = lowWordOf(serviceNameId(ref, labelOfList(list)))
    const second = addressLookups.timeOf(low)
    // A crash has lost the lookups before it, so any name may have had one.
    const lostUntil = callers.observe().gaps.at(-1)?.to ?? 0
    return {
      lookedUpAt: Math.max(second === 0 ? 0 : (second + 1) * 1_000, lostUntil),
      hasProxy: srvLookups.timeOf(low) * 1_000 >= wall - SRV_RECENT_MS,
    }
  }

  #put(entry: ServiceDepartures): void {
    const id = serviceId(entry.ref)
    this.#size += entry.departures.length - (this.#services.get(id)?.departures.length ?? 0)
    this.#services.delete(id)
    this.#services.set(id, entry)
    for (const oldest of this.#services.values()) {
      if (this.#size <= DEPARTURES_MAX) break
      this.#drop(oldest)
    }
    this.#sweepTimer ??= this.#deps.clock.every(SWEEP_MS, () => this.#sweep())
  }

  #save(entry: ServiceDepartures): void {
    const { copy, clock } = this.#deps
    const { ref, graceMs, owners } = entry
    this.#saved.add(serviceId(ref))
    copy.put(KEY_PREFIX + serviceRecordKey(ref), () => {
      const toWall = clock.wall() - clock.now()
      const departures = entry.departures.map((one) => shiftDeparture(one, toWall))
      return JSON.stringify({ graceMs, owners, departures })
    })
  }

  #drop({ ref, departures }: ServiceDepartures): void {
    const id = serviceId(ref)
    this.#size -= departures.length
    this.#services.delete(id)
    if (this.#saved.delete(id)) this.#deps.copy.put(KEY_PREFIX + serviceRecordKey(ref), undefined)
  }

  #sweep(): void {
    const { registry, answers, clock } = this.#deps
    for (const [id, entry] of this.#services) {
      const service = findService(registry.snapshot, entry.ref)
      const graceMs = service === undefined ? entry.graceMs : configuredGraceMs(service, answers)
      const oldest = clock.now() - Math.max(graceMs, PROXY_DELAY_MS) - SWEEP_MS
      const departures = entry.departures.filter(({ clearAt }) => clearAt > oldest)
      if (departures.length === 0) this.#drop(entry)
      else {
        this.#size -= entry.departures.length - departures.length
        this.#services.set(id, { ...entry, departures })
      }
    }
    if (this.#services.size > 0) return
    this.#sweepTimer?.[Symbol.dispose]()
    this.#sweepTimer = undefined
  }
}

function writtenBy(change: AppliedChange): string {
  if (change.kind === 'instance_put') return change.after.key
  return change.kind === 'instance_removed' ? change.key : SETTINGS
}

/**
 * Keeps one departure for each address and list. If an address has returned and left again, a
 * caller or a cache may still have it from the first time.
 */
function merge(earlier: readonly Departure[], added: readonly Departure[]): readonly Departure[] {
  const merged = new Map<string, Departure>()
  for (const departure of [...earlier, ...added]) {
    const id = `${endpointId(departure)} ${departure.list}`
    const first = merged.get(id) ?? departure
    const times = [first.handedOutAt, departure.handedOutAt].filter((time) => time !== undefined)
    merged.set(id, {
      ...departure,
      clearAt: Math.max(first.clearAt, departure.clearAt),
      handedOutAt: times.length === 0 ? undefined : Math.max(...times),
    })
  }
  return [...merged.values()]
}
