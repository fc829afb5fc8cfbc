/**
 * The newest `apply` wins. A release that waits has stored nothing, so the revert of its commit
 * finds nothing to change, and the release would switch later all the same. Each `apply` therefore
 * compares its plan with those of its owner's waiting releases, and ends the ones that disagree.
 *
 * Both plans start from the service's present state. They travel between members as *wishes*, which
 * have only names and digests.
 */
import { md5 } from '../../kernel/hash.ts'
import type { Difference, DefinitionRequest, Plan } from './plan.ts'
import { nameOfInstance } from './plan.ts'
import { policyKeyOf, policyName } from './policy.ts'

/** Bounds a message. A table that lists more is compared only by its policy and first instances. */
const ITEMS_MAX = 200

/** What an `apply` wants for one service. */
export type Wish =
  /** The definition is complete. `digest` stands for all of its differences. */
  | { readonly digest: string }
  /**
   * The definition leaves alone what it omits, as when each host applies its own instance. `items`
   * has each policy key and instance that it lists, with the digest of its difference or ''.
   */
  | { readonly items: Readonly<Record<string, string>> }

export function toWish({ definition, owner, isPrune }: DefinitionRequest, plan: Plan): Wish {
  if (definition === undefined || (isPrune ?? owner !== undefined))
    return { digest: digestOfAll(plan.differences) }
  const digests = new Map(plan.differences.map((one) => [itemOf(one), digestOf(one)]))
  const listed = [
    ...definition.policy.map((it) => itemOf({ kind: 'policy', name: policyName(policyKeyOf(it)) })),
    ...definition.instances.map((it) => itemOf({ kind: 'instance', name: nameOfInstance(it) })),
  ].slice(0, ITEMS_MAX)
  return { items: Object.fromEntries(listed.map((item) => [item, digests.get(item) ?? ''])) }
}

/** Returns true if a newer `apply` wants something else than the plan of a waiting release. */
export function contradicts(wish: Wish, { differences }: Plan): boolean {
  if ('digest' in wish) return wish.digest !== digestOfAll(differences)
  return differences.some((one) => (wish.items[itemOf(one)] ?? digestOf(one)) !== digestOf(one))
}

function itemOf({ kind, name }: Pick<Difference, 'kind' | 'name'>): string {
  return `${kind} ${name}`
}

function digestOf(difference: Difference): string {
  return md5(JSON.stringify(difference)).slice(0, 12)
}

function digestOfAll(differences: readonly Difference[]): string {
  return md5(differences.map(digestOf).toSorted().join())
}
