/**
 * Translates the decisions that 0.12.0 and earlier releases keep in an instance's record.
 *
 * Reading turns them into `Instance.former`, a list of rules that stay in effect until they are
 * stored as such (`engine/rules/former-forms.ts`). Writing turns that list back, for a member of
 * 0.12.0. An instance that real rules keep out of traffic is written with a *copy* of them in the
 * same form, so that it stays out on a server that goes back to 0.12.0. Reading drops such a copy.
 */
import { millis } from '../../../../kernel/brand.ts'
import { asString, isObject, requireNumber } from '../../../../kernel/json.ts'
import type { Instance, OverridableFields, Override } from '../../instance.ts'
import {
  fieldsOf,
  overriddenValues,
  overrideEntries,
  pickOverride,
  projectFields,
  readExpiries,
  readOverridableFields,
  valueOf,
  withFields,
} from '../../override.ts'
import {
  coversNacos,
  fieldsSetBy,
  finishedDrain,
  rulesOf,
  withOverrides,
  withoutRules,
} from '../apply-rules.ts'
import {
  isDrain,
  isHostRule,
  isOffline,
  isOverride,
  type HostCoverage,
  type Rule,
} from '../rule.ts'
import {
  mark,
  unmark,
  type AppliedDrains,
  type DrainOptions,
  type DrainReasons,
  type MarkedInstance,
} from './drain-marks.ts'

/** The coverage of a host's drain that is stored with an instance, and covers just that one. */
export const ANY_SERVICE: HostCoverage = {
  scopes: [{ namespace: '*', group: '*', name: '*' }],
  known: [],
  dead: [],
  exempt: [],
}

/** `twinUndo` has the values that a declared entry gets back after its application's stop hook. */
type FormerOverride = Override & { readonly twinUndo?: unknown }

/** Returns a stored instance with its own values, and with its decisions as `former`. */
export function readFormerForms(stored: Instance, storedDrains: unknown): Instance {
  const { enabled, drain, override } = stored
  if (enabled && (drain ?? override ?? storedDrains) === undefined) return stored
  const { drains, ...own } = unmark({ ...stored, drains: readDrains(storedDrains) })
  const overrides = readOverrides(own)
  const rules = [...drainsToRules(drains, own), ...overrides]
  return { ...withoutFields(own, overrides), former: rules.length === 0 ? undefined : rules }
}

/** Returns the instance to store or to send. */
export function withFormerForms(instance: Instance): Omit<Instance, 'ruled'> {
  const { former = [], ruled, drain, since } = instance
  if (former.length === 0 && ruled === undefined && drain?.by !== 'operator') return instance
  const own = withoutRules(instance)
  const overrides = former.filter(isOverride)
  const overridden = withOverrides(own, overrides)
  const stopHooks = overrides.filter(({ isStopHook }) => isStopHook)
  const twinUndo = stopHooks.length === 0 ? undefined : projectFields(own, fieldsSetBy(stopHooks))
  const override = overridden.override && { ...overridden.override, twinUndo }
  const drains =
    rulesToDrains(former.filter(isDrain)) ??
    copyOf(rulesOf(instance).filter((rule) => !former.includes(rule)))
  return mark({ ...overridden, override, drains }, drain ?? finishedDrain(since))
}

/** Returns true if a rule has a copy in the records of the instances that it covers. */
export function hasCopy(rule: Rule): boolean {
  return isDrain(rule) || isOffline(rule) || (rule.effect === 'weight' && rule.value === 0)
}

function copyOf(rules: readonly Rule[]): DrainReasons | null {
  // 0.12.0 would never end the copy of a stop hook's rule.
  const drains = rulesToDrains(rules.filter((rule) => hasCopy(rule) && rule.isStopHook !== true))
  return drains && { ...drains, copiedAt: drains.at }
}

/** The form has one owner for each kind of drain. A drain without a label is the harder to end. */
function rulesToDrains(rules: readonly Rule[]): DrainReasons | null {
  const latest = rules.toSorted((a, b) => a.at - b.at).at(-1)
  if (latest === undefined) return null
  const host = rules.find(isHostRule)
  const own = rules.filter((rule) => !isHostRule(rule))
  const [dns, nacos] = [own, own.filter(coversNacos)].map(
    (some) => some.find(({ label }) => label === undefined) ?? some[0],
  )
  return {
    host: host && { until: host.until },
    dns: dns && { owner: dns.label, isClusterOnly: dns.isClusterOnly },
    nacos: nacos && { owner: nacos.label },
    by: latest.by,
    at: latest.at,
  }
}

function drainsToRules(
  drains: DrainReasons | null,
  instance: Pick<MarkedInstance, 'cluster'>,
): readonly Rule[] {
  if (drains === null || drains.copiedAt === drains.at) return []
  const { host, dns, nacos, by, at } = drains
  const scope = dns?.isClusterOnly && ({ cluster: instance.cluster, isClusterOnly: true } as const)
  const rules: Rule[] = []
  if (host) rules.push({ effect: 'out', by, at, host: ANY_SERVICE, until: host.until })
  if (nacos) rules.push({ effect: 'out', by, at, label: nacos.owner, ...scope })
  if (dns && (nacos === undefined || nacos.owner !== dns.owner))
    rules.push({ effect: 'out_of_dns', by, at, label: dns.owner, ...scope })
  return rules
}

/**
 * Returns the overridden fields that have an end of their own. The others end with the registration
 * and remain part of it, because nothing tells an operator's from one through Nacos' API.
 */
function readOverrides(own: Instance): readonly Rule[] {
  if (own.override === undefined) return []
  const { by, at, scope, ends, twinUndo }: FormerOverride = own.override
  const { cluster, kind, registeredAt = 0 } = own
  const stopped = new Map(overrideEntries(readOverridableFields(twinUndo)))
  return overrideEntries(overriddenValues(own)).flatMap(([effect, value]): readonly Rule[] => {
    const rule = { effect, value, by, at, cluster, kind, upTo: registeredAt }
    const until = ends.find(([field]) => field === effect)?.[1]
    if (until === undefined) return stopped.has(effect) ? [{ ...rule, isStopHook: true }] : []
    return [{ ...rule, until, isForAddress: scope === 'address' || undefined }]
  })
}

/** Gives an instance the values back that it has without some of its overridden fields. */
function withoutFields(own: Instance, overrides: readonly Rule[]): Instance {
  if (own.override === undefined || overrides.length === 0) return own
  const { twinUndo, ...override }: FormerOverride = own.override
  const client = withFields(own, override.said)
  const earlier = withFields(client, readOverridableFields(twinUndo))
  const values: OverridableFields = fieldsOf(
    overrides.map(({ effect }) => [effect, valueOf(earlier, effect)]),
  )
  const after = withFields(own, values)
  const rest = pickOverride(override, (field) => valueOf(after, field) !== valueOf(client, field))
  return { ...after, override: rest && { ...rest, scope: 'instance', ends: [] } }
}

function readDrains(value: unknown): AppliedDrains | undefined {
  if (!isObject(value)) return undefined
  const { host, dns, nacos, by, at, hasDisabled, hiddenEnds, stamp } = value
  const until =
    isObject(host) && typeof host['until'] === 'number' ? millis(host['until']) : undefined
  return {
    ...value,
    host: isObject(host) ? { until } : undefined,
    dns: readDrainOptions(dns),
    nacos: readDrainOptions(nacos),
    by: asString(by),
    at: millis(requireNumber(at)),
    hasDisabled: hasDisabled === true || undefined,
    hiddenEnds: hiddenEnds === undefined ? undefined : readExpiries(hiddenEnds),
    stamp: asString(stamp),
  }
}

function readDrainOptions(value: unknown): DrainOptions | undefined {
  if (!isObject(value)) return undefined
  const { owner, isClusterOnly } = value
  return { owner: asString(owner) || undefined, isClusterOnly: isClusterOnly === true || undefined }
}
