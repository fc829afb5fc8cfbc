/** What a release knows about one of its services at one moment. */
import { changesChecks } from '../../core/releases/policy-changes.ts'
import { planRollout, type Rollout, type RolloutInput } from '../../core/releases/rollout.ts'
import { withHealthy, type NameLabel } from '../../core/releases/traffic-shift.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import { emptyService, type RegistryService } from '../../core/registry/state.ts'
import type { ServiceChange } from '../../core/risks/service-view.ts'

/** A service as a change would leave it. In `after`, each instance has its present health. */
export interface Forecast extends ServiceChange {
  /** Undefined if the service does not exist yet. */
  readonly before: RegistryService | undefined
  /** False if only a changed check is tried, and not the instances that gain traffic. */
  readonly triesGainers: boolean
  /** The names that the service takes over from other services. */
  readonly takenNames: readonly NameLabel[]
  /** The instances that a definition lists. */
  readonly listedKeys?: ReadonlySet<InstanceKey>
  /** The secrets of checks that the request itself contains, as opposed to stored ones. */
  readonly givenPasswords: readonly string[]
}

export interface ServicePlan {
  readonly forecast: Forecast
  readonly rollout: Rollout
}

type Options = Pick<RolloutInput, 'isAccepted' | 'isStrict' | 'startingKeys'>

const NOTHING_TO_TRY: Rollout = {
  candidates: [],
  groups: [],
  startingKeys: new Set(),
  waivedLabels: [],
}

export function planService(forecast: Forecast, options: Options): ServicePlan {
  const { ref, before = emptyService(ref), after, triesGainers, takenNames } = forecast
  if (after === undefined || !(triesGainers || changesChecks(before.settings, after.settings)))
    return { forecast, rollout: NOTHING_TO_TRY }
  const { listedKeys = new Set() } = forecast
  const rollout = planRollout({ before, after, triesGainers, takenNames, listedKeys, ...options })
  return { forecast, rollout }
}

/** Returns the service as the switch would leave it now. */
export function afterSwitch(
  { forecast: { ref, after, failedReceivers } }: ServicePlan,
  provenKeys: ReadonlySet<InstanceKey>,
): ServiceChange {
  return { ref, after: after && withHealthy(after, provenKeys), failedReceivers }
}

/**
 * Returns the service as the switch would leave it if the wait went as well as it can. A risk that
 * remains even then refuses the release at once.
 *
 * Nobody knows the instances that a selector without any is waiting for. If the release
 * `awaitsSelectors`, the best case for such a service is that nothing gets worse.
 */
export function afterBestWait(
  { forecast, rollout }: ServicePlan,
  awaitsSelectors: boolean,
): ServiceChange {
  const { ref, before, after, triesGainers, failedReceivers } = forecast
  if (after === undefined || !triesGainers) return { ref, after, failedReceivers }
  if (awaitsSelectors && rollout.groups.some(({ gainers }) => gainers.length === 0))
    return { ref, after: before }
  const pending = after.instances.list.filter((instance) => instance.pending === true)
  const hoped = [...pending, ...rollout.groups.flatMap(({ gainers }) => gainers)]
  return { ref, after: withHealthy(after, new Set(hoped.map(({ key }) => key))) }
}
