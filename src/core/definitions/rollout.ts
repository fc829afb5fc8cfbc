/**
 * `cairn apply --safe --wait` applies a definition in two steps. `prepare` adds the new instances
 * with weight 0, so that they are checked but get no traffic. `switch` makes all other changes in
 * one write. Neither step stores any state of its own, so a run can be repeated.
 */
import { computedWeight } from '../registry/ids.ts'
import { isRoutingKey, usesRoles } from '../registry/routing.ts'
import { DEFAULT_SETTINGS, type RegistryService, type ServiceSettings } from '../registry/state.ts'
import { checkPolicyKey, policyPassword, policyValue } from './policy.ts'
import type { DefinitionRequest, Plan } from './plan.ts'

/** Returns the request of the step `prepare`. A new service also gets its checks. */
export function toPreparation(
  service: RegistryService | undefined,
  request: DefinitionRequest,
  { puts }: Plan,
): DefinitionRequest {
  const added = puts.filter(({ before }) => before === undefined)
  const instances = Array.from(added, ({ declared }) => ({
    ...declared,
    weight: computedWeight(0),
  }))
  const checks = request.definition?.policy.filter(({ kind }) => kind === 'check') ?? []
  const definition = { instances, policy: service === undefined ? checks : [] }
  return { ...request, definition, isPrune: false, step: undefined }
}

/** Returns true if the results of checks after `prepare` tell what DNS answers after `switch`. */
export function canPrepare(
  service: RegistryService | undefined,
  plan: Plan,
  fitsOneWrite: boolean,
): boolean {
  const before = service?.settings ?? DEFAULT_SETTINGS
  const after = plan.pruned ?? plan.settings ?? before
  if (usesRoles(before) || usesRoles(after)) return false
  if (service !== undefined && !hasSameChecks(before, after)) return false
  return fitsOneWrite || !changesRouting(service, plan)
}

/** Returns true if a plan changes which metadata the service's names select. */
export function changesRouting(service: RegistryService | undefined, plan: Plan): boolean {
  const before = service?.settings ?? DEFAULT_SETTINGS
  const after = plan.pruned ?? plan.settings ?? before
  const keys = [...before.metadata.keys(), ...after.metadata.keys()].filter(isRoutingKey)
  return keys.some((key) => before.metadata.get(key) !== after.metadata.get(key))
}

function hasSameChecks(a: ServiceSettings, b: ServiceSettings): boolean {
  return [undefined, ...a.clusters.keys(), ...b.clusters.keys()]
    .map(checkPolicyKey)
    .every((key) => {
      const [from, to] = [a, b].map((it) =>
        JSON.stringify([policyValue(it, key), policyPassword(it, key)]),
      )
      return from === to
    })
}
