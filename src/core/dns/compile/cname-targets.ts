import type { Instance } from '../../registry/instance.ts'
import { routingOf } from '../../registry/routing.ts'
import { POLICY_KEYS, readPolicy } from '../../registry/policy-keys.ts'
import type { RegistryService } from '../../registry/state.ts'
import {
  canonicalLabels,
  hashLabel,
  looksLikeHashLabel,
  readableNames,
  type LabelAliases,
} from '../labels.ts'
import { formatName, isSubdomain, latin1, lowerName, sameName } from '../name.ts'
import { CNAME_SET, ROW_FAMILY } from '../table/layout.ts'
import { parseNonIPv4Host } from './address.ts'
import type { BlockBuilder } from './block-builder.ts'

/** The settings that determine which DNS names belong to a service. */
export interface NamingOptions {
  /** Apexes of all zones that hold service names, in wire format. */
  readonly zones: readonly Uint8Array[]
  /** Aliases of groups and namespaces. If absent, only the built-in aliases apply. */
  readonly aliases?: LabelAliases
}

/** The service whose instances are compiled, and the settings that determine its names. */
export interface ServiceScope {
  readonly service: Pick<RegistryService, 'ref' | 'settings'>
  readonly naming: NamingOptions
}

/** Returns true if a service that has addresses may also answer with a CNAME. */
export function usesMixedCnames({ metadata }: RegistryService['settings']): boolean {
  return readPolicy(metadata, POLICY_KEYS.cname) === true
}

/**
 * Returns the `ROW_FAMILY` of a valid host name in wire format. Only a `NAME` may become a CNAME
 * target: a single label needs a search list, and a name of the service itself would loop.
 */
export function classifyHostName(name: Uint8Array, scope: ServiceScope): number {
  if (name.length === (name[0] ?? 0) + 2) return ROW_FAMILY.SINGLE_LABEL
  return isOwnName(name, scope) ? ROW_FAMILY.OWN_NAME : ROW_FAMILY.NAME
}

/**
 * Returns true if `name` is a name or an extra name of the service, in any zone and spelling and
 * with any selectors.
 */
function isOwnName(name: Uint8Array, { service, naming }: ServiceScope): boolean {
  const apex = naming.zones.find((zone) => isSubdomain(name, zone))
  if (apex === undefined || sameName(name, apex)) return false
  const labels = formatName(lowerName(name)).slice(0, -apex.length).split('.')
  while (labels[0]?.startsWith('_') === true) labels.shift()
  const canonical = canonicalLabels(labels, naming.aliases)?.join('.')
  if (canonical === undefined) return false
  const { ref, settings } = service
  return [ref.name, ...routingOf(settings).names.keys()].some((own) => {
    const ownRef = { ...ref, name: own }
    if (looksLikeHashLabel(canonical)) return canonical === hashLabel(ownRef)
    return canonical === readableNames(ownRef, apex.length).full?.join('.')
  })
}

/**
 * Appends a section's `CNAME_SET`, made from its chosen instances that have host names. Must be
 * called directly after the section's AAAA table is written. Returns false and appends nothing if
 * the section answers with addresses only.
 */
export function buildCnames(
  builder: BlockBuilder,
  named: readonly Instance[],
  hasAddresses: boolean,
  scope: ServiceScope,
): boolean {
  if (named.length === 0) return false
  if (hasAddresses && !usesMixedCnames(scope.service.settings)) return false
  const targets = mergeByName(named, scope)
  if (targets.length === 0) return false
  const set = builder.skip(CNAME_SET.TABLE + targets.length * 12)
  builder.setInt32(set + CNAME_SET.COUNT, targets.length)
  const sums = set + CNAME_SET.TABLE
  let sum = 0
  for (const [i, { name, weight }] of targets.entries()) {
    sum += weight
    builder.setFloat64(sums + i * 8, sum)
    builder.setInt32(sums + targets.length * 8 + i * 4, builder.length)
    builder.pushU16(name.length)
    builder.pushBytes(name)
  }
  return true
}

interface CnameTarget {
  readonly name: Uint8Array
  weight: number
}

/** Returns the distinct host names that may be CNAME targets, with their summed weights. */
function mergeByName(named: readonly Instance[], scope: ServiceScope): readonly CnameTarget[] {
  const targets = new Map<string, CnameTarget>()
  for (const { ip, weight } of named) {
    const parsed = parseNonIPv4Host(ip)
    if (parsed.family !== 'name' || parsed.target === undefined) continue
    const name = lowerName(parsed.target)
    const key = latin1(name)
    const existing = targets.get(key)
    if (existing !== undefined) existing.weight += weight
    else if (classifyHostName(name, scope) === ROW_FAMILY.NAME) targets.set(key, { name, weight })
  }
  return [...targets.values()]
}
