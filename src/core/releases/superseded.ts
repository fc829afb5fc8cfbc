/**
 * A release that has waited must not undo a newer one. It cannot see who else has changed the
 * service, or from which commit. But it can see that its own plan is no longer the one with which
 * it began, and then gives up.
 */
import type { Difference } from './plan.ts'

/**
 * Returns true if another change has altered what a release would do to a service. The cases are:
 *
 * 1. The release would now do something that it did not plan, such as remove a newer instance.
 * 2. Only a part of the plan is left, and that part changes or removes something. Whoever has done
 *    the rest may have kept it on purpose. That does not apply if the release `hasBegun` to write,
 *    and so has done the rest itself.
 *
 * If only additions are left, or nothing, the release undoes nothing. That happens when several
 * hosts apply the same policy, each with its own instance.
 */
export function isSuperseded(
  planned: readonly Difference[],
  current: readonly Difference[],
  hasBegun: boolean,
): boolean {
  // The list of owners appears as a difference only while there is no other.
  const [first, left] = [planned, current].map((all) => all.filter(({ kind }) => kind !== 'owner'))
  if (planned === current || first === undefined || left === undefined) return false
  const known = new Set(first.map((difference) => JSON.stringify(difference)))
  if (!left.every((difference) => known.has(JSON.stringify(difference)))) return true
  return !hasBegun && left.length < first.length && left.some(({ action }) => action !== 'add')
}
