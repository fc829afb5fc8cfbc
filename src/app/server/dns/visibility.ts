/**
 * Keeps two things in step: which view holds each namespace in the zone table, and which clients
 * the DNS threads admit to each view.
 *
 * The table is shared memory, but the threads learn of networks by message, so the two never change
 * at the same moment. A view's number therefore keeps its networks for as long as it is in use, and
 * a reload takes three steps. The threads learn the new views beside the old ones. The services
 * then move. Finally, the threads forget the old views. No client sees a namespace that neither the
 * old nor the new settings show to it, and none misses a namespace that both do.
 */
import { isDeepStrictEqual } from 'node:util'
import type { TablePublisher } from '../../../adapters/dns/table-publisher.ts'
import type { DnsWorkerPool } from '../../../adapters/dns/worker-pool.ts'
import type { ZoneTable } from '../../../core/dns/compile/zone-table.ts'
import { RefusedNetworks, type RefusedClient } from '../../../core/dns/locality/refused-networks.ts'
import type { Visibility } from '../../../core/dns/locality/views.ts'
import { AddressSet } from '../../../core/dns/message/address-set.ts'
import { NamespaceIndex } from '../../../core/registry/namespace-keys.ts'
import type { EngineClock, Telemetry } from '../../../engine/ports.ts'
import { ignore } from '../../../kernel/errors.ts'
import { dnsViewsOf, VIEWS_MAX, type NamespaceView } from '../../settings/dns-views.ts'
import type { Settings } from '../../settings/settings.ts'

interface DnsVisibilityDeps {
  readonly table: Pick<ZoneTable, 'setViews'>
  readonly publisher: Pick<TablePublisher, 'republish' | 'whenPublished'>
  readonly workers: Pick<DnsWorkerPool, 'setVisibility' | 'whenSettingsApplied'>
  readonly clock: Pick<EngineClock, 'now'>
  readonly telemetry: Pick<Telemetry, 'event'>
}

const UNUSED: NamespaceView = { id: '', networks: [], namespaces: [] }

export class DnsVisibility {
  /** What the DNS threads know, for the explainer. It is changed in place. */
  readonly current: Visibility = { views: [], nearby: [] }
  /** The views with the lower-case IDs of their namespaces. View n is at index n − 1. */
  views: readonly NamespaceView[] = []
  /** Called after `views` has changed. */
  onChange: () => void = ignore
  /** Resolves when the last reload has taken effect. */
  settled: Promise<void> = Promise.resolve()
  readonly #deps: DnsVisibilityDeps
  readonly #refused = new RefusedNetworks()
  /** Like `views`, but with the namespaces as the setting names them. */
  #configured: readonly NamespaceView[]
  /** The keys of the setting, in its order. */
  #keys: readonly string[]
  #index = new NamespaceIndex([], new Map())

  constructor(settings: Settings, deps: DnsVisibilityDeps) {
    this.#deps = deps
    this.#configured = dnsViewsOf(settings)
    this.#keys = [...settings.dns.namespaceNetworks.keys()]
    this.#announce(this.#configured)
    this.#placeNamespaces()
  }

  /** Sets the networks of the nearby clients, in CIDR notation. */
  setNearby(networks: readonly string[]): void {
    this.current.nearby = networks
    this.#deps.workers.setVisibility({ ...this.current })
  }

  /** Takes the present names and aliases of the namespaces. */
  setNamespaces(index: NamespaceIndex): void {
    this.#index = index
    this.#placeNamespaces()
  }

  reload(settings: Settings): void {
    this.settled = this.settled.then(() => this.#changeViews(settings))
  }

  /** Returns the number of the view that holds a namespace, or undefined if there is none. */
  viewOf(namespace: string): number | undefined {
    const id = namespace.toLowerCase()
    return this.views.findIndex(({ namespaces }) => namespaces.includes(id)) + 1 || undefined
  }

  recordRefusal(client: RefusedClient): void {
    this.#refused.record(client, this.#deps.clock.now())
  }

  /** Returns the networks that have lately been refused an existing service. */
  listRefused(): readonly string[] {
    return this.#refused.list(new AddressSet(this.current.nearby ?? []), this.#deps.clock.now())
  }

  async #changeViews(settings: Settings): Promise<void> {
    const { workers, publisher, telemetry } = this.#deps
    const before = this.#configured
    const after = renumber(before, dnsViewsOf(settings))
    const keys = [...settings.dns.namespaceNetworks.keys()]
    if (isDeepStrictEqual([after, keys], [before, this.#keys])) return
    if (after.length > VIEWS_MAX) {
      const message = `the old and new views together exceed ${VIEWS_MAX}: restart to apply them`
      telemetry.event('warn', 'setting_suspicious', { where: 'dns.namespace_networks', message })
      return
    }
    const both = Array.from({ length: Math.max(before.length, after.length) }, (_, i) =>
      (after[i] ?? UNUSED) === UNUSED ? (before[i] ?? UNUSED) : (after[i] ?? UNUSED),
    )
    this.#announce(both)
    // A thread that does not reply must not keep a namespace visible through the others.
    await workers.whenSettingsApplied().catch(ignore)
    this.#configured = after
    this.#keys = keys
    this.#placeNamespaces()
    await publisher.whenPublished('all')
    this.#announce(after)
    // A new view may admit the refused clients. Any that it does not are reported again.
    this.#refused.clear()
  }

  #announce(views: readonly NamespaceView[]): void {
    this.current.views = views.map(({ networks }) => ({ networks }))
    this.#deps.workers.setVisibility({ ...this.current })
  }

  /** Resolves the keys of the setting, and moves the services whose view has changed. */
  #placeNamespaces(): void {
    const assigned = Map.groupBy(this.#index.assign(this.#keys, 'any_case'), ([, key]) => key)
    const idsOf = (key: string): readonly string[] => assigned.get(key)?.map(([id]) => id) ?? []
    const before = this.views
    const after = this.#configured.map(({ id, networks, namespaces: keys }) => {
      return { id, networks, namespaces: keys.flatMap(idsOf) }
    })
    if (isDeepStrictEqual(before, after)) return
    this.views = after
    this.#deps.table.setViews(after)
    const [numbersBefore, numbersAfter] = [numbersOf(before), numbersOf(after)]
    this.#deps.publisher.republish((namespace) => {
      const id = namespace.toLowerCase()
      return numbersBefore.get(id) !== numbersAfter.get(id)
    })
    this.onChange()
  }
}

function numbersOf(views: readonly NamespaceView[]): ReadonlyMap<string, number> {
  return new Map(views.flatMap(({ namespaces }, i) => namespaces.map((id) => [id, i + 1] as const)))
}

/**
 * Returns the wanted views by number. One with the networks of a present view keeps its number, and
 * any other gets a number that is not in use. The numbers of the dropped views become unused.
 */
function renumber(
  present: readonly NamespaceView[],
  wanted: readonly NamespaceView[],
): readonly NamespaceView[] {
  const added = wanted.filter(({ id }) => !present.some((view) => view.id === id))
  const numbered = present.map((view) => {
    const successor = view === UNUSED ? added.shift() : wanted.find(({ id }) => id === view.id)
    return successor ?? UNUSED
  })
  const all = [...numbered, ...added]
  return all.slice(0, all.findLastIndex((view) => view !== UNUSED) + 1)
}
