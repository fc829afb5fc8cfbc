import type { InstanceStateCode } from '../../api/services.ts'
import type { NamespaceId } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import type { RegistryService, ServiceRef } from '../../core/registry/state.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { ListNamespaces } from '../auth/actions.ts'
import type { NameUseReader } from '../callers/name-use-reader.ts'
import type { NamespaceAliases } from '../namespaces/namespace-aliases.ts'
import type { Namespaces } from '../namespaces/namespaces.ts'
import type { Registry } from '../registry/registry.ts'
import type { EngineClock } from '../ports.ts'
import { ScanQueue } from '../time/scan-queue.ts'
import { instanceStateOf } from '../name-status/instance-state.ts'
import { visitServices, type ServiceNameFilter } from '../registry/visit-services.ts'
import { createVisibilityFilter } from './visibility.ts'
import { describedInstances } from '../../core/routing/listed-instances.ts'

/** Selects scrape targets by the namespace, group and name of their service. */
export interface ScrapeTargetsQuery extends ServiceNameFilter {
  readonly namespace: NamespaceId | undefined
}

/** An instance that Prometheus may scrape. */
export interface ScrapeTarget {
  readonly ref: ServiceRef
  readonly instance: Instance
  readonly state: InstanceStateCode
}

/** Maximum number of targets in one response, about 15 MB of JSON. */
const TARGETS_MAX = 50_000

interface Deps {
  readonly registry: Registry
  readonly clock: Pick<EngineClock, 'after'>
  readonly nameUses: Pick<NameUseReader, 'recordUse'>
  readonly namespaces: Pick<Namespaces, 'has'> & {
    readonly aliases: Pick<NamespaceAliases, 'holderOf'>
  }
}

/** Lists the instances that a caller may see, for Prometheus service discovery. */
export class PrometheusTargets {
  readonly #registry: Registry
  readonly #nameUses: Deps['nameUses']
  readonly #namespaces: Deps['namespaces']
  readonly #scans: ScanQueue

  constructor({ registry, clock, nameUses, namespaces }: Deps) {
    this.#namespaces = namespaces
    this.#nameUses = nameUses
    this.#registry = registry
    this.#scans = new ScanQueue(clock)
  }

  /**
   * Returns the namespace that has `text` as its ID, or else as its DNS alias. Throws `not_found`
   * if there is none, because Prometheus reports an error, but takes an empty list for the truth.
   * A namespace in which the caller has no permission gets the same error, so it stays hidden.
   */
  findNamespace(grant: Grant<ListNamespaces>, text: NamespaceId): NamespaceId {
    const exists = (id: NamespaceId): boolean =>
      this.#namespaces.has(id) || this.#registry.snapshot.namespaces.has(id)
    const id = exists(text) ? text : this.#namespaces.aliases.holderOf(text)
    if (id !== undefined && exists(id) && grant.mayEnter(id)) return id
    throw new CairnError('not_found', `no namespace that you may read has the ID or alias ${text}`)
  }

  /**
   * Returns the targets sorted by service name. Throws `too_large` instead of truncating:
   * Prometheus keeps its previous list on an error, but would drop targets missing from a short
   * list.
   */
  list(grant: Grant<ListNamespaces>, query: ScrapeTargetsQuery): Promise<readonly ScrapeTarget[]> {
    return this.#scans.enqueue(grant.client, async () => {
      const targets: ScrapeTarget[] = []
      for (const namespace of this.#namespacesOf(query)) {
        await this.#visit(grant, namespace, query, targets)
      }
      return targets
    })
  }

  #namespacesOf({ namespace }: ScrapeTargetsQuery): readonly NamespaceId[] {
    if (namespace !== undefined) return [namespace]
    return [...this.#registry.snapshot.namespaces.keys()].toSorted()
  }

  async #visit(
    grant: Grant<ListNamespaces>,
    id: NamespaceId,
    query: ScrapeTargetsQuery,
    targets: ScrapeTarget[],
  ): Promise<void> {
    const namespace = this.#registry.snapshot.namespaces.get(id)
    const visit = (service: RegistryService): void => {
      const { ref, instances } = service
      // A job that discovers every service does not show that anybody needs this one.
      if (query.name !== undefined) this.#nameUses.recordUse(ref, grant.address)
      if (targets.length + instances.size > TARGETS_MAX) throw tooManyError()
      for (const instance of describedInstances(service)) {
        targets.push({ ref, instance, state: instanceStateOf(instance) })
      }
    }
    await visitServices(this.#scans, namespace, createVisibilityFilter(grant, id), visit, query)
  }
}

function tooManyError(): CairnError {
  const message = `more than ${TARGETS_MAX} instances match: filter by namespace, group or service`
  return new CairnError('too_large', message)
}
