import type { InvalidMetadataJson, RouteJson } from '../../api/services.ts'
import { findMetadataErrors } from '../../core/routing/metadata-errors.ts'
import { findSelectorWarnings } from '../../core/routing/selector-warnings.ts'
import { NAME_PREFIX, routingOf } from '../../core/registry/routing.ts'
import type { RegistryService } from '../../core/registry/state.ts'
import type { ZonePublisher } from '../ports.ts'
import type { ServiceSubscriptions } from '../push/subscriptions.ts'
import { formatAddress } from '../../kernel/address.ts'
import {
  findExcludedClusters,
  mayBeCutOff,
  nameClusters,
} from '../../core/routing/excluded-clusters.ts'
import { POLICY_KEYS } from '../../core/registry/policy-keys.ts'

/** Maximum number of invalid metadata entries reported for one service. */
const INVALID_MAX = 20

/** The route of one DNS name, and the mistakes in its service's `dns.*` metadata. */
export interface RoutingView {
  /** Undefined for a service's own name if that has neither a route nor a split. */
  readonly route: RouteJson | undefined
  readonly invalidMetadata: readonly InvalidMetadataJson[]
}

export interface RoutingDeps {
  readonly zones: Pick<ZonePublisher, 'hasNames'>
  readonly subscriptions: Pick<ServiceSubscriptions, 'subscribersOf'>
}

/** Lists the `dns.*` metadata of a service and its instances that does not work as written. */
export function listInvalidMetadata(
  service: RegistryService,
  { zones, subscriptions }: RoutingDeps,
): readonly InvalidMetadataJson[] {
  const { ref, settings, instances } = service
  const errors: InvalidMetadataJson[] = [
    ...findMetadataErrors(settings.metadata, 'service'),
    ...findSelectorWarnings(settings, instances.list).map(
      ({ key, message }): InvalidMetadataJson => {
        return { key, message, isWarning: true }
      },
    ),
    ...warnOfExcludedClusters(service, subscriptions),
  ]
  for (const label of routingOf(settings).names.keys()) {
    if (zones.hasNames(ref, label)) continue
    const message = 'the name belongs to another service, or is too long for this zone'
    errors.push({ key: NAME_PREFIX + label, message })
  }
  for (const { ip, port, metadata } of instances.list) {
    if (errors.length >= INVALID_MAX) break
    if (metadata.size === 0) continue
    const instance = formatAddress(ip, port)
    for (const { key, message } of findMetadataErrors(metadata, 'instance')) {
      errors.push({ key, message, instance })
    }
  }
  return errors.slice(0, INVALID_MAX)
}

/** Counts only this member's subscribers, because a read waits for no other member. */
function warnOfExcludedClusters(
  service: RegistryService,
  subscriptions: RoutingDeps['subscriptions'],
): readonly InvalidMetadataJson[] {
  const excluded = findExcludedClusters(service)
  if (excluded.length === 0) return []
  const subscribers = subscriptions.subscribersOf(service.ref)
  if (!subscribers.some(({ client }) => mayBeCutOff(excluded, client.agent))) return []
  const message =
    `the routing leaves the cluster ${nameClusters(excluded).join(', ')} out of the list that ` +
    'Nacos clients subscribe to; if one asks only for that cluster, set nacos_routing = false'
  return [{ key: POLICY_KEYS.nacos_routing.key, message, isWarning: true }]
}
