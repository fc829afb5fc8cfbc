/** A canary is a service's split. It runs while traffic is divided, and an operator ends it. */
import { CairnError, invalid } from '../../kernel/errors.ts'
import type { Instance } from '../registry/instance.ts'
import {
  formatSelector,
  matchesSelector,
  remainingPercent,
  routingOf,
  type SplitPart,
} from '../registry/routing.ts'
import type { ServiceSettings } from '../registry/state.ts'
import { instanceStatusOf, isHealthy, isTakenOut } from './instance-status.ts'

export const CANARY_ACTIONS = ['promote', 'rollback', 'finish'] as const
export type CanaryAction = (typeof CANARY_ACTIONS)[number]

export type RunningCanary = readonly { readonly selector: string; readonly percent: number }[]

export interface CanaryDecision {
  readonly action: CanaryAction
  /** The canary's part of the split. May be empty if only one part can be meant. */
  readonly selector: string
}

/** Returns the parts that get some but not all traffic, or undefined if no canary is running. */
export function runningCanaryOf(
  settings: Pick<ServiceSettings, 'metadata'>,
): RunningCanary | undefined {
  const { split, isByRole } = routingOf(settings).route
  const parts = isByRole ? [] : split.filter(({ percent }) => percent > 0 && percent < 100)
  if (parts.length === 0) return undefined
  return parts.map(({ selector, percent }) => ({ selector: formatSelector(selector), percent }))
}

/**
 * Returns the value of `dns.split` after a decision, or undefined if the split is to be removed.
 * Promotion and rollback keep a split, because without one every instance gets a full share.
 * Throws if the traffic would not go where the decision says.
 */
export function decideSplit(
  settings: Pick<ServiceSettings, 'metadata'>,
  instances: readonly Instance[],
  { action, selector }: CanaryDecision,
): string | undefined {
  const { split, isByRole } = routingOf(settings).route
  if (split.length === 0 || isByRole) {
    const message = 'the service has no canary'
    throw new CairnError('not_found', message, { reason: 'no_canary' })
  }
  const percents = [...split.map(({ percent }) => percent), remainingPercent(split)]
  /** The instances of each part, followed by those that match no part. */
  const parts = percents.map((): Instance[] => [])
  for (const instance of instances) {
    const index = split.findIndex((part) => matchesSelector(part.selector, instance, undefined))
    parts.at(index)?.push(instance)
  }
  if (action === 'finish') {
    checkIdle(percents, parts)
    return undefined
  }
  const canary = findPart(split, selector)
  const after =
    action === 'promote' ? promote(percents, parts, canary) : rollBack(percents, parts, canary)
  return split.map((part, i) => `${formatSelector(part.selector)}:${after[i]}`).join(';')
}

type Parts = readonly (readonly Instance[])[]

function findPart(split: readonly SplitPart[], text: string): number {
  const selectors = split.map(({ selector }) => formatSelector(selector))
  const named = selectors.filter((selector) => selector !== '*')
  const index = selectors.indexOf(text === '' && named.length === 1 ? (named[0] ?? '') : text)
  if (index < 0) throw invalid(`name the canary's selector, one of: ${selectors.join(' ')}`)
  return index
}

function promote(percents: readonly number[], parts: Parts, canary: number): readonly number[] {
  if (!parts[canary]?.some((instance) => isHealthy(instanceStatusOf(instance)))) {
    const message = 'the canary has no healthy instance: nothing was changed'
    throw new CairnError('conflict', message, { reason: 'canary_unhealthy' })
  }
  return percents.map((_, i) => (i === canary ? 100 : 0))
}

/** Gives the canary's share to the largest other part that has instances. */
function rollBack(percents: readonly number[], parts: Parts, canary: number): readonly number[] {
  // Among equals, the instances that match no part come first.
  const [heir] = [...percents.keys()]
    .filter((i) => i !== canary && parts[i]?.length !== 0)
    .toSorted((a, b) => (percents[b] ?? 0) - (percents[a] ?? 0) || b - a)
  if (heir === undefined) {
    const message = 'the service has no other instances: nothing was changed'
    throw new CairnError('conflict', message, { reason: 'canary_alone' })
  }
  return percents.map((percent, i) => {
    if (i === heir) return Math.round((percent + (percents[canary] ?? 0)) * 100) / 100
    return i === canary ? 0 : percent
  })
}

/** Throws if removing the split would move traffic between its parts. */
function checkIdle(percents: readonly number[], parts: Parts): void {
  // An unhealthy instance counts, because it may recover.
  const used = [...percents.keys()].filter((i) =>
    parts[i]?.some((instance) => !isTakenOut(instance)),
  )
  if (used.length <= 1) return
  const effect = 'without the split, both versions would get traffic'
  if (used.filter((i) => percents[i] !== 0).length > 1) {
    const advice = 'promote or roll back the canary, and then drain or remove the other version'
    throw new CairnError('conflict', `${effect}: ${advice}`, { reason: 'canary_unfinished' })
  }
  const advice = 'drain or remove the instances that have 0%, even if they are stopped'
  throw new CairnError('conflict', `${effect}: ${advice}`, { reason: 'canary_not_drained' })
}
