/**
 * A decision is one thing that operators set or end on an instance: a drain (`host`, `dns` or
 * `nacos`), or the override of a field (`weight`, `enabled` or `metadata.KEY`).
 */
import { millis } from '../../kernel/brand.ts'
import { HOST_MARK, withDrains, withoutDrains } from './drain-marks.ts'
import type { DrainRequest } from './drain-reasons.ts'
import { withInstanceFields, type Drain, type Instance, type InstancePatch } from './instance.ts'
import { combineOverrides, overriddenValues, overrideEntries } from './override.ts'

const DRAINS = ['host', 'dns', 'nacos'] as const

/**
 * Returns the decisions that a drain or undrain makes, whatever the instance's state. A script's
 * labelled request makes none, because it yields to other drains.
 */
export function drainDecisions({ owner, coversNacos }: DrainRequest): readonly string[] {
  if (owner !== undefined) return owner === HOST_MARK ? ['host'] : []
  return coversNacos === true ? ['dns', 'nacos'] : ['dns']
}

/** Returns the decisions that a patch has made: the fields that it names or has changed. */
export function patchDecisions(
  { weight, enabled, terms }: InstancePatch,
  before: Instance,
  after: Instance,
): readonly string[] {
  const named = overrideEntries({ weight, enabled }).map(([field]) => field)
  return [...named, ...(terms?.fields ?? []), ...changedDecisions(before, after)]
}

/** Returns the decisions in which two states of an instance differ. */
export function changedDecisions(before: Instance | undefined, after: Instance): readonly string[] {
  if (!(before?.drains ?? before?.drain ?? before?.override ?? after.drains ?? after.override))
    return []
  const old = before && serializeDecisions(before)
  const current = serializeDecisions(after)
  const names = new Set([...(old?.keys() ?? []), ...current.keys()])
  return [...names].filter((name) => old?.get(name) !== current.get(name))
}

function serializeDecisions(instance: Instance): ReadonlyMap<string, string> {
  const own = withoutDrains(instance)
  const ends = new Map(own.override?.ends)
  const texts = new Map<string, string>()
  for (const [field, value] of overrideEntries(overriddenValues(own))) {
    texts.set(field, JSON.stringify([value, ends.get(field)]))
  }
  for (const name of DRAINS) {
    if (own.drains?.[name]) texts.set(name, JSON.stringify(own.drains[name]))
  }
  return texts
}

/** Returns `instance` with the selected decisions of `donor`, another copy of the same instance. */
export function adoptDecisions(
  instance: Instance,
  donor: Instance,
  isAdopted: (decision: string) => boolean,
): Instance {
  const own = withoutDrains(instance)
  const other = withoutDrains(donor)
  const host = (isAdopted('host') ? other : own).drains?.host
  const dns = (isAdopted('dns') ? other : own).drains?.dns
  const nacos = (isAdopted('nacos') ? other : own).drains?.nacos
  const latest = DRAINS.some((name) => isAdopted(name) && other.drains?.[name]) ? other : own
  const drains =
    latest.drains && (host ?? dns ?? nacos) ? { ...latest.drains, host, dns, nacos } : null
  const since = millis(Math.max(instance.since, donor.since))
  const combined = { ...combineOverrides(own, other, isAdopted), drains }
  const after = withDrains(combined, () => donor.drain ?? finishedDrain(since))
  return withInstanceFields(instance, after, since)
}

/** Returns the schedule of a drain that results from a merge, and that no member has planned. */
export function finishedDrain(at: Drain['outAt']): Drain {
  return { by: 'metadata', phase: 'drained', outAt: at, clearAt: at }
}
