import { configKey, serviceKey } from '../../core/nacos/grpc/fuzzy.ts'
import { findService, servicesOf, type RegistryService } from '../../core/registry/state.ts'
import type { ReadConfigs, ReadServices } from '../auth/actions.ts'
import type { Registry } from '../registry/registry.ts'
import type { ConfigStore } from '../config/store.ts'
import type { Deliveries } from '../push-delivery.ts'
import { FuzzyWatches, type WatchableName } from './fuzzy-watches.ts'
import type { BackgroundIterator } from './background-iterator.ts'

/**
 * Creates the fuzzy watches (subscriptions to a name pattern) for services. A service is reported
 * to watchers only while it has instances.
 */
export function watchServiceNames(
  registry: Registry,
  deliveries: Deliveries,
  background: BackgroundIterator,
): FuzzyWatches<ReadServices> {
  const watches = new FuzzyWatches<ReadServices>(deliveries, background, {
    *list({ action }) {
      for (const service of servicesOf(registry.snapshot.namespaces.get(action.namespace))) {
        if (service.instances.size > 0) yield nameOf(service)
      }
    },
    count: ({ action }) => registry.snapshot.namespaces.get(action.namespace)?.names.size ?? 0,
  })
  registry.onCommit((changes) => {
    if (watches.isEmpty) return
    for (const change of changes) {
      if (change.kind === 'service_put' || change.kind === 'service_removed') continue
      if (change.kind === 'instance_put' && change.before !== undefined) continue
      const service = findService(registry.snapshot, change.ref)
      if (service !== undefined) watches.update(nameOf(service), service.instances.size > 0)
    }
  })
  return watches
}

export function watchConfigNames(
  configs: ConfigStore,
  deliveries: Deliveries,
  background: BackgroundIterator,
): FuzzyWatches<ReadConfigs> {
  const watches = new FuzzyWatches<ReadConfigs>(deliveries, background, {
    *list(grant) {
      for (const { ref } of configs.list(grant))
        yield { ...ref, name: ref.dataId, key: configKey(ref) }
    },
    count: (grant) => configs.capacity(grant, grant.action.namespace).configs,
  })
  configs.onChange((ref, config) => {
    if (watches.isEmpty) return
    watches.update({ ...ref, name: ref.dataId, key: configKey(ref) }, config !== undefined)
  })
  return watches
}

function nameOf({ ref }: RegistryService): WatchableName {
  return { ...ref, key: serviceKey(ref) }
}
