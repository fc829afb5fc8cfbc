import { computedWeight } from '../registry/ids.ts'
import { type Instance, isStandby } from '../registry/instance.ts'
import { rolesOf, type InstanceRole } from '../registry/roles.ts'
import type { RouteSummary } from '../registry/route-summary.ts'
import {
  DEFAULT_ROUTE,
  formatSelector,
  matchesSelector,
  remainingPercent,
  routingOf,
  type Route,
  type Selectable,
} from '../registry/routing.ts'
import type { RegistryService } from '../registry/state.ts'
import { findDuplicates, type AddressEntry } from './duplicates.ts'
import { INSTANCE_STATUS, instanceStatusOf, isHealthy } from './instance-status.ts'
import { allRolesOf, findWithheld, lacksSourceRoles } from './imported-routes.ts'

/** An instance of the registry or of the history. */
export type Routable = Selectable & Pick<Instance, 'failure'> & { readonly weight: number }

export interface RouteInput<Item> {
  readonly route: Route
  readonly protectThreshold: number
  readonly failOpen: boolean
  /** Returns an instance's `INSTANCE_STATUS`. */
  readonly statusOf: (instance: Item) => number
  readonly roleOf: (instance: Item) => InstanceRole | undefined
}

/**
 * The outcome of a route for one DNS name. It applies to all record types and data centres, so no
 * protocol or client location can reach an excluded instance.
 */
export interface RoutePlan<Item> extends RouteInput<Item> {
  /** Index of the step that answers, or −1 if no step has a healthy instance. */
  readonly step: number
  /** The instances that the name never returns, each with the `INSTANCE_STATUS` to report. */
  readonly excluded: ReadonlyMap<Item, number>
}

const NONE_EXCLUDED: ReadonlyMap<never, number> = new Map<never, number>()
const NO_ROLE = (): undefined => undefined

/**
 * Plans one of a service's routes for `instances`, which are all or some of the service's.
 * `failOpen` is the server's setting.
 */
export function planServiceRoute(
  service: RegistryService,
  route: Route,
  failOpen: boolean,
  instances: readonly Instance[],
): RoutePlan<Instance> {
  const { settings } = service
  const roles = route.isByRole ? allRolesOf(service) : undefined
  const withheld = findWithheld(service, route, instances)
  const offered = withheld ? instances.filter((item) => !withheld.has(item)) : instances
  const plan = planRoute(offered, {
    route,
    protectThreshold: settings.protectThreshold,
    failOpen: routingOf(settings).failOpen ?? failOpen,
    statusOf: instanceStatusOf,
    roleOf: roles === undefined ? NO_ROLE : ({ key }) => roles.get(key),
  })
  const excluded = withheld ? new Map([...plan.excluded, ...withheld]) : plan.excluded
  return excludeDuplicates(offered, { ...plan, excluded })
}

/**
 * Excludes the second entry of each address that a plan would return twice. This is the last step
 * of a plan, so that a route can still select either entry. `findDuplicates` describes the order
 * that `instances` must have.
 */
export function excludeDuplicates<Item extends AddressEntry>(
  instances: readonly Item[],
  plan: RoutePlan<Item>,
): RoutePlan<Item> {
  const duplicates = findDuplicates(routedInstances(instances, plan), plan.statusOf)
  if (duplicates.length === 0) return plan
  const excluded = new Map(plan.excluded)
  for (const instance of duplicates) {
    const status = plan.statusOf(instance)
    excluded.set(instance, isHealthy(status) ? INSTANCE_STATUS.DUPLICATE : status)
  }
  return { ...plan, excluded }
}

/** Returns true if a route needs roles that this member cannot know. DNS then answers SERVFAIL. */
export function lacksRoles(service: RegistryService, route: Route): boolean {
  if (!route.isByRole || route.steps.length === 0) return false
  return route.isImported ? lacksSourceRoles(service, route) : rolesOf(service) === undefined
}

/**
 * Chooses the first step of a route that has a healthy instance. Within a step, standbys are used
 * only if no other instance is healthy. The plan's `protectThreshold` and `failOpen` are those to
 * apply to the instances that remain.
 */
export function planRoute<Item extends Routable>(
  instances: readonly Item[],
  input: RouteInput<Item>,
): RoutePlan<Item> {
  const { route, statusOf, roleOf } = input
  if (route === DEFAULT_ROUTE && !instances.some(needsPlan)) {
    const { protectThreshold, failOpen } = input
    return { route, protectThreshold, failOpen, statusOf, roleOf, step: 0, excluded: NONE_EXCLUDED }
  }
  // A primary holds its step even at 0%, because writes would otherwise go on to a replica.
  const eligible = instances
    .filter((item) => !isReadOnly(item) && isRoleEligible(route, roleOf(item)))
    .filter((item) => !isShutOut(item, input) || roleOf(item) === 'primary')
  const tiers = route.steps.flatMap((selector) => {
    const matches = eligible.filter((item) => matchesSelector(selector, item, roleOf(item)))
    return [matches.filter((item) => !isStandby(item)), matches.filter(isStandby)]
  })
  const tier = chooseTier(tiers, input)
  const firstTier = tiers[0]?.length === 0 ? 1 : 0
  const members = (tiers[tier < 0 ? firstTier : tier] ?? []).filter((it) => !isShutOut(it, input))
  const included = new Set(withoutZeroShares(members, input))
  const step = tier < 0 ? -1 : tier >> 1
  const excluded = new Map<Item, number>()
  for (const item of instances) {
    if (!included.has(item)) excluded.set(item, exclusionStatus(item, tier, input))
  }
  return {
    ...input,
    protectThreshold: route.isByRole ? 0 : input.protectThreshold,
    failOpen: input.failOpen && !route.isByRole && tier <= firstTier,
    step,
    excluded,
  }
}

/**
 * Returns the index of the first tier with a healthy instance, or −1. Each step has two tiers: its
 * regular instances and its standbys. A remainder of the split that has 0% is the last resort,
 * except that a primary is never skipped, because writes would then go to a replica.
 */
function chooseTier<Item extends Routable>(
  tiers: readonly (readonly Item[])[],
  input: RouteInput<Item>,
): number {
  const percents = percentsOf(input.route)
  const isUp = (item: Item): boolean => isHealthy(input.statusOf(item))
  const isPreferred = (item: Item): boolean =>
    isUp(item) && (percents[partOf(item, input)] !== 0 || input.roleOf(item) === 'primary')
  const preferred = tiers.findIndex((items) => items.some(isPreferred))
  return preferred >= 0 ? preferred : tiers.findIndex((items) => items.some(isUp))
}

/** Returns the instances that a plan does not exclude. */
export function routedInstances<Item>(
  instances: readonly Item[],
  { excluded }: RoutePlan<Item>,
): readonly Item[] {
  return excluded.size === 0 ? instances : instances.filter((item) => !excluded.has(item))
}

function needsPlan(instance: Routable): boolean {
  return isReadOnly(instance) || isStandby(instance)
}

/** A read-only database would accept connections and reject writes, so it never fails open. */
function isReadOnly({ failure }: Routable): boolean {
  return failure === 'read_only'
}

/** An instance without a role may be a superseded primary whose last check failed. */
function isRoleEligible({ isByRole }: Route, role: InstanceRole | undefined): boolean {
  return role === undefined ? !isByRole : role === 'primary' || role === 'replica'
}

function exclusionStatus<Item extends Routable>(
  item: Item,
  tier: number,
  input: RouteInput<Item>,
): number {
  const { route, statusOf, roleOf } = input
  const status = statusOf(item)
  const role = roleOf(item)
  if (!isHealthy(status)) return status
  if (role === 'superseded') return INSTANCE_STATUS.SUPERSEDED
  if (role === 'contested') return INSTANCE_STATUS.CONTESTED
  if (route.isByRole && route.steps.length > 0 && role === undefined) return INSTANCE_STATUS.NO_ROLE
  const first = route.steps.findIndex((selector) => matchesSelector(selector, item, role))
  if (first < 0) return INSTANCE_STATUS.NOT_SELECTED
  if (isShutOut(item, input)) return INSTANCE_STATUS.ZERO_SHARE
  if (first > tier >> 1) return INSTANCE_STATUS.LATER_STEP
  const ownTier = first * 2 + Number(isStandby(item))
  return ownTier > tier ? INSTANCE_STATUS.STANDBY : INSTANCE_STATUS.ZERO_SHARE
}

/**
 * Returns true if the split names an instance's part and gives it 0%. Such a part never answers,
 * because it is a canary that was rolled back or has not been tried yet. The remainder, whether it
 * is unnamed or written as `*`, is the version that served before a promotion, and so may step in.
 */
function isShutOut<Item extends Routable>(item: Item, input: RouteInput<Item>): boolean {
  const { split } = input.route
  const part = split.length === 0 ? undefined : split[partOf(item, input)]
  return part?.percent === 0 && part.selector.length > 0
}

/** Omits a remainder that has 0%, unless no other part of the split has a healthy instance. */
function withoutZeroShares<Item extends Routable>(
  items: readonly Item[],
  input: RouteInput<Item>,
): readonly Item[] {
  if (input.route.split.length === 0) return items
  const percents = percentsOf(input.route)
  const others = items.filter((item) => percents[partOf(item, input)] !== 0)
  return others.some((item) => isHealthy(input.statusOf(item))) ? others : items
}

/** Returns true if a remainder that has 0% answers, because no other part is healthy. */
export function answersFromZeroShare<Item extends Routable>(
  instances: readonly Item[],
  plan: RoutePlan<Item>,
): boolean {
  if (plan.route.split.length === 0) return false
  const percents = percentsOf(plan.route)
  return routedInstances(instances, plan).some(
    (item) => isHealthy(plan.statusOf(item)) && percents[partOf(item, plan)] === 0,
  )
}

/** Returns true if the split gives 0% to an instance's part, whatever the instance's health. */
export function hasZeroShare<Item extends Routable>(item: Item, input: RouteInput<Item>): boolean {
  return percentsOf(input.route)[partOf(item, input)] === 0
}

/** Returns the percentage of each part of a split, followed by that of the remaining instances. */
function percentsOf({ split }: Route): readonly number[] {
  return [...split.map(({ percent }) => percent), remainingPercent(split)]
}

/** Returns the index of an instance's part in `percentsOf`. The first matching part wins. */
export function partOf<Item extends Routable>(
  item: Item,
  { route, roleOf }: RouteInput<Item>,
): number {
  const role = roleOf(item)
  const index = route.split.findIndex(({ selector }) => matchesSelector(selector, item, role))
  return index < 0 ? route.split.length : index
}

/** A remainder with 0% stays only if no other part is healthy, and then plain weights apply. */
export function usesPercents<Item extends Routable>(
  items: readonly Item[],
  plan: RoutePlan<Item>,
): boolean {
  const percents = percentsOf(plan.route)
  return !percents.includes(0) || items.every((item) => percents[partOf(item, plan)] !== 0)
}

/**
 * Returns weights under which each part of a split has its percentage of the total. A part that has
 * no instance in the list leaves its share to the others, in proportion to their percentages.
 */
function splitWeights<Item extends Routable>(
  items: readonly Item[],
  plan: RoutePlan<Item>,
): readonly number[] {
  const percents = percentsOf(plan.route)
  const parts = items.map((item) => partOf(item, plan))
  const weights = items.map(({ weight }) => weight)
  if (!usesPercents(items, plan)) return weights
  const sums = sumByPart(parts, weights, percents.length)
  return parts.map((part, i) => ((weights[i] ?? 0) * (percents[part] ?? 0)) / (sums[part] ?? 1))
}

function sumByPart(
  parts: readonly number[],
  weights: readonly number[],
  count: number,
): readonly number[] {
  const sums = Array.from({ length: count }, () => 0)
  for (const [i, part] of parts.entries()) sums[part] = (sums[part] ?? 0) + (weights[i] ?? 0)
  return sums
}

/** Returns the instances with the weights that produce the route's split, if it has one. */
export function applySplit(
  instances: readonly Instance[],
  plan: RoutePlan<Instance>,
): readonly Instance[] {
  if (plan.route.split.length === 0) return instances
  const weights = splitWeights(instances, plan)
  return instances.map((instance, i) => ({ ...instance, weight: computedWeight(weights[i] ?? 0) }))
}

/**
 * Summarizes a plan. `chosen` lists the instances that DNS returns. Returns undefined for a
 * service's own name that has neither a route nor a split.
 */
export function summarizeRoute<Item extends Routable>(
  plan: RoutePlan<Item>,
  chosen: readonly Item[],
  name: string | undefined,
): RouteSummary | undefined {
  const { route, step } = plan
  if (route === DEFAULT_ROUTE) return undefined
  const percents = route.split.length === 0 ? [] : percentsOf(route)
  const items = percents.length === 0 ? [] : chosen
  const parts = items.map((item) => partOf(item, plan))
  const sums = sumByPart(parts, splitWeights(items, plan), percents.length)
  const total = sums.reduce((a, b) => a + b, 0)
  const split = percents.map((percent, i) => {
    const selector = route.split[i]?.selector
    const current = total === 0 ? 0 : Math.round(((sums[i] ?? 0) / total) * 10_000) / 100
    return { selector: selector && formatSelector(selector), percent, current }
  })
  const steps = route.steps.map(formatSelector)
  return { name, steps, step: step < 0 ? null : step, isByRole: route.isByRole, split }
}
