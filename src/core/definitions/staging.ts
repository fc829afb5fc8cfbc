/**
 * The writes of a rollout, whose rule is in `rollout.ts`. A rollout applies a definition in steps:
 *
 * - `prepare` stages the new instances. It adds them with weight 0, so that they are checked but
 *   get no traffic.
 * - `check` saves only the checks. It is needed if the instances pass the new check, but stay
 *   unhealthy because they fail the saved one. See `withInterimChecks`.
 * - `switch` makes all other changes in one write.
 *
 * Each step is planned from the current state, so a run can be repeated after any of them.
 */
import { STREAK_MAX } from '../registry/checkers/check-options.ts'
import type { Checker } from '../registry/checkers/checker.ts'
import { ownCheckerOf } from '../registry/clusters.ts'
import { computedWeight, type ClusterName } from '../registry/ids.ts'
import { STAGED_KEY } from '../registry/owners.ts'
import { isRoutingKey, usesRoles } from '../registry/routing.ts'
import type { RegistryService, ServiceSettings } from '../registry/state.ts'
import type { InstanceDefinition } from './definition.ts'
import { checkPolicyKey, policyPassword, policyValue } from './policy.ts'
import type { DefinitionRequest, Plan } from './plan.ts'

/**
 * Why a change cannot be staged.
 *
 * - `roles`: the service routes by role. A staged database would already claim its role, and could
 *   contest the primary that it is meant to replace.
 * - `size`: the routing changes together with more instances than one write holds, so DNS would
 *   use the new routing before it has the instances.
 * - `name`: the service is new, and takes over another service's extra name as soon as it exists.
 */
export type StagingObstacle = 'roles' | 'size' | 'name'

interface StagingFacts {
  readonly before: ServiceSettings
  readonly after: ServiceSettings
  readonly fitsOneWrite: boolean
  readonly takesName: boolean
}

export function findStagingObstacle(facts: StagingFacts): StagingObstacle | undefined {
  const { before, after, fitsOneWrite, takesName } = facts
  if (usesRoles(before) || usesRoles(after)) return 'roles'
  if (!fitsOneWrite && changesRouting(before, after)) return 'size'
  return takesName ? 'name' : undefined
}

/** Returns the request of the step `prepare`. A new service also gets its checks. */
export function toPreparation(
  service: RegistryService | undefined,
  request: DefinitionRequest,
  { puts }: Plan,
): DefinitionRequest {
  const added = puts.filter(({ before }) => before === undefined)
  const instances = added.map(({ declared }) => toStaged(declared))
  const checks = request.definition?.policy.filter(({ kind }) => kind === 'check') ?? []
  const definition = { instances, policy: service === undefined ? checks : [] }
  return { ...request, definition, isPrune: false, step: undefined }
}

/** The switch replaces the instance's metadata, and thereby removes the mark. */
function toStaged(instance: InstanceDefinition): InstanceDefinition {
  if (instance.weight === 0) return instance
  const metadata = new Map(instance.metadata).set(STAGED_KEY, 'true')
  return { ...instance, weight: computedWeight(0), metadata }
}

/**
 * Returns the settings that the step `check` saves: the `saved` ones, with the checks of `final`.
 *
 * The old instances run the new check too, and may fail it. They must stay healthy until the new
 * ones are, or a fallback would answer in between. So each changed check gets the lowest `rise` and
 * the highest `fall`. The switch then saves it with the thresholds of the files.
 */
export function withInterimChecks(saved: ServiceSettings, final: ServiceSettings): ServiceSettings {
  const toInterim = (checker: Checker, cluster?: ClusterName): Checker => {
    const key = checkPolicyKey(cluster)
    const isSame = describeCheck(saved, key) === describeCheck(final, key)
    return isSame || checker.type === 'NONE' ? checker : { ...checker, rise: 1, fall: STREAK_MAX }
  }
  const clusters = new Map(final.clusters)
  for (const [name, cluster] of final.clusters) {
    if (ownCheckerOf(cluster) === undefined) continue
    clusters.set(name, { ...cluster, checker: toInterim(cluster.checker, name) })
  }
  return { ...saved, check: final.check && toInterim(final.check), clusters }
}

/** Returns true if the service's names select other metadata after a change. */
export function changesRouting(before: ServiceSettings, after: ServiceSettings): boolean {
  const keys = [...before.metadata.keys(), ...after.metadata.keys()].filter(isRoutingKey)
  return keys.some((key) => before.metadata.get(key) !== after.metadata.get(key))
}

/** Returns true if the check of the service or of one of its clusters differs after a change. */
export function changesChecks(before: ServiceSettings, after: ServiceSettings): boolean {
  const clusters = [undefined, ...before.clusters.keys(), ...after.clusters.keys()]
  return clusters
    .map(checkPolicyKey)
    .some((key) => describeCheck(before, key) !== describeCheck(after, key))
}

function describeCheck(settings: ServiceSettings, key: string): string {
  return JSON.stringify([policyValue(settings, key), policyPassword(settings, key)])
}
