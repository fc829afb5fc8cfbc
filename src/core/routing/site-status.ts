/**
 * Judges a name as the clients of each site see it. A route is planned for the whole service, and
 * locality then narrows the answer to one cluster, which can leave nothing or only a canary.
 */
import { canonicalHost } from '../../kernel/address.ts'
import { isIPv4 } from '../../kernel/ip.ts'
import { IPV6_KEY, type Instance, isStandby } from '../registry/instance.ts'
import type { LocalityMode } from '../registry/policy-keys.ts'
import { remainingPercent, type Route } from '../registry/routing.ts'
import { OVERPROVISIONING } from './candidates.ts'
import { INSTANCE_STATUS, isHealthy, instanceStatusOf, isWithdrawn } from './instance-status.ts'
import { hasZeroShare, partOf } from './route-plan.ts'
import type { NameStatus, SiteFault } from './status-reasons.ts'
import { trafficAtSite, type Traffic } from './traffic.ts'

export interface SiteInput {
  /** The traffic of a client without a site. */
  readonly traffic: Traffic
  readonly mode: LocalityMode
  /** The mapped sites, in lower case. */
  readonly sites: ReadonlySet<string>
  /** The sites that are known to have had an instance other than a standby. */
  readonly formerSites: ReadonlySet<string>
  /** The instances that have expired since the previous verdict. */
  readonly expired: readonly Instance[]
  /** The sites whose last instance had expired at the previous verdict. */
  readonly expiredSites: readonly string[]
  /** True if AAAA answers also have the addresses from the instances' metadata. */
  readonly isDualStack: boolean
  readonly isPublishable: (host: string) => boolean
}

/** What the next verdict must know about the sites, but cannot see in their instances. */
type SiteMemory = Pick<NameStatus, 'sitesLeftToStandbys' | 'expiredSites'>

interface SiteVerdicts {
  readonly faults: readonly SiteFault[]
  readonly memory: SiteMemory
}

export function siteOf({ cluster }: Instance): string {
  return cluster.toLowerCase()
}

export function siteMemoryOf(
  leftToStandbys: readonly string[],
  expired: readonly string[],
): SiteMemory {
  return {
    ...(leftToStandbys.length > 0 && { sitesLeftToStandbys: leftToStandbys.toSorted() }),
    ...(expired.length > 0 && { expiredSites: expired.toSorted() }),
  }
}

/** Judges each mapped site that has one of `instances` in service, or whose last one expired. */
export function judgeSites(instances: readonly Instance[], input: SiteInput): SiteVerdicts {
  const faults: SiteFault[] = []
  const leftToStandbys: string[] = []
  const canaries = findCanaryParts(input.traffic.plan.route)
  const isOnly = input.mode === 'only'
  const expired = isOnly ? findSitesWithExpiry(input) : new Set<string>()
  for (const [site, local] of Map.groupBy(instances, siteOf)) {
    if (!input.sites.has(site) || local.every((each) => isSetAside(each, input))) continue
    const hadExpiry = expired.delete(site)
    if (isOnly && local.every(isStandby)) {
      if (!input.formerSites.has(site) && !hadExpiry) continue
      leftToStandbys.push(site)
    }
    const atSite = trafficAtSite(input.traffic, local)
    if (isOnly && !atSite.routed.some((each) => canServe(each, input))) {
      faults.push({ site, reason: 'site_unserved' })
    } else if (isOnCanary(atSite, canaries, input)) faults.push({ site, reason: 'site_on_canary' })
  }
  for (const site of expired) faults.push({ site, reason: 'site_unserved' })
  return {
    faults: faults.toSorted((a, b) => (a.site < b.site ? -1 : 1)),
    memory: siteMemoryOf(leftToStandbys, [...expired]),
  }
}

/** Returns the mapped sites that are unserved unless they have another instance in service. */
function findSitesWithExpiry(input: SiteInput): Set<string> {
  const lost = input.expired
    .filter((each) => !isSetAside(each, input))
    .filter((each) => !isStandby(each) || input.formerSites.has(siteOf(each)))
  return new Set([...input.expiredSites, ...lost.map(siteOf)]).intersection(input.sites)
}

/** Returns true if an operator has taken the instance, or its whole cluster, out of traffic. */
function isSetAside(instance: Instance, { traffic: { plan } }: SiteInput): boolean {
  const status = plan.excluded.get(instance)
  // The source of an imported instance may have drained it.
  if (isWithdrawn(instance) || status === INSTANCE_STATUS.DRAINED) return true
  return isSplitByCluster(plan.route) && hasZeroShare(instance, plan)
}

function canServe(instance: Instance, { isPublishable }: SiteInput): boolean {
  return isHealthy(instanceStatusOf(instance)) && isPublishable(instance.ip)
}

function isSplitByCluster({ split }: Route): boolean {
  return split.every(({ selector }) => selector.every(([key]) => key === 'cluster'))
}

/**
 * Returns the indexes of the parts that have a share and are not the stable version. That version
 * is the instances that no selector names or, if those have no share, the largest part.
 */
export function findCanaryParts(route: Route): readonly number[] {
  if (route.isByRole || isSplitByCluster(route)) return []
  const percents = route.split.map(({ selector, percent }) => (selector.length > 0 ? percent : 0))
  const hasRest = remainingPercent(route.split.filter(({ selector }) => selector.length > 0)) > 0
  const stable = hasRest ? -1 : percents.indexOf(Math.max(...percents))
  return [...percents.keys()].filter((part) => part !== stable && percents[part] !== 0)
}

/**
 * Returns true if a site's lookups all stay in the site, and go to canaries. A and AAAA lookups are
 * judged apart, because a stable instance with only an IPv6 address is of no use to an IPv4 client.
 */
function isOnCanary(
  { plan, routed, chosen, isProtected, capacity }: Traffic,
  canaries: readonly number[],
  input: SiteInput,
): boolean {
  const { mode } = input
  const isCanary = (instance: Instance): boolean => canaries.includes(partOf(instance, plan))
  if (canaries.length === 0 || !routed.some(isCanary)) return false
  const spills = mode === 'spill' && capacity * OVERPROVISIONING < 1
  if (spills || (isProtected && mode !== 'only')) return false
  const hasIPv6 = (instance: Instance): boolean =>
    hasIPv4(instance)
      ? input.isDualStack && instance.metadata.has(IPV6_KEY)
      : instance.ip.includes(':')
  // The whole answer stands for the instances that have host names.
  return [chosen, chosen.filter(hasIPv4), chosen.filter(hasIPv6)].some(
    (answer) => answer.every(isCanary) && answer.some((each) => canServe(each, input)),
  )
}

function hasIPv4({ ip }: Instance): boolean {
  return isIPv4(canonicalHost(ip))
}
