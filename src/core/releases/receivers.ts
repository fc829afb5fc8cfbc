/**
 * Decides which instances to check before a change takes traffic away from others. An instance's
 * stored health can be as old as its check's interval, so the only survivor of a drain may be dead.
 *
 * A *receiver* is a healthy instance that gets more of a name's traffic. Each part of a split that
 * has receivers needs one that passes its saved check. A receiver that fails counts as unhealthy.
 * The traffic then goes to the others, or to a standby, which thus become the next receivers.
 */
import { healthCheckOf, type HealthCheck } from '../health/check.ts'
import type { InstanceKey } from '../registry/ids.ts'
import type { Instance } from '../registry/instance.ts'
import { Instances } from '../registry/instances.ts'
import type { RegistryService } from '../registry/state.ts'
import { withFinishedDrains } from '../routing/impact.ts'
import { listReceivers, type NameLabel } from './traffic-shift.ts'

/** For each instance that has been checked, whether it can take traffic. */
export type ReceiverResults = ReadonlyMap<InstanceKey, boolean>

export interface Handover {
  readonly before: RegistryService
  readonly after: RegistryService
  /** The names to protect. */
  readonly labels: readonly NameLabel[]
}

/** Returns the checks to run next. It is empty once every name has a receiver, or has none left. */
export function listDueChecks(
  handover: Handover,
  results: ReceiverResults,
): ReadonlyMap<InstanceKey, HealthCheck> {
  const before = withFinishedDrains(handover.before)
  const after = withFinishedDrains(withFailedReceivers(handover.after, results))
  // After one failure, all others are checked together, so that hanging ones share one timeout.
  const checksAll = results.values().some((works) => !works)
  const due = new Map<InstanceKey, HealthCheck>()
  for (const receivers of handover.labels.flatMap((it) => listReceivers(before, after, it))) {
    if (receivers.some(({ key }) => results.get(key) === true || (!checksAll && due.has(key))))
      continue
    for (const { key } of receivers) {
      const stored = before.instances.get(key)
      const check = stored && healthCheckOf(stored, before.settings)
      if (check === undefined) continue
      due.set(key, check)
      if (!checksAll) break
    }
  }
  return due
}

/** Returns a service in which the receivers that have failed are unhealthy. */
export function withFailedReceivers(
  service: RegistryService,
  results: ReceiverResults,
): RegistryService {
  const hasFailed = ({ key }: Instance): boolean => results.get(key) === false
  const { list } = service.instances
  if (!list.some(hasFailed)) return service
  const instances = Array.from(list, (one): Instance => {
    return hasFailed(one) ? { ...one, healthy: false, down: 'checks' } : one
  })
  return { ...service, instances: Instances.of(instances) }
}
