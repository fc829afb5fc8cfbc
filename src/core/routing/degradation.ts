import { formatAddress } from '../../kernel/address.ts'
import type { Instance } from '../registry/instance.ts'
import { Instances } from '../registry/instances.ts'
import type { RegistryService } from '../registry/state.ts'
import { deriveStatuses, isWithdrawn, worstStatusOf, type ServiceStatuses } from './name-status.ts'
import { isPlainDegradation } from './reason-alerts.ts'
import type { StatusReason } from './status-reasons.ts'

/** Why a service is degraded. It needs a person if it stays the same. */
export interface Degradation {
  readonly reason: StatusReason
  /**
   * The instance that has been unhealthy for longest, or ''. A rolling release can keep a service
   * degraded for hours, but no instance stays unhealthy.
   */
  readonly address: string
}

/** Returns undefined if a service is not degraded, or only because of a drain. */
export function findDegradation(
  service: RegistryService,
  statuses: ServiceStatuses,
): Degradation | undefined {
  const reasons = listReasons(statuses)
  if (reasons.length === 0) return undefined
  const { list } = service.instances
  const [first, ...rest] = list.filter((instance) => !instance.healthy && !isWithdrawn(instance))
  if (first !== undefined) {
    const { ip, port } = rest.reduce((a, b) => (b.since < a.since ? b : a), first)
    return { reason: 'some_unhealthy', address: formatAddress(ip, port) }
  }
  const hasDrain = list.some(({ drain }) => drain !== undefined)
  const [reason] = hasDrain ? listReasonsWithoutDrains(service) : reasons
  return reason && { reason, address: '' }
}

function listReasons(statuses: ServiceStatuses): readonly StatusReason[] {
  if (worstStatusOf(statuses).status !== 'degraded') return []
  return statuses.flatMap(({ reasons }) => reasons).filter(isPlainDegradation)
}

function listReasonsWithoutDrains(service: RegistryService): readonly StatusReason[] {
  const instances = Instances.of(service.instances.list.map(returnToService))
  const context = { now: 0, isPublishable: () => true }
  return listReasons(deriveStatuses({ ...service, instances }, context))
}

function returnToService(instance: Instance): Instance {
  if (instance.drain === undefined) return instance
  return { ...instance, enabled: true, healthy: true, drain: undefined, drains: undefined }
}
