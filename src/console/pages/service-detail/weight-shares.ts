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
  const parts = new Map(
    [...new Set(service.instances.map(({ part }) => part))].map((part) => {
      return [part, totalsOf(service, draft, part)]
    }),
  )
  return (instance) => {
    const { weight = 0, share = 0 } = parts.get(instance.part) ?? {}
    return weight === 0 ? 0 : (share * effectiveWeight(service, draft, instance)) / weight
  }
}

/**
 * Returns the weight that `instance` needs to receive the fraction `share` of DNS answers. Returns
 * NaN if no weight can do that: no other instance competes with it, or its part of the service's
 * split is too small.
 */
export function weightForShare(
  service: WeightedService,
  draft: WeightDraft,
  instance: InstanceJson,
  share: number,
): number {
  const totals = totalsOf(service, draft, instance.part)
  const others = totals.weight - effectiveWeight(service, draft, instance)
  if (others === 0 || share > totals.share) return Number.NaN
  return Number(((others * share) / (totals.share - share)).toPrecision(DIGITS))
}

/**
 * Returns the total weight and the share of DNS answers of one part of a split. Weights apply only
 * within a part. Without a split, `part` is undefined and covers all instances.
 */
function totalsOf(
  service: WeightedService,
  draft: WeightDraft,
  part: number | undefined,
): { readonly weight: number; readonly share: number } {
  const members = service.instances.filter((instance) => instance.part === part)
  return {
    weight: members.reduce((sum, instance) => sum + effectiveWeight(service, draft, instance), 0),
    share: part === undefined ? 1 : members.reduce((sum, { share }) => sum + share, 0),
  }
}

/** Returns an instance's weight including edits, or 0 if DNS does not return the instance. */
function effectiveWeight(
  { isFailOpen }: WeightedService,
  draft: WeightDraft,
  instance: InstanceJson,
): number {
  const { state, weight, excluded } = instance
  const isAnswered = state === 'well' || (isFailOpen && state === 'unhealthy')
  return isAnswered && excluded === undefined ? (draft.get(instanceRowKey(instance)) ?? weight) : 0
}
