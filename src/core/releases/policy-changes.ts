/** Tells which parts of a service's policy a change touches. */
import { isRoutingKey } from '../registry/routing.ts'
import type { ServiceSettings } from '../registry/state.ts'
import { checkPolicyKey, policySecret, policyValue } from './policy.ts'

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
  return JSON.stringify([policyValue(settings, key), policySecret(settings, key)])
}
