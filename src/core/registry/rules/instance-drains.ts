/** Decides how a drain or an undrain changes the rules of an address. */
import type { Instance } from '../instance.ts'
import { isDrain, isOwnedBy, type Rule, type RuleOwner } from './rule.ts'

/** The instances at an address that a request names. An absent field stands for all. */
export type Selection = Pick<Rule, 'cluster' | 'kind'>

type Present = readonly Pick<Instance, 'cluster' | 'kind'>[]

export interface UndrainRequest extends RuleOwner {
  /** True if the drains of other owners end too. */
  readonly isForced: boolean
}

/** Returns true if `outer` has every instance that `inner` can have. */
export function includes(outer: Selection, inner: Selection): boolean {
  const { cluster = inner.cluster, kind = inner.kind } = outer
  return cluster === inner.cluster && kind === inner.kind
}

export function overlaps(a: Selection, b: Selection): boolean {
  return agree(a.cluster, b.cluster) && agree(a.kind, b.kind)
}

function agree(one: string | undefined, other: string | undefined): boolean {
  return one === undefined || other === undefined || one === other
}

/**
 * Drops the parts of a selection that exclude no instance. The drain then also holds if the
 * application returns in another cluster, or as the other kind of instance.
 */
export function widen({ cluster, kind }: Selection, present: Present): Selection {
  return {
    cluster: present.some((one) => one.cluster !== cluster) ? cluster : undefined,
    kind: present.some((one) => one.kind !== kind) ? kind : undefined,
  }
}

/**
 * Adds a drain, unless its owner has one that does as much. It replaces those that do less. The
 * drain of one cluster stays apart from that of all, because each has its own undrain.
 */
export function addDrain(rules: readonly Rule[], added: Rule): readonly Rule[] {
  const hasSameOwner = (rule: Rule): boolean =>
    isDrain(rule) &&
    rule.label === added.label &&
    (rule.label !== undefined || rule.user === added.user)
  if (rules.some((rule) => hasSameOwner(rule) && doesAsMuch(rule, added))) return rules
  return [...rules.filter((rule) => !(hasSameOwner(rule) && doesAsMuch(added, rule))), added]
}

function doesAsMuch(a: Rule, b: Rule): boolean {
  const hasEffect = a.effect === 'out' || b.effect === 'out_of_dns'
  return hasEffect && a.isClusterOnly === b.isClusterOnly && includes(a, b)
}

/**
 * Returns true if an undrain ends a rule for the selected instances. The drain of one cluster ends
 * only by a request that names the cluster or the drain's label.
 */
export function endsDrain(rule: Rule, selection: Selection, request: UndrainRequest): boolean {
  if (!isDrain(rule) || rule.host !== undefined || !overlaps(rule, selection)) return false
  if (rule.isClusterOnly && (selection.cluster ?? request.label) === undefined) return false
  return request.isForced || isOwnedBy(rule, request)
}

/** Ends drains for the selected instances. The other instances at the address stay drained. */
export function removeDrains(
  rules: readonly Rule[],
  selection: Selection,
  request: UndrainRequest,
  present: Present,
): readonly Rule[] {
  const others = present.filter((one) => !includes(selection, one))
  return rules.flatMap((rule) => {
    if (!endsDrain(rule, selection, request)) return [rule]
    const kept = others.filter((one) => includes(rule, one))
    return Array.from(kept, (one) => ({ ...rule, ...widen(one, present) }))
  })
}
