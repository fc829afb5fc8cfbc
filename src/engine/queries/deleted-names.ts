import { isZoneKeyAccount } from '../../core/auth/ids.ts'
import {
  decodeDeletion,
  deletionKey,
  encodeDeletion,
  isDeletionKey,
  type Deletion,
} from '../../core/dns/callers/deletion.ts'
import { formatCaller } from '../../core/dns/callers/name-use.ts'
import { extraNameRef } from '../../core/dns/compile/name-claims.ts'
import type { QueryWatch } from '../../core/dns/table/empty-answers.ts'
import { listNames } from '../../core/problems/list-names.ts'
import { serverFault, type ServerFault } from '../../core/problems/server-faults.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import { isDubboConsumers } from '../../core/registry/clients.ts'
import { routingOf } from '../../core/registry/routing.ts'
import { findService, type ServiceRef, type Snapshot } from '../../core/registry/state.ts'
import type { NameView } from '../../core/risks/name-view.ts'
import { millis } from '../../kernel/brand.ts'
import { evictOldest } from '../../kernel/evict-oldest.ts'
import { RepeatedFailures } from '../../kernel/repeated-failures.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { EnginePorts } from '../ports.ts'
import type { ServiceSubscriptions } from '../push/subscriptions.ts'
import type { DescribedChange } from '../records/described-change.ts'
import { entryKeyOf } from '../registry/registry-entries.ts'
import type { Registry } from '../registry/registry.ts'
import type { LocalNames } from '../risks/local-names.ts'
import { authorOf, type StoreClient } from '../store/store-client.ts'
import type { NameUseReader } from '../callers/name-use-reader.ts'

/** How long a deletion is remembered. */
const RETENTION_MS = 86_400_000
/** Beyond this number, the name that was least recently deleted or asked for is forgotten. */
const NAMES_MAX = 1_000
const FAULTS_MAX = 10
const CLIENTS_MAX = 5
/** Clients have stopped asking after this time without a lookup. */
const QUIET_MS = 60_000
const TICK_MS = millis(1_000)
const TOPIC = 'deleted-name'

interface Entry {
  readonly deletion: Deletion
  /** The time of each client's latest lookup, oldest first. */
  readonly clients: Map<string, number>
  findClient: QueryWatch | undefined
}

interface Deps extends Pick<EnginePorts, 'clock' | 'copy' | 'zones'> {
  readonly registry: Pick<Registry, 'snapshot' | 'onCommit' | 'load'>
  readonly durable: Pick<StoreClient, 'contextFor'>
  readonly subscriptions: Pick<ServiceSubscriptions, 'hasClients'>
  readonly queries: Pick<ClusterQueries, 'handle' | 'notify' | 'others'> | undefined
  readonly localNames: Pick<LocalNames, 'view' | 'nameOf'>
  readonly nameUses: Pick<NameUseReader, 'describeCaller' | 'mayReportAddresses'>
}

/** Remembers deleted names for a day, and reports those that clients still ask this member for. */
export class DeletedNames implements Disposable {
  readonly #deps: Deps
  /** By `deletionKey`. */
  readonly #entries = new Map<string, Entry>()
  readonly #lookups = new RepeatedFailures<string>(QUIET_MS)
  /** Runs only while there are entries. */
  #ticker: Disposable | undefined

  constructor(deps: Deps) {
    this.#deps = deps
    const { registry, queries } = deps
    let before = registry.snapshot
    registry.onCommit((changes) => {
      if (!registry.load.isLoading) for (const change of changes) this.#onChange(change, before)
      before = registry.snapshot
    })
    queries?.handle(TOPIC, (text) => {
      this.#add(decodeDeletion(text))
      return undefined
    })
  }

  /** Restores a page of entries from local storage. Other keys are ignored. */
  restore(page: ReadonlyMap<string, string>): void {
    for (const [key, text] of page) if (isDeletionKey(key)) this.#add(decodeDeletion(text))
  }

  /** Only the member that has written a deletion knows its author, so it tells the others. */
  recordDeletion(name: ServiceRef, by: string | undefined): void {
    const { clock, queries } = this.#deps
    if (isDubboConsumers(name)) return
    const deletion = { name, at: clock.wall(), by }
    this.#add(deletion)
    if (by === undefined) return
    for (const member of queries?.others ?? [])
      queries?.notify(member, TOPIC, encodeDeletion(deletion))
  }

  /** The names of dynamic updates come and go with their hosts, which needs no person. */
  onRecordChange({ name, type, to }: DescribedChange, by: string | undefined): void {
    if (type === 'zone') return
    if (to !== '') this.#forget(deletionKey(name))
    else if (!isZoneKeyAccount(by ?? '')) this.#add({ name, at: this.#deps.clock.wall(), by })
  }

  /** Records that a Nacos client has asked for the instances of a service that does not exist. */
  recordLookup(ref: ServiceRef, address: string): void {
    if (this.#entries.size > 0) this.#recordDemand(deletionKey(ref), address)
  }

  listFaults(): readonly ServerFault[] {
    const { clock, localNames } = this.#deps
    const view = localNames.view()
    return this.#lookups
      .list(clock.now())
      .toSorted()
      .values()
      .flatMap((key) => {
        const entry = this.#entries.get(key)
        if (entry === undefined) return []
        const { name } = entry.deletion
        const dnsName = typeof name === 'string' ? name : localNames.nameOf(name)
        if (mayResolve(view, dnsName)) return []
        return [serverFault('deleted_in_use', '', this.#describe(dnsName, entry))]
      })
      .take(FAULTS_MAX)
      .toArray()
  }

  [Symbol.dispose](): void {
    this.#ticker?.[Symbol.dispose]()
    this.#ticker = undefined
  }

  #describe(dnsName: string, { deletion, clients }: Entry): string {
    const { clock, nameUses } = this.#deps
    const addresses = [...clients]
      .filter(([, at]) => nameUses.mayReportAddresses && clock.now() - at < QUIET_MS)
      .map(([address]) => formatCaller(nameUses.describeCaller(address, 0)))
    const author = deletion.by === undefined ? '' : `, deleted by ${deletion.by}`
    const callers =
      addresses.length === 0 ? '' : `, asked for by ${listNames(addresses.toSorted())}`
    return dnsName.slice(0, -1) + author + callers
  }

  #onChange(change: AppliedChange, before: Snapshot): void {
    const { ref, kind } = change
    if (kind === 'instance_removed') return
    if (kind === 'instance_put' && change.before === undefined) this.#forgetService(ref)
    if (kind === 'instance_put' || (kind === 'service_removed' && change.isIdle === true)) return
    const by = authorOf(this.#deps.durable.contextFor(entryKeyOf(change)))
    const former = findService(before, ref)
    const kept = kind === 'service_put' ? routingOf(change.settings).names : undefined
    for (const label of former === undefined ? [] : routingOf(former.settings).names.keys()) {
      if (kept?.has(label) !== true) this.recordDeletion(extraNameRef(ref, label), by)
    }
    if (kind === 'service_removed') this.recordDeletion(ref, by)
  }

  #forgetService(ref: ServiceRef): void {
    if (this.#entries.size > 0) this.#forget(deletionKey(ref))
  }

  #add(added: Deletion | undefined): void {
    if (added === undefined) return
    const { clock, copy } = this.#deps
    const key = deletionKey(added.name)
    // The author's message can arrive before the deletion itself.
    const deletion = { ...added, by: added.by ?? this.#entries.get(key)?.deletion.by }
    this.#entries.delete(key)
    this.#entries.set(key, { deletion, clients: new Map(), findClient: undefined })
    copy.put(key, () => encodeDeletion(deletion))
    const [oldest = key] = this.#entries.keys()
    if (this.#entries.size > NAMES_MAX) this.#forget(oldest)
    this.#ticker ??= clock.every(TICK_MS, () => this.#tick())
  }

  #forget(key: string): void {
    if (!this.#entries.delete(key)) return
    this.#lookups.delete(key)
    this.#deps.copy.put(key, undefined)
  }

  #tick(): void {
    const { clock, subscriptions, zones } = this.#deps
    // Demand reorders the entries, so this iterates over a copy.
    for (const [key, entry] of this.#entries.entries().toArray()) {
      const { name, at } = entry.deletion
      const address = entry.findClient?.()
      if (address !== undefined || entry.findClient === undefined)
        entry.findClient = zones.watchQueries?.(name, [])
      const isSubscribed = typeof name !== 'string' && subscriptions.hasClients(name)
      if (clock.wall() - at >= RETENTION_MS) this.#forget(key)
      else if (address !== undefined || isSubscribed) this.#recordDemand(key, address ?? '')
    }
    if (this.#entries.size === 0) this[Symbol.dispose]()
  }

  #recordDemand(key: string, address: string): void {
    const entry = this.#entries.get(key)
    if (entry === undefined) return
    const now = this.#deps.clock.now()
    this.#lookups.record(key, key, now)
    this.#entries.delete(key)
    this.#entries.set(key, entry)
    if (address === '') return
    entry.clients.delete(address)
    entry.clients.set(address, now)
    evictOldest(entry.clients, CLIENTS_MAX)
  }
}

/**
 * A deleted name may have other records, or have become an extra name. Outside all zones, an
 * upstream server may answer for it, but only if Cairn forwards the name. A service that was
 * created again helps its clients only once it has an instance.
 */
function mayResolve(view: NameView, name: string): boolean {
  const found = view.lookup(name)
  if (found.kind === 'service')
    return found.extraName !== undefined || found.service.instances.size > 0
  return found.kind === 'outside' ? view.ruleOf(name) !== undefined : found.kind !== 'missing'
}
