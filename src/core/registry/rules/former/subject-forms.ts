/** Gathers the old forms of a subject, which lie in several places, into one list of rules. */
import { canonicalHost } from '../../../../kernel/address.ts'
import { splitInstanceKey } from '../../ids.ts'
import type { Instance } from '../../instance.ts'
import { findService, serviceId, type ServiceRef, type Snapshot } from '../../state.ts'
import { instanceRecordKey, readInstanceKey } from '../../storage-format.ts'
import { latestRegistration, withExempt } from '../host-drains.ts'
import { widen } from '../instance-drains.ts'
import { isDrain, isHostRule, type HostRule, type Rule } from '../rule.ts'
import { covers, type PlacedInstance, type Subject } from '../subject.ts'
import { fromAddressOverride, keptUntil, type AddressOverride } from './address-overrides.ts'
import { ANY_SERVICE } from './instance-record.ts'

/** Returns the overrides that a service's settings hold for a host, or for one port of it. */
export function listAddressOverrides(
  snapshot: Snapshot,
  ref: ServiceRef,
  { host, address }: Subject,
): readonly AddressOverride[] {
  return (findService(snapshot, ref)?.settings.overrides ?? []).filter(({ key }) => {
    const { ip, port } = splitInstanceKey(key)
    return canonicalHost(ip) === host && port === (address?.port ?? port)
  })
}

/** Returns a service's kept addresses on a host as one rule, if it has any. */
export function keptAsRule(snapshot: Snapshot, ref: ServiceRef, host: string): readonly HostRule[] {
  const kept = listAddressOverrides(snapshot, ref, { host }).filter(keptUntil)
  if (kept[0] === undefined) return []
  const known = kept.map(({ key }) => instanceRecordKey(ref, key))
  const { by, at } = kept[0]
  const coverage = { ...ANY_SERVICE, scopes: [scopeOf(ref)], known }
  return [{ effect: 'out', by, at, host: coverage, until: keptUntil(kept[0]) }]
}

/** Returns the rules of an address. `stored` are its overrides in the service's settings. */
export function gatherAddress(
  stored: readonly AddressOverride[],
  present: readonly Instance[],
): readonly Rule[] {
  const rules = stored.flatMap(fromAddressOverride)
  for (const instance of present) {
    for (const rule of (instance.former ?? []).filter((one) => !isHostRule(one)))
      rules.push(isDrain(rule) ? limitDrain(rule, instance, present) : rule)
  }
  return mergeRules([], rules)
}

/** A drain that only some instances at the address have must not spread to the others. */
function limitDrain(drain: Rule, instance: Instance, present: readonly Instance[]): Rule {
  const hasDrain = ({ former = [] }: Instance): boolean =>
    former.some((one) => !one.host && one.effect === drain.effect && one.label === drain.label)
  const others = present.filter((one) => !hasDrain(one))
  const twins = others.filter(({ cluster }) => cluster === instance.cluster)
  const cluster = drain.cluster ?? widen(instance, others).cluster
  return { ...drain, cluster, kind: widen(instance, twins).kind }
}

/**
 * Returns the rules of a host. `lasting` are those for later instances, and `converted` the real
 * rules that it already has.
 *
 * In the old form, each instance that is drained with its host has a mark. One without a mark was
 * undrained by itself, and is exempt, unless it has not changed since the drain, which then missed
 * it. The marks that no rule explains, as after `--keep=false`, make a rule of their own.
 */
export function gatherHost(
  lasting: readonly HostRule[],
  converted: readonly Rule[],
  present: readonly PlacedInstance[],
): readonly Rule[] {
  const unmarked = present.filter((one) => markOf(one) === undefined)
  const presentKeys = new Set(present.map(({ ref, key }) => instanceRecordKey(ref, key)))
  // The old form did not forget a persistent instance that somebody had deleted.
  const mayReturn = (key: string): boolean =>
    presentKeys.has(key) || splitInstanceKey(readInstanceKey(key).key).kind === 'ephemeral'
  const rules = lasting.map((rule) =>
    withExempt(
      { ...rule, host: { ...rule.host, known: rule.host.known.filter(mayReturn) } },
      unmarked.filter(({ instance }) => instance.since >= rule.at),
    ),
  )
  const all = [...rules, ...converted]
  const unexplained = present.filter(
    (one) => markOf(one) && !all.some((rule) => covers(rule, one.ref, one.instance)),
  )
  const first = unexplained[0] && markOf(unexplained[0])
  if (first === undefined) return rules
  const scopes = new Map(unexplained.map(({ ref }) => [serviceId(ref), scopeOf(ref)]))
  const host = { ...ANY_SERVICE, scopes: [...scopes.values()] }
  const { by, at } = first
  const upTo = latestRegistration(unexplained)
  return [...rules, withExempt({ effect: 'out', by, at, host, upTo }, unmarked)]
}

/** Adds converted rules to `rules`. One that is there already, perhaps in a later form, stays. */
export function mergeRules(rules: readonly Rule[], converted: readonly Rule[]): readonly Rule[] {
  const known = new Set(rules.map(idOf))
  const added = Map.groupBy(converted, idOf).entries()
  return [...rules, ...added.flatMap(([id, same]) => (known.has(id) ? [] : same.slice(0, 1)))]
}

/** Returns a text that is equal for a converted rule and for what has become of it. */
function idOf(rule: Rule): string {
  const { effect, cluster, kind, label, user, by, at, host, upTo } = rule
  const owner = isDrain(rule) && [label, user, host && [by, at, upTo, host.scopes[0]]]
  return JSON.stringify([effect, cluster, kind, owner])
}

function markOf({ instance }: PlacedInstance): Rule | undefined {
  return instance.former?.find(isHostRule)
}

function scopeOf({ namespace, group, name }: ServiceRef): HostRule['host']['scopes'][number] {
  return { namespace, group, name }
}
