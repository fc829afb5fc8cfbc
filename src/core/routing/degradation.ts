import { formatAddress } from '../../kernel/address.ts'
import { Instances } from '../registry/instances.ts'
import { rolesOf } from '../registry/roles.ts'
import type { RegistryService, ServiceRoles } from '../registry/state.ts'
import type { AnswerPolicy } from './answer-policy.ts'
import { deriveStatuses, worstStatusOf, type ServiceStatuses } from './name-status.ts'
import { isPlainDegradation } from './reason-alerts.ts'
import { asWorking } from './impact.ts'
import type { StatusReason } from './status-reasons.ts'
import { hasDrain, isWithdrawn } from './instance-status.ts'

/** Why a service is degraded. It needs a person if it stays the same. */
export interface Degradation {
  readonly reason: StatusReason
  /**
   * The instance that has been unhealthy for longest, or ''. A rolling release can keep a service
   * degraded for hours, but no instance stays unhealthy.
   */
  readonly address: string
}

/**
 * Returns undefined if a service is not degraded, or only because of a drain. Too few instances
 * need a person whatever the cause is, because the service's owner has said so.
 */
export function findDegradation(
  service: RegistryService,
  statuses: ServiceStatuses,
  policy: AnswerPolicy,
): Degradation | undefined {
  const reasons = listReasons(statuses)
  if (reasons.length === 0) return undefined
  if (reasons.includes('below_min_healthy')) return { reason: 'below_min_healthy', address: '' }
  const { list } = service.instances
  const [first, ...rest] = list.filter((instance) => !instance.healthy && !isWithdrawn(instance))
  if (first !== undefined) {
    const { ip, port } = rest.reduce((a, b) => (b.since < a.since ? b : a), first)
    return { reason: 'some_unhealthy', address: formatAddress(ip, port) }
  }
  const remaining = list.some(hasDrain) ? listReasonsWithoutDrains(service, policy) : reasons
  const reason = reasons.find((each) => remaining.includes(each))
  return reason && { reason, address: '' }
}

function listReasons(statuses: ServiceStatuses): readonly StatusReason[] {
  if (worstStatusOf(statuses).status !== 'degraded') return []
  return statuses.flatMap(({ reasons }) => reasons).filter(isPlainDegradation)
}

/** Lists the reasons that would remain if every drained instance were back in service. */
function listReasonsWithoutDrains(
  service: RegistryService,
  policy: AnswerPolicy,
): readonly StatusReason[] {
  const instances = Instances.of(
    service.instances.list.map((one) => (hasDrain(one) ? asWorking(one) : one)),
  )
  const roles = findRolesWithoutDrains(service)
  const context = { now: 0, isPublishable: () => true, policy }
  return listReasons(deriveStatuses({ ...service, instances, roles }, context))
}

/** A drained database server has no role while it is stopped, and will return as a replica. */
function findRolesWithoutDrains(service: RegistryService): ServiceRoles | undefined {
  const known = rolesOf(service)
  if (known === undefined) return undefined
  const roles = new Map(known)
  for (const { key } of service.instances.list.filter(hasDrain)) {
    if (!roles.has(key)) roles.set(key, 'replica')
  }
  return roles
}
