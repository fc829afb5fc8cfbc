import { extraNameRef } from '../../core/dns/compile/name-claims.ts'
import { hashLabel, type LabelAliases } from '../../core/dns/labels.ts'
import { parseName } from '../../core/dns/name.ts'
import { RecordDraft } from '../../core/dns/stored/draft.ts'
import { isWildcard, shortNameOf } from '../../core/dns/stored/names.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import type { NamespaceId } from '../../core/registry/ids.ts'
import { findService, serviceId, servicesOf, type ServiceRef } from '../../core/registry/state.ts'
import { NameView } from '../../core/risks/name-view.ts'
import { hostTargetOf, listLabels, ServiceView } from '../../core/risks/service-view.ts'
import { TargetIndex } from '../../core/risks/target-index.ts'
import type { AnswerPolicy } from '../../core/routing/answer-policy.ts'
import type { Namespaces } from '../namespaces/namespaces.ts'
import type { EnginePorts } from '../ports.ts'
import type { RecordStore } from '../records/record-store.ts'
import type { Registry } from '../registry/registry.ts'

interface Deps extends Pick<EnginePorts, 'zoneTable' | 'upstream'> {
  readonly registry: Pick<Registry, 'snapshot' | 'onCommit'>
  readonly namespaces: Pick<Namespaces, 'aliases'>
  readonly store: RecordStore
  readonly answers: AnswerPolicy
}

/** Knows which local names lead to which. The caller is responsible for authorization. */
export class LocalNames {
  /** The services of the instances that have host names. */
  readonly hosts: TargetIndex<{ readonly ref: ServiceRef }>
  /** The entries of `hosts`, by service ID and instance key. */
  readonly #entries = new Map<string, { readonly ref: ServiceRef }>()
  readonly #deps: Deps
  readonly #zone: string

  constructor(deps: Deps) {
    this.#deps = deps
    const { services } = deps.store.others
    this.#zone = services.values().next().value ?? ''
    this.hosts = new TargetIndex(services)
    deps.registry.onCommit((changes) => {
      for (const change of changes) this.#index(change)
    })
  }

  /** Returns a view of the names as they are now, or with other records or namespace aliases. */
  view(draft?: RecordDraft, labelAliases?: LabelAliases): NameView {
    const { store, registry, namespaces, zoneTable, upstream, answers } = this.#deps
    const services = new ServiceView({
      snapshot: registry.snapshot,
      labelAliases: labelAliases ?? namespaces.aliases.labels,
      policy: answers,
      listClaimants: (fullName) => zoneTable?.listClaimants(fullName) ?? [],
    })
    const sources = {
      others: store.others,
      forwardedDomains: upstream?.listDomains() ?? [],
      isGenerated: (name: string) => zoneTable?.isGenerated(parseName(name)) === true,
    }
    return new NameView(sources, draft ?? new RecordDraft(store.tree), services)
  }

  /** Returns the displayed name of a service or of its extra name, with the zone. */
  nameOf(ref: ServiceRef, extraName?: string): string {
    const named = extraName === undefined ? ref : extraNameRef(ref, extraName)
    return `${this.#deps.namespaces.aliases.nameOf(named)}.${this.#zone}`
  }

  /** Returns the services of a namespace that have this name, or else differ from it in case. */
  listNamesakes(namespace: NamespaceId, name: string): readonly ServiceRef[] {
    const services = servicesOf(this.#deps.registry.snapshot.namespaces.get(namespace))
    const refs = Array.from(services, ({ ref }) => ref)
    const alike = refs.filter((ref) => ref.name.toLowerCase() === name.toLowerCase())
    const exact = alike.filter((ref) => ref.name === name)
    return exact.length > 0 ? exact : alike
  }

  hashNameOf(ref: ServiceRef): string {
    return `${hashLabel(ref)}.${this.#zone}`
  }

  /** Returns the services that may have an instance with an address or a host name. */
  listServicesAt(host: string): Iterable<ServiceRef> {
    const target = hostTargetOf(host)
    if (target === undefined) return this.#deps.zoneTable?.listServicesAt(host, Infinity) ?? []
    return new Set(this.hosts.aliasesOf(target).map(({ ref }) => ref))
  }

  /**
   * Yields the stored names that lead to a service, also through other stored aliases. With
   * `extraName`, it yields just those that lead to that name of the service.
   */
  *listAliases(ref: ServiceRef, extraName?: string): Generator<string, void> {
    const { store, registry } = this.#deps
    const service = findService(registry.snapshot, ref)
    const view = this.view()
    view.services.put({ ref, after: service })
    const own = [this.hashNameOf(ref), ...listLabels(service).map((it) => this.nameOf(ref, it))]
    const found = new Set(own.values().flatMap((name) => store.aliases.aliasesOf(name)))
    // The loop also visits the names that it adds.
    for (const name of found) {
      const first = view.trace(name).find((at) => at.kind === 'service')
      if (first === undefined || first.service !== service) continue
      if (extraName !== undefined && first.extraName !== extraName) continue
      yield name
      const further = isWildcard(name)
        ? store.aliases.aliasesBelow(name.slice(2))
        : [name, shortNameOf(name)].values().flatMap((it) => store.aliases.aliasesOf(it))
      for (const alias of further) found.add(alias)
    }
  }

  #index(change: AppliedChange): void {
    const isAdded = change.kind === 'instance_put' && change.before === undefined
    if (!isAdded && change.kind !== 'instance_removed') return
    const { ip, key } = change.kind === 'instance_put' ? change.after : change.before
    const target = hostTargetOf(ip)
    if (target === undefined) return
    const id = `${serviceId(change.ref)} ${key}`
    const entry = this.#entries.getOrInsert(id, { ref: change.ref })
    if (isAdded) return this.hosts.add(target, entry)
    this.hosts.delete(target, entry)
    this.#entries.delete(id)
  }
}
