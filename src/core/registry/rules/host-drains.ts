/** Decides how a drain or an undrain changes the rules of a host. */
import { instanceRecordKey, readInstanceKey } from '../storage-format.ts'
import type { UndrainRequest } from './instance-drains.ts'
import { isHostRule, isOwnedBy, type HostCoverage, type HostRule, type Rule } from './rule.ts'
import { containsScope, type ServiceScope } from './scopes.ts'
import { covers, type InstanceTarget, type PlacedInstance } from './subject.ts'

/** Maximum characters of a rule's known instances. The rule of a larger host lists none. */
const KNOWN_LENGTH_MAX = 20_000

export interface HostDrain extends Pick<Rule, 'by' | 'at' | 'user' | 'label'> {
  /** The services that the owner may write, and their instances on the host. */
  readonly scopes: readonly ServiceScope[]
  readonly present: readonly PlacedInstance[]
  /** Whether the drain also covers later instances. */
  readonly keeps: boolean
}

export function storeKeyOf({ ref, key }: InstanceTarget): string {
  return instanceRecordKey(ref, key)
}

/** Returns the rule that an owner's next drain of the host extends. */
export function findOwnRule(
  rules: readonly Rule[],
  { user, label }: Pick<Rule, 'user' | 'label'>,
): HostRule | undefined {
  return rules
    .filter(isHostRule)
    .find((rule) => (rule.user ?? rule.by) === user && rule.label === label)
}

/** Adds a drain. If its owner has one already, the new rule covers all that the old one did. */
export function addHostDrain(rules: readonly Rule[], drain: HostDrain): readonly Rule[] {
  const { scopes, present, keeps, ...owner } = drain
  const own = findOwnRule(rules, owner)
  const { known = [], dead = [], exempt = [], scopes: ownScopes = [] } = own?.host ?? {}
  // A repeated drain must not excuse an instance that has died since the first.
  const added = present.filter((one) => !known.includes(storeKeyOf(one)))
  const allKnown = [...known, ...added.map(storeKeyOf)]
  const allDead = [...dead, ...added.filter(({ instance }) => !instance.healthy).map(storeKeyOf)]
  const host: HostCoverage = {
    scopes: [...ownScopes.filter((scope) => !containsScope(scopes, scope)), ...scopes],
    ...(allKnown.join().length > KNOWN_LENGTH_MAX
      ? { known: [], dead: [] }
      : { known: allKnown, dead: allDead }),
    exempt: exempt.filter((key) => !containsScope(scopes, readInstanceKey(key).ref)),
  }
  const isLasting = keeps || (own !== undefined && own.upTo === undefined)
  const upTo = isLasting ? undefined : latestRegistration(present)
  return [...rules.filter((rule) => rule !== own), { effect: 'out', ...owner, host, upTo }]
}

export function latestRegistration(present: readonly PlacedInstance[]): number {
  return present.reduce((latest, { instance }) => Math.max(latest, instance.registeredAt ?? 0), 0)
}

export function endsHostDrain(rule: Rule, request: UndrainRequest): rule is HostRule {
  return isHostRule(rule) && (request.isForced || isOwnedBy(rule, request))
}

/**
 * Ends a rule for the services in `writable`. If it covers more, it stays for the rest, and exempts
 * `present`, which are the writable instances on the host.
 */
export function withoutScopes(
  rule: HostRule,
  writable: readonly ServiceScope[],
  present: readonly PlacedInstance[],
): readonly Rule[] {
  const scopes = rule.host.scopes.filter((scope) => !containsScope(writable, scope))
  if (scopes.length === 0) return []
  const rest = { ...rule, host: { ...rule.host, scopes } }
  const covered = present.filter(({ ref, instance }) => covers(rest, ref, instance))
  return [withExempt(rest, covered)]
}

export function withExempt(rule: HostRule, targets: readonly InstanceTarget[]): HostRule {
  const covered = targets.filter(({ ref }) => containsScope(rule.host.scopes, ref))
  const exempt = [...new Set([...rule.host.exempt, ...covered.map(storeKeyOf)])]
  return { ...rule, host: { ...rule.host, exempt } }
}

/** Returns the store keys of the known instances that a rule still drains when they return. */
export function rememberedBy({ host, upTo }: HostRule): readonly string[] {
  return upTo === undefined ? host.known.filter((key) => !host.exempt.includes(key)) : []
}

/** Forgets instances that an operator has deleted. */
export function withoutKnown(rule: HostRule, deleted: ReadonlySet<string>): HostRule {
  const [known = [], dead = [], exempt = []] = [
    rule.host.known,
    rule.host.dead,
    rule.host.exempt,
  ].map((keys) => keys.filter((key) => !deleted.has(key)))
  return { ...rule, host: { ...rule.host, known, dead, exempt } }
}
