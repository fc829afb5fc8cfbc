import { isPublishableHost } from '../../core/dns/compile/address.ts'
import { extraNameRef } from '../../core/dns/compile/name-claims.ts'
import type { RegistryService } from '../../core/registry/state.ts'
import { findNamesAtRisk, type IntendedChange } from '../../core/routing/impact.ts'
import type { EngineClock } from '../ports.ts'
import type { ServiceViews } from './service-views.ts'

/** Returns the DNS names, without the zone, that a change would leave with no healthy instance. */
export function listNamesAtRisk(
  {
    serviceViews,
    clock,
  }: { readonly serviceViews: ServiceViews; readonly clock: Pick<EngineClock, 'wall'> },
  service: RegistryService,
  change: IntendedChange,
): readonly string[] {
  const context = { now: clock.wall(), isPublishable: isPublishableHost }
  return findNamesAtRisk(service, change, context).map((label) => {
    return label === undefined
      ? serviceViews.describe(service).dns
      : serviceViews.nameOf(extraNameRef(service.ref, label))
  })
}
