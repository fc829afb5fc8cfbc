import { isUrgentReason } from './reason-alerts.ts'
import { isDubboConsumers } from '../registry/clients.ts'
import { type Instance, isStandby } from '../registry/instance.ts'
import { DEFAULT_ROUTING, matchesSelector, type Route } from '../registry/routing.ts'
import type { RegistryService } from '../registry/state.ts'
import { allRolesOf, serviceRoutingOf } from './imported-routes.ts'
import { INSTANCE_STATUS, instanceStatusOf, isHealthy, isWithdrawn } from './instance-status.ts'
import { lacksRoles, type RoutePlan, answersFromZeroShare } from './route-plan.ts'
import type { NameStatus, StatusReason } from './status-reasons.ts'
import { isOutage, reasonOfVacancy, type Vacancy } from './vacancy.ts'
import { configuredLocality, type AnswerPolicy } from './answer-policy.ts'
import { judgeSites, siteOf } from './site-status.ts'
import { POLICY_KEYS, readPolicy } from '../registry/policy-keys.ts'
import { findShortfall, hasMinHealthy, type Place } from './min-healthy.ts'
import { trafficOf, type Traffic } from './traffic.ts'

/** How long new instances may wait for their first successful check before the name is down. */
const FIRST_CHECK_GRACE_MS = 60_000

/** The statuses of a service's own name and then of its extra names. */
export type ServiceStatuses<Status = NameStatus> = readonly [own: Status, ...extra: Status[]]

/** What a status depends on, apart from the service itself. */
export interface StatusContext {
  /** Wall-clock time. */
  readonly now: number
  /** How the service lost its last instance, if it did so recently. */
  readonly vacancy?: Vacancy | undefined
  /** The statuses so far. A name that is down gets no grace period for new instances. */
  readonly before?: readonly NameStatus[] | undefined
  /** The names that were up before they began to wait for first checks, by their extra names. */
  readonly wereServing?: ReadonlySet<string | undefined> | undefined
  /** The instances that have left since `before`. */
  readonly departed?: readonly Instance[] | undefined
  /** The instances that have expired since `before`, because their heartbeats stopped. */
  readonly expired?: readonly Instance[] | undefined
  /** The statuses that the previous process stored, while instances may still be loading. */
  readonly saved?: readonly NameStatus[] | undefined
  /** The server's locality settings. Without them, no site is judged. */
  readonly policy?: AnswerPolicy | undefined
  readonly areChecksLate?: boolean
  readonly areChecksCutOff?: boolean
  readonly hasUnchecked?: boolean
  /** Lists the drained instances whose applications have stopped. */
  readonly listRemembered?: (() => readonly Place[]) | undefined
  /** Returns true if a host can appear in a DNS record. */
  readonly isPublishable: (host: string) => boolean
}

type Verdict = Omit<NameStatus, 'extraName'>

const OK: Verdict = { status: 'ok', reasons: [] }
const NO_MATCH: Verdict = { status: 'down', reasons: ['no_match'] }
const ALL_OK: ServiceStatuses = [OK]

/**
 * Derives the status of each DNS name of a service, from the plan that DNS compiles. A name is
 * `down` or `stopped` exactly if DNS returns no healthy instance for it.
 */
export function deriveStatuses(service: RegistryService, context: StatusContext): ServiceStatuses {
  const routing = serviceRoutingOf(service)
  const { list } = service.instances
  const isChecked =
    context.areChecksLate !== true &&
    context.areChecksCutOff !== true &&
    context.hasUnchecked !== true
  const isPlain = routing === DEFAULT_ROUTING && list.length > 0 && isChecked && !hasExpiry(context)
  const areAllOrdinary = isPlain && list.every((instance) => isOrdinary(instance, context))
  if (areAllOrdinary && !hasMinHealthy(service)) return ALL_OK
  const extra = Array.from(routing.names, ([extraName, route]) => {
    return { extraName, ...judgeName(service, route, extraName, context) }
  })
  return [judgeName(service, routing.route, undefined, context), ...extra]
}

/** Returns true if a site may be unserved although all remaining instances are healthy. */
function hasExpiry({ expired, before, saved }: StatusContext): boolean {
  return (expired ?? before?.[0]?.expiredSites ?? saved?.[0]?.expiredSites) !== undefined
}

/** Returns true for a healthy instance that cannot worsen the status of a name without a route. */
export function isOrdinary(
  instance: Instance,
  { isPublishable }: Pick<StatusContext, 'isPublishable'>,
): boolean {
  if (instanceStatusOf(instance) !== INSTANCE_STATUS.HEALTHY) return false
  return (
    instance.copiedFrom === undefined &&
    instance.far !== true &&
    !isStandby(instance) &&
    isPublishable(instance.ip)
  )
}

/** Returns true if DNS returns healthy instances for a name. */
export function isUp({ status }: Pick<NameStatus, 'status'>): boolean {
  return status === 'ok' || status === 'degraded'
}

/** Returns the status that stands for a whole service: that of its name in the worst state. */
export function worstStatusOf<Status extends NameStatus>(all: ServiceStatuses<Status>): Status {
  const [own] = all
  const down = all.find(({ status }) => status === 'down')
  if (down !== undefined || own.status === 'stopped') return down ?? own
  return all.find(({ status }) => status === 'degraded') ?? own
}

/** The classes by which lists and metrics order services, most severe first. */
export const SEVERITIES = ['down', 'drained', 'degraded', 'ok'] as const
export type Severity = (typeof SEVERITIES)[number]

export function severityOf({ status, reasons: [reason] }: NameStatus): Severity {
  if (status !== 'stopped') return status
  if (reason === 'starting') return 'degraded'
  return reason === 'drained' ? 'drained' : 'ok'
}

function judgeName(
  service: RegistryService,
  route: Route,
  extraName: string | undefined,
  context: StatusContext,
): Verdict {
  // Fail-open never adds or removes a healthy instance, so the server's setting does not matter.
  const traffic = trafficOf(service, route, false)
  const { plan } = traffic
  const verdict = judgeWholeName(service, traffic, extraName, context)
  const { policy, before = [], saved = [], departed = [], expired = [], isPublishable } = context
  if (policy?.sites === undefined || policy.sites.size === 0) return verdict
  const mode = configuredLocality(service, policy)
  // In the other modes, a site without a healthy instance gets those of other sites.
  if (mode === 'off' || (mode !== 'only' && route.split.length === 0)) return verdict
  if (verdict.reasons.some((reason) => ENDED.has(reason))) return verdict
  const watched = (all: readonly Instance[]): readonly Instance[] =>
    extraName === undefined ? all : selectableBy(plan, all)
  const earlier = [...before, ...saved].filter((name) => name.extraName === extraName)
  const formerSites = new Set([
    ...earlier.flatMap((name) => name.sitesLeftToStandbys ?? []),
    ...watched(departed)
      .filter((instance) => !isStandby(instance))
      .map(siteOf),
  ])
  const { faults, memory } = judgeSites(watched(service.instances.list), {
    traffic,
    mode,
    sites: policy.sites,
    formerSites,
    // A removed instance has no role, so it is unknown whether a route by role selected it.
    expired: route.isByRole ? [] : watched(expired),
    expiredSites: earlier.flatMap((name) => name.expiredSites ?? []),
    isDualStack: readPolicy(service.settings.metadata, POLICY_KEYS.ipv6) === true,
    isPublishable,
  })
  if (faults.length === 0 || !isUp(verdict)) return { ...verdict, ...memory }
  const siteReasons = SITE_REASONS.filter((code) => faults.some(({ reason }) => reason === code))
  const reasons = [...siteReasons, ...verdict.reasons]
  // Metrics show only the first reason, so a site must not displace a danger to a database.
  const ranked = reasons.toSorted((a, b) => Number(isUrgentReason(b)) - Number(isUrgentReason(a)))
  return { status: 'degraded', reasons: ranked, sites: faults, ...memory }
}

/** A service that returns after one of these need not return at all its sites. */
const ENDED: ReadonlySet<StatusReason> = new Set([
  'retired',
  'deleted',
  'no_instances',
  'dubbo_consumers',
])

/** Most important first. */
const SITE_REASONS: readonly StatusReason[] = ['site_unserved', 'site_on_canary']

/** Judges a name as a client without a site sees it. */
function judgeWholeName(
  service: RegistryService,
  traffic: Traffic,
  extraName: string | undefined,
  context: StatusContext,
): Verdict {
  const { plan, chosen } = traffic
  const { route } = plan
  const answering = chosen.find(
    (instance) => isHealthy(plan.statusOf(instance)) && context.isPublishable(instance.ip),
  )
  if (answering !== undefined) {
    const reasons = findDegradations(service, traffic, answering, extraName === undefined)
    if (extraName === undefined && findShortfall(service, context.listRemembered ?? (() => []))) {
      // Metrics show only the first reason, which must stay a danger to a database if there is one.
      reasons.splice(reasons.filter(isUrgentReason).length, 0, 'below_min_healthy')
    }
    if (context.hasUnchecked === true) reasons.push('unchecked')
    if (context.areChecksLate === true) reasons.push('checks_late')
    if (context.areChecksCutOff === true) reasons.unshift('checks_cut_off')
    return reasons.length === 0 ? OK : { status: 'degraded', reasons }
  }
  if (isDubboConsumers(service.ref)) return { status: 'stopped', reasons: ['dubbo_consumers'] }
  const before = context.before?.find((name) => name.extraName === extraName)
  const graceFrom = before?.status === 'down' ? Infinity : context.now - FIRST_CHECK_GRACE_MS
  const wasServing = context.wereServing?.has(extraName) === true
  const areStarting = (pending: readonly Instance[]): boolean =>
    pending.every(({ since }) => since > graceFrom) &&
    (!wasServing || pending.some(({ failure }) => failure === undefined))
  const { vacancy } = context
  const isLost = vacancy !== undefined && isOutage(vacancy) && isVacant(service)
  const reason =
    isLost || service.instances.size === 0
      ? reasonOfVacancy(vacancy)
      : findOutageReason(service, traffic, areStarting)
  // A withdrawn instance does not explain the loss of the last one that served the route.
  if (reason === 'drained' && !route.isByRole && route.isImported !== true && !isVacant(service)) {
    const hasLostInstance = !selectableBy(plan, context.departed ?? []).every(isWithdrawn)
    if (hasLostInstance || before?.reasons[0] === 'no_match') return NO_MATCH
  }
  return { status: INTENDED.has(reason) ? 'stopped' : 'down', reasons: [reason] }
}

const INTENDED: ReadonlySet<StatusReason> = new Set([
  'starting',
  'drained',
  'deregistered',
  'retired',
  'deleted',
  'no_instances',
])

/**
 * Lists what is wrong with a name that has an answer. The service's own name also stands for the
 * instances that its route does not select.
 */
function findDegradations(
  service: RegistryService,
  { plan, side }: Traffic,
  answering: Instance,
  isOwnName: boolean,
): StatusReason[] {
  const { list } = service.instances
  const watched = isOwnName ? list : selectableBy(plan, list)
  const roles = allRolesOf(service)
  const reasons: StatusReason[] = []
  if (isOwnName && isContested(service)) reasons.push('contested')
  if (service.isPrimaryKept === true && (isOwnName || plan.roleOf(answering) === 'primary')) {
    reasons.push('monitor_login')
  }
  if (watched.some(({ key }) => roles?.get(key) === 'superseded')) {
    reasons.push('superseded_running')
  }
  if (!selectableBy(plan, list).some(isStaying)) reasons.push('all_draining')
  if (plan.step > 0) reasons.push('fallback')
  if (answersFromZeroShare(list, plan)) reasons.push('zero_share')
  if (isStandby(answering)) reasons.push('standby')
  if (side === 'there') reasons.push('remote')
  if (watched.some((instance) => !instance.healthy && !isWithdrawn(instance))) {
    reasons.push('some_unhealthy')
  }
  return reasons
}

/** Explains why a name of a service with instances has no healthy answer. */
function findOutageReason(
  service: RegistryService,
  { plan, routed }: Traffic,
  areStarting: (pending: readonly Instance[]) => boolean,
): StatusReason {
  const { route, roleOf, statusOf, excluded } = plan
  const { list } = service.instances
  const selectable = selectableBy(plan, list)
  // The source of an imported instance may have drained it.
  const active = selectable.filter(
    (instance) => !isWithdrawn(instance) && excluded.get(instance) !== INSTANCE_STATUS.DRAINED,
  )
  // A withdrawn server of unknown role does not explain why no running server is the primary.
  const isAccountedFor = (instance: Instance): boolean =>
    !route.isByRole || roleOf(instance) === 'primary' || roleOf(instance) === 'replica'
  if (list.every(isWithdrawn)) return 'drained'
  const roles = route.steps.flat().flatMap(([key, value]) => (key === 'role' ? [value] : []))
  const isPrimaryDrained =
    roles.includes('primary') &&
    selectable.some((each) => roleOf(each) === 'primary' && isWithdrawn(each))
  if (active.length === 0 && selectable.some(isAccountedFor)) {
    // Whoever drained a replica did not mean to empty the primary's name.
    return isPrimaryDrained && service.isPromotedDrained === true ? 'primary_drained' : 'drained'
  }
  if (roles.includes('primary') && isContested(service)) return 'contested'
  if (
    active.length > 0 &&
    active.every(
      (instance) => excluded.get(instance) === INSTANCE_STATUS.PENDING || instance.pending === true,
    )
  ) {
    return areStarting(active) ? 'starting' : 'never_healthy'
  }
  if (lacksRoles(service, route)) return 'roles_unknown'
  if (isPrimaryDrained) return 'primary_drained'
  if (active.some((instance) => roleOf(instance) === 'superseded')) return 'only_superseded'
  if (routed.some((instance) => isHealthy(statusOf(instance)))) return 'no_address'
  if (active.some((each) => excluded.get(each) === INSTANCE_STATUS.ZERO_SHARE))
    return 'only_zero_share'
  if (roles.length > 0) return roles.includes('primary') ? 'no_primary' : 'no_replica'
  if (route.isImported === true || active.some(({ healthy }) => healthy)) return 'down_at_source'
  return active.length > 0 ? 'all_unhealthy' : 'no_match'
}

/** Returns true while a contest lasts, even if its rivals are no longer registered. */
function isContested(service: RegistryService): boolean {
  return [...(allRolesOf(service)?.values() ?? [])].includes('contested')
}

/** Returns the instances that a route could select. One without a role could have either role. */
function selectableBy(
  { route, roleOf, excluded }: RoutePlan<Instance>,
  instances: readonly Instance[],
): readonly Instance[] {
  return instances.filter((instance) => {
    if (route.isImported === true) return excluded.get(instance) !== INSTANCE_STATUS.NOT_SELECTED
    const role = roleOf(instance)
    return route.steps.some(
      (selector) =>
        (role !== 'replica' && matchesSelector(selector, instance, 'primary')) ||
        ((role ?? 'replica') === 'replica' && matchesSelector(selector, instance, 'replica')),
    )
  })
}

/** Returns true if a service does not exist, or has no instances other than withdrawn ones. */
export function isVacant(service: RegistryService | undefined): boolean {
  return service?.instances.list.every(isWithdrawn) ?? true
}

function isStaying(instance: Instance): boolean {
  return instance.healthy && !isWithdrawn(instance)
}
