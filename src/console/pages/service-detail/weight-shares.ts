import type { InstanceJson } from '../../../api/services.ts'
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

/**
 * Returns the weight that `instance` needs to receive the fraction `share` of DNS answers. Returns
 * NaN if no weight can do that: no other instance competes with it, or its part of the service's
 * split is too small.
 *
 * Weights apply only within a part of the split. Without a split, all instances are in one part.
 * `shareOf` has the server's shares, which tell what the part gets and who competes for it.
 */
export function weightForShare(
  instances: readonly InstanceJson[],
  draft: WeightDraft,
  shareOf: (instance: InstanceJson) => number,
  instance: InstanceJson,
  share: number,
): number {
  const members = instances.filter(({ part }) => part === instance.part)
  const shareOfPart = instance.part === undefined ? 1 : sum(members.map(shareOf))
  const rivals = members.filter((other) => other !== instance && shareOf(other) > 0)
  const rivalWeight = sum(rivals.map((other) => draft.get(instanceRowKey(other)) ?? other.weight))
  if (rivalWeight === 0 || share > shareOfPart) return Number.NaN
  return Number(((rivalWeight * share) / (shareOfPart - share)).toPrecision(DIGITS))
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}
