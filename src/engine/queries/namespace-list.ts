import type { VisibleNamespace } from '../../api/administration.ts'
import { splitGroupedName, type NamespaceId } from '../../core/registry/ids.ts'
import type { ConfigRef } from '../../core/config/state.ts'
import type { Grant } from '../auth/authorizer.ts'
import { mayReadConfig } from '../auth/config-access.ts'
import type { ReadOwnAccount } from '../auth/actions.ts'
import type { Registry } from '../registry/registry.ts'
import type { Namespaces } from '../namespaces/namespaces.ts'
import type { ConfigStore } from '../config/store.ts'
import type { EngineClock } from '../ports.ts'
import { ScanQueue } from '../time/scan-queue.ts'
import type { NameStatuses } from '../name-status/name-statuses.ts'
import { createVisibilityFilter } from './visibility.ts'

interface Deps {
  readonly registry: Registry
  readonly nameStatuses: Pick<NameStatuses, 'vanished'>
  readonly namespaces: Namespaces
  readonly configs: ConfigStore
  readonly clock: Pick<EngineClock, 'after'>
}

/**
 * Lists the namespaces visible to a caller, including those that were never created explicitly but
 * contain services or configs.
 */
export class NamespaceQueries {
  readonly #deps: Deps
  readonly #scans: ScanQueue

  constructor(deps: Deps) {
    this.#deps = deps
    this.#scans = new ScanQueue(deps.clock)
  }

  async list(grant: Grant<ReadOwnAccount>): Promise<readonly VisibleNamespace[]> {
    const { registry, namespaces, configs } = this.#deps
    const names = new Map(namespaces.list(grant).map(({ id, name }) => [id, name]))
    for (const id of [...registry.snapshot.namespaces.keys(), ...configs.usedNamespaces(grant)]) {
      if (!names.has(id) && grant.mayEnter(id)) names.set(id, id)
    }
    const visible: VisibleNamespace[] = []
    for (const [id, name] of names) visible.push(await this.#describe(grant, id, name))
    return visible
  }

  /**
   * Returns true if the caller may read all services of each namespace that has any. This is one
   * fact about the whole site. An answer for each host would let a caller probe for the addresses
   * of services that it may not read.
   */
  seesAllServices(grant: Grant<ReadOwnAccount>): boolean {
    if (grant.isAdmin) return true
    for (const [id, { names }] of this.#deps.registry.snapshot.namespaces) {
      if (names.size > 0 && createVisibilityFilter(grant, id) !== undefined) return false
    }
    return true
  }

  async #describe(
    grant: Grant<ReadOwnAccount>,
    id: NamespaceId,
    name: string,
  ): Promise<VisibleNamespace> {
    const may = (verb: 'read' | 'write', subject: 'naming' | 'config'): boolean =>
      grant.maySome({ verb, subject, namespace: id })
    const mayReadConfigs = may('read', 'config')
    return {
      id,
      name,
      services: may('read', 'naming') ? await this.#countServices(grant, id) : 0,
      configs: mayReadConfigs ? await this.#countConfigs(grant, id) : 0,
      mayWriteServices: may('write', 'naming'),
      mayReadConfigs,
      mayWriteConfigs: may('write', 'config'),
      isStrict: this.#deps.namespaces.rulesOf(id).isStrict,
      dnsAlias: this.#deps.namespaces.find(grant, id)?.dnsAlias,
      dnsLabel: this.#deps.namespaces.aliases.aliasOf(id),
    }
  }

  async #countConfigs(grant: Grant<ReadOwnAccount>, id: NamespaceId): Promise<number> {
    const { configs } = this.#deps
    const mayReadAll = grant.may({ verb: 'read', subject: 'config', namespace: id })
    if (mayReadAll) return configs.capacity(grant, id).configs
    const isVisible = (ref: ConfigRef): boolean => ref.namespace === id && mayReadConfig(grant, ref)
    return (await this.#scans.filter(grant.client, configs.refs(), isVisible)).length
  }

  /** Like the service list, counts a service that has left the registry while it is down. */
  async #countServices(grant: Grant<ReadOwnAccount>, id: NamespaceId): Promise<number> {
    const names = this.#deps.registry.snapshot.namespaces.get(id)?.names
    const isVisible = createVisibilityFilter(grant, id)
    let vanished = 0
    for (const ref of this.#deps.nameStatuses.vanished().values()) {
      if (ref.namespace === id && isVisible?.(ref) !== false) vanished++
    }
    if (names === undefined || isVisible === undefined) return (names?.size ?? 0) + vanished
    const all = names.slice(0, names.size)
    const visible = await this.#scans.filter(grant.client, all, (name) =>
      isVisible(splitGroupedName(name)),
    )
    return visible.length + vanished
  }
}
