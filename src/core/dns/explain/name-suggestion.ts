import { closestName } from '../../../kernel/edit-distance.ts'
import { DEFAULT_GROUP, splitGroupedName, PUBLIC_NAMESPACE } from '../../registry/ids.ts'
import type { Namespace, Snapshot } from '../../registry/state.ts'
import { canonicalLabels, decodeLabel, displayName, type LabelAliases } from '../labels.ts'

/**
 * Maximum number of service names to compare with a misspelled name. In a larger namespace, only
 * its neighbours in sort order are compared.
 */
const COMPARED_MAX = 500
/** Maximum edit distance of a suggestion. Larger distances cost more to search. */
const DISTANCE_MAX = 4
/**
 * One typo is tolerated per this many characters of a zone name, so `nacso.` leads to the
 * suggestion `nacos.` but `net.` does not.
 */
const ZONE_CHARS_PER_TYPO = 3

const RESTRICTED_HINT = 'dns.namespace_networks restricts this namespace to other networks'

interface SuggestionDeps {
  readonly aliases: LabelAliases
  /** Returns true if the caller may read the services of a namespace. */
  readonly mayRead: (namespace: string) => boolean
  /** Returns true if the namespace is restricted to a view that excludes the client. */
  readonly isHidden: (namespace: string) => boolean
}

interface NameSuggestion {
  /** Human-readable reason why there is no such service. */
  readonly hint: string
  /** The name that the user probably intended. */
  readonly suggestion?: string
}

/** Explains why a name matches no service, and suggests a similar name if one exists. */
export function suggestName(
  name: string,
  zones: readonly string[],
  { namespaces }: Snapshot,
  { aliases, mayRead, isHidden }: SuggestionDeps,
): NameSuggestion | undefined {
  const absolute = `${name.toLowerCase().replace(/\.$/, '')}.`
  const zone = zones.find((candidate) => absolute.endsWith(`.${candidate}`))
  if (zone === undefined) return suggestZone(absolute, zones)
  const labels = absolute.slice(0, -zone.length - 1).split('.')
  const canonical = canonicalLabels(
    labels.filter((label) => !label.startsWith('_')),
    aliases,
  )
  if (canonical === undefined || canonical.length < 3) return undefined
  const [service, group, id] = [
    canonical.slice(0, -2),
    canonical.at(-2) ?? '',
    canonical.at(-1) ?? '',
  ]
  const serviceName = service.map(decodeLabel).join('.')
  const [groupName, namespaceId] = [
    decodeWithDefault(group, DEFAULT_GROUP),
    decodeWithDefault(id, PUBLIC_NAMESPACE),
  ]
  const hint = `no service ${serviceName} in ${namespaceId} / ${groupName}`
  const namespace = [...namespaces].find(([key]) => key.toLowerCase() === namespaceId)
  if (!mayRead(namespace?.[0] ?? namespaceId)) return { hint }
  if (namespace === undefined)
    return { hint: `${hint}: the namespace does not exist or has no services` }
  if (isHidden(namespace[0])) return { hint: `${hint} for this client: ${RESTRICTED_HINT}` }
  const best = findSimilarService(namespace[1], serviceName, groupName)
  if (best === undefined) return { hint }
  const ref = { namespace: namespace[0], ...splitGroupedName(best) }
  const suggestion = `${displayName(ref)}.${zone}`
  return { hint: `${hint}, did you mean ${suggestion}?`, suggestion }
}

/** Suggests a correction for a name whose suffix looks like a misspelled service zone. */
function suggestZone(name: string, zones: readonly string[]): NameSuggestion | undefined {
  for (const zone of zones) {
    const count = zone.split('.').length
    const labels = name.split('.')
    const end = labels.slice(-count).join('.')
    const match = closestName(end, [zone], Math.floor(zone.length / ZONE_CHARS_PER_TYPO))
    if (labels.length <= count || match === undefined) continue
    const suggestion = [...labels.slice(0, -count), zone].join('.')
    return { hint: `service names end in ${zone}, did you mean ${suggestion}?`, suggestion }
  }
  return undefined
}

/**
 * Decodes a DNS label to a group or namespace name. Returns `defaultName`, such as DEFAULT_GROUP,
 * in its original case if the label is its lower-case form.
 */
function decodeWithDefault(label: string, defaultName: string): string {
  const decoded = decodeLabel(label)
  return decoded === defaultName.toLowerCase() ? defaultName : decoded
}

/**
 * Finds the service, in any group, whose name is most similar to `serviceName`. Returns it as
 * `group@@service`, or undefined if none is close enough.
 */
function findSimilarService(
  { names }: Namespace,
  serviceName: string,
  group: string,
): string | undefined {
  const rank = names.rankOf(`${group}@@${serviceName}`)
  const from = Math.max(0, Math.min(rank - COMPARED_MAX / 2, names.size - COMPARED_MAX))
  const grouped = new Map(
    names
      .slice(from, from + COMPARED_MAX)
      .map((name) => [splitGroupedName(name).name.toLowerCase(), name]),
  )
  const maxDistance = Math.min(DISTANCE_MAX, Math.max(1, Math.floor(serviceName.length / 3)))
  const best = closestName(serviceName, [...grouped.keys()], maxDistance)
  return best === undefined ? undefined : grouped.get(best)
}
