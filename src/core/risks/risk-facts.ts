/** Finds the facts from which `exceptions.ts` decides whether a risk refuses a change. */
import { hasRoleCheck } from '../registry/clusters.ts'
import { routingOf, usesRoles } from '../registry/routing.ts'
import { routeOf } from '../dns/compile/service-block.ts'
import type { Place } from '../routing/min-healthy.ts'
import { prefersPrimary } from './replica-risks.ts'
import { hasStableVersion, retiresZeroShare } from './share-risks.ts'
import { canonicalHost, formatAddress } from '../../kernel/address.ts'
import { TYPE } from '../dns/protocol.ts'
import { isWildcard, reverseNameOf } from '../dns/stored/names.ts'
import { findSet } from '../dns/stored/storage-format.ts'
import { isAddressType } from '../dns/stored/values.ts'
import type { RegistryService, ServiceRef } from '../registry/state.ts'
import { describeName, type NameViews } from './compare-name.ts'
import type { ChangeKind, RiskFacts } from './exceptions.ts'
import type { NameOutcome } from './name-outcome.ts'
import type { Risk } from './risk.ts'
import { isInService } from '../routing/instance-status.ts'

/**
 * These risks arise only if somebody gets an answer now, even if Cairn's DNS has none: from an
 * upstream server or a secondary, as a subscriber, or from a database without a primary.
 */
const WORKING_KINDS: ReadonlySet<Risk['kind']> = new Set([
  'subscriber_unserved',
  'below_min_healthy',
  'hides_answer',
  'hides_domain',
  'secondaries_unserved',
])

/** What the comparison of the names cannot tell. */
export interface RiskContext {
  readonly change: ChangeKind
  /** True if the name has been looked up lately. Known only if it `leadsToExtraName`. */
  readonly isAsked: boolean
  readonly listRemembered: (ref: ServiceRef) => readonly Place[]
}

/** The name of `risk` has a final dot. */
export function findRiskFacts(
  risk: Risk,
  views: NameViews,
  { change, isAsked, listRemembered }: RiskContext,
): RiskFacts {
  const { name } = risk
  const { before, after } = describeName(name, views)
  const answers = views.before.trace(name).filter((step) => step.kind === 'service')
  const services = answers.map(({ service, extraName }): ServiceVersions => {
    return { before: service, after: views.after.services.find(service.ref), extraName }
  })
  // A name with only MX or TXT records has no address, and serves its clients all the same.
  const hasOtherRecords = before.source === 'records' && before.aliasOf === undefined
  return {
    works: before.works || before.failsOpen || hasOtherRecords || WORKING_KINDS.has(risk.kind),
    isAnsweredAfter: isAnswered(risk, after),
    isUnusedExtraName: !isAsked && leadsToExtraName(name, views),
    losesOnlyInstance: services.some((it) => losesOnlyInstance(it, change, listRemembered)),
    losesPrimary: services.some(losesPrimary),
    losesZeroShare: services.some(losesZeroShare),
    keepsStableVersion: services.some((it) => it.after && hasStableVersion(it.after)),
    awaitsRoles: services.some(awaitsRoles),
    stopsFailingOpen: services.some(stopsFailingOpen),
    isPtrOfRemovedAddress: isPtrOfRemovedAddress(name, before, views),
  }
}

/** Returns true for an extra name of a service, or an alias of one. */
export function leadsToExtraName(name: string, { before }: NameViews): boolean {
  return before.trace(name).find((step) => step.kind === 'service')?.extraName !== undefined
}

interface ServiceVersions {
  readonly before: RegistryService
  readonly after: RegistryService | undefined
  /** The extra name by which a lookup reaches the service. */
  readonly extraName: string | undefined
}

/**
 * Returns true if a name that hides another answer leaves no client without an address. An alias
 * must lead somewhere. Records without an address do no harm where they hide none, or where the
 * name is no host's, such as `_acme-challenge` below a wildcard.
 */
function isAnswered({ name, types = [] }: Risk, after: NameOutcome): boolean {
  if (after.works || after.aliasOf !== undefined) return after.works
  const hidesAddress = isWildcard(name) || types.includes('A') || types.includes('AAAA')
  return !hidesAddress || name.startsWith('_')
}

/**
 * Drained and unhealthy instances count too, and so does a drained one whose application has
 * stopped. The last healthy one of several is therefore not the only one.
 *
 * Two entries of one address are one instance. For the drain of a host, so are all instances
 * on that host, because none of them can stay behind.
 *
 * An instance that a file merely omits is gone from `after`, and does not match. The file may have
 * lost that line by mistake.
 */
function losesOnlyInstance(
  { before, after }: ServiceVersions,
  change: ChangeKind,
  listRemembered: (ref: ServiceRef) => readonly Place[],
): boolean {
  if (after === undefined || !before.instances.list.some(isInService)) return false
  const placeOf = ({ ip, port }: Place): string =>
    change === 'drain_host' ? canonicalHost(ip) : formatAddress(canonicalHost(ip), port)
  const { list } = after.instances
  if (list.length === 0 || list.some(isInService)) return false
  const all = [...before.instances.list, ...list, ...listRemembered(before.ref)]
  return new Set(all.map(placeOf)).size === 1
}

/** A name for readers does not match, although it may have fallen back to the primary. */
function losesPrimary({ before, after, extraName }: ServiceVersions): boolean {
  if (after === undefined || !prefersPrimary(routeOf(before, extraName))) return false
  return before.instances.list.some((instance) => {
    const kept = after.instances.get(instance.key)
    const isServing = before.roles?.get(instance.key) === 'primary' && isInService(instance)
    return isServing && kept !== undefined && !isInService(kept)
  })
}

function losesZeroShare({ before, after }: ServiceVersions): boolean {
  return after !== undefined && retiresZeroShare(before, after)
}

function stopsFailingOpen({ before, after }: ServiceVersions): boolean {
  if (after === undefined || routingOf(before.settings).failOpen === false) return false
  return routingOf(after.settings).failOpen === false
}

/** Checks record roles only for a service that routes by them. */
function awaitsRoles({ before, after }: ServiceVersions): boolean {
  if (after === undefined || usesRoles(before.settings)) return false
  const wasUp = before.instances.list.some((it) => it.healthy && isInService(it))
  const hasInstance = after.instances.list.some((it) => (it.healthy || !wasUp) && isInService(it))
  return hasInstance && usesRoles(after.settings) && hasRoleCheck(after.settings)
}

function isPtrOfRemovedAddress(name: string, before: NameOutcome, views: NameViews): boolean {
  const hasAddress = ({ sets }: NameOutcome): boolean =>
    sets.some(
      ({ type, values }) => isAddressType(type) && values.some((it) => reverseNameOf(it) === name),
    )
  const hosts = findSet(before.sets, TYPE.PTR)?.values ?? []
  return hosts
    .map((host) => describeName(host, views))
    .some((host) => hasAddress(host.before) && !hasAddress(host.after))
}
