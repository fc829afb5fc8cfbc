/** Finds the facts from which `exceptions.ts` decides whether a risk refuses a change. */
import { hasRoleCheck } from '../registry/clusters.ts'
import { usesRoles } from '../registry/routing.ts'
import { retiresZeroShare } from './share-risks.ts'
import { canonicalHost, formatAddress } from '../../kernel/address.ts'
import { TYPE } from '../dns/protocol.ts'
import { isWildcard, reverseNameOf } from '../dns/stored/names.ts'
import { findSet } from '../dns/stored/storage-format.ts'
import { isAddressType } from '../dns/stored/values.ts'
import type { Instance } from '../registry/instance.ts'
import type { RegistryService, ServiceRef } from '../registry/state.ts'
import { describeName, type NameViews } from './compare-name.ts'
import type { ChangeKind, RiskFacts } from './exceptions.ts'
import type { NameOutcome } from './name-outcome.ts'
import type { Risk } from './risk.ts'
import { isInService } from '../routing/instance-status.ts'

/**
 * These risks arise only if somebody else, such as an upstream server, answers for the name now.
 */
const HIDING_KINDS: ReadonlySet<Risk['kind']> = new Set([
  'hides_answer',
  'hides_domain',
  'secondaries_unserved',
])

/** The name of `risk` has a final dot. */
export function findRiskFacts(
  risk: Risk,
  change: ChangeKind,
  views: NameViews,
  listRemembered: (ref: ServiceRef) => readonly Place[],
): RiskFacts {
  const { name } = risk
  const { before, after } = describeName(name, views)
  const services = views.before
    .trace(name)
    .flatMap((step) => (step.kind === 'service' ? step.service : []))
  const versionsOf = (service: RegistryService): ServiceVersions => ({
    before: service,
    after: views.after.services.find(service.ref),
  })
  // A name with only MX or TXT records has no address, and serves its clients all the same.
  const hasOtherRecords = before.source === 'records' && before.aliasOf === undefined
  return {
    works: before.works || hasOtherRecords || HIDING_KINDS.has(risk.kind),
    isAnsweredAfter: isAnswered(risk, after),
    losesOnlyInstance: services.some((it) =>
      losesOnlyInstance(versionsOf(it), change, listRemembered),
    ),
    losesPrimary: services.some((it) => losesPrimary(versionsOf(it))),
    losesZeroShare: services.some((it) => losesZeroShare(versionsOf(it))),
    awaitsRoles: services.some((it) => awaitsRoles(versionsOf(it))),
    isPtrOfRemovedAddress: isPtrOfRemovedAddress(name, before, views),
  }
}

export type Place = Pick<Instance, 'ip' | 'port'>

interface ServiceVersions {
  readonly before: RegistryService
  readonly after: RegistryService | undefined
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
  if (after === undefined || after === before) return false
  const placeOf = ({ ip, port }: Place): string =>
    change === 'drain_host' ? canonicalHost(ip) : formatAddress(canonicalHost(ip), port)
  const { list } = after.instances
  if (list.length === 0 || list.some(isInService)) return false
  const all = [...before.instances.list, ...list, ...listRemembered(before.ref)]
  return new Set(all.map(placeOf)).size === 1
}

function losesPrimary({ before, after }: ServiceVersions): boolean {
  const list = after?.instances.list ?? []
  return list.some((one) => before.roles?.get(one.key) === 'primary' && !isInService(one))
}

function losesZeroShare({ before, after }: ServiceVersions): boolean {
  return after !== undefined && retiresZeroShare(before, after)
}

/** Checks record roles only for a service that routes by them. */
function awaitsRoles({ before, after }: ServiceVersions): boolean {
  if (after === undefined || usesRoles(before.settings)) return false
  const hasInstance = after.instances.list.some((it) => it.healthy && isInService(it))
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
