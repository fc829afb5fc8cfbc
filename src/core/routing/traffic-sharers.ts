import type { InstanceKey } from '../registry/ids.ts'
import type { Instance } from '../registry/instance.ts'
import type { RegistryService } from '../registry/state.ts'
import { serviceRoutingOf } from './imported-routes.ts'
import { instanceStatusOf, isCandidate } from './instance-status.ts'
import { trafficOf } from './traffic.ts'

/**
 * Returns the instances that serve the same callers as one of them, whatever their health. Those
 * that are disabled or drained do not, nor does a standby or the idle colour of a release. The
 * instances that the service's own name excludes count as one group.
 */
export function listTrafficSharers(
  service: RegistryService,
  key: InstanceKey,
): readonly Instance[] {
  const own = service.instances.get(key)
  if (own === undefined) return []
  const { excluded } = trafficOf(service, serviceRoutingOf(service).route, false).plan
  return service.instances.list.filter(
    (other) =>
      other !== own &&
      isCandidate(instanceStatusOf(other)) &&
      excluded.has(other) === excluded.has(own),
  )
}
