import type { InstanceJson, ServiceResponse } from '../../../api/services.ts'
import { instanceRowKey } from './instance-params.ts'

/**
 * The number of significant digits in a weight that is computed from a percentage of DNS answers.
 * Four digits match the percentage to within 0.1%.
 */
const DIGITS = 4

/** Edited but unsaved weights, by instance key. */
export type WeightDraft = ReadonlyMap<string, number>

/**
 * Returns the entries of `current` that differ from `saved`: the weights that the user edited while
 * the save request was in flight.
 */
export function editsSince(saved: WeightDraft, current: WeightDraft): WeightDraft {
  return new Map([...current].filter(([key, weight]) => saved.get(key) !== weight))
}

type WeightedService = Pick<ServiceResponse, 'instances' | 'isFailOpen'>

/** Returns a function that computes an instance's share of DNS answers with the edited weights. */
export function previewShares(
  service: WeightedService,
  draft: WeightDraft,
): (instance: InstanceJson) => number {
  if (draft.size === 0) return ({ share }) => share
  const sum = totalWeight(service, draft)
  return (instance) => (sum === 0 ? 0 : effectiveWeight(service, draft, instance) / sum)
}

/**
 * Returns the weight that `instance` needs to receive the fraction `share` of DNS answers. Returns
 * NaN if no other instance of the service is in DNS answers, because the weight then has no effect.
 */
export function weightForShare(
  service: WeightedService,
  draft: WeightDraft,
  instance: InstanceJson,
  share: number,
): number {
  const others = totalWeight(service, draft) - effectiveWeight(service, draft, instance)
  if (others === 0) return Number.NaN
  return Number(((others * share) / (1 - share)).toPrecision(DIGITS))
}

function totalWeight(service: WeightedService, draft: WeightDraft): number {
  return service.instances.reduce(
    (sum, instance) => sum + effectiveWeight(service, draft, instance),
    0,
  )
}

/** Returns an instance's weight including edits, or 0 if DNS does not return the instance. */
function effectiveWeight(
  { isFailOpen }: WeightedService,
  draft: WeightDraft,
  instance: InstanceJson,
): number {
  const { state, weight } = instance
  const isAnswered = state === 'well' || (isFailOpen && state === 'unhealthy')
  return isAnswered ? (draft.get(instanceRowKey(instance)) ?? weight) : 0
}
