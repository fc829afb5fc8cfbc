import { closestName } from '../../../kernel/edit-distance.ts'
import { DEFAULT_GROUP, splitGroupedName, PUBLIC_NAMESPACE } from '../../registry/ids.ts'
import type { Namespace, ServiceRef, Snapshot } from '../../registry/state.ts'
import { canonicalLabels, decodeLabel, type LabelAliases } from '../labels.ts'

/**
 * Maximum number of service names to compare with a misspelled name. In a larger namespace, only
 * its neighbours in sort order are compared.
 */
const COMPARED_MAX = 500
/** Maximum number of service names, in all namespaces together, to test for equality. */
const ELSEWHERE_MAX = 5_000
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
  /** Returns the DNS name to suggest for a service, without the zone. */
  readonly nameOf: (ref: ServiceRef) => string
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
  deps: SuggestionDeps,
): NameSuggestion | undefined {
  const { aliases, mayRead, isHidden } = deps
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
  const isReadable = mayRead(namespace?.[0] ?? namespaceId)
  let similar: ServiceRef | undefined
  if (isReadable && namespace !== undefined) {
    if (isHidden(namespace[0])) return { hint: `${hint} for this client: ${RESTRICTED_HINT}` }
    const best = findSimilarService(namespace[1], serviceName, groupName)
    if (best !== undefined) similar = { namespace: namespace[0], ...splitGroupedName(best) }
  }
  const isSameName = similar?.name.toLowerCase() === serviceName
  const ref = isSameName
    ? similar
    : (findInAnyNamespace(namespaces, serviceName, groupName, deps) ?? similar)
  if (ref !== undefined) {
    const suggestion = `${deps.nameOf(ref)}.${zone}`
    return { hint: `${hint}, did you mean ${suggestion}?`, suggestion }
  }
  const isMissing = isReadable && namespace === undefined
  return { hint: isMissing ? `${hint}: the namespace does not exist or has no services` : hint }
}

/** Finds a service named `serviceName`, in any group of a namespace that the caller may see. */
function findInAnyNamespace(
  namespaces: Snapshot['namespaces'],
  serviceName: string,
  group: string,
  { mayRead, isHidden }: SuggestionDeps,
): ServiceRef | undefined {
  const visible = [...namespaces].filter(([id]) => mayRead(id) && !isHidden(id))
  const count = Math.ceil(ELSEWHERE_MAX / visible.length)
  for (const [id, namespace] of visible) {
    const matches = namesAround(namespace, `${group}@@${serviceName}`, count)
      .map((name) => splitGroupedName(name))
      .filter(({ name }) => name.toLowerCase() === serviceName)
    const match = matches.find((candidate) => candidate.group === group) ?? matches[0]
    if (match !== undefined) return { namespace: id, ...match }
  }
  return undefined
}

/** Returns up to `count` of a namespace's service names that are near `grouped` in sort order. */
function namesAround({ names }: Namespace, grouped: string, count: number): readonly string[] {
  const rank = names.rankOf(grouped)
  const from = Math.max(0, Math.min(rank - Math.floor(count / 2), names.size - count))
  return names.slice(from, from + count)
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
  namespace: Namespace,
  serviceName: string,
  group: string,
): string | undefined {
  const names = namesAround(namespace, `${group}@@${serviceName}`, COMPARED_MAX)
  const grouped = new Map(names.map((name) => [splitGroupedName(name).name.toLowerCase(), name]))
  const maxDistance = Math.min(DISTANCE_MAX, Math.max(1, Math.floor(serviceName.length / 3)))
  const best = closestName(serviceName, [...grouped.keys()], maxDistance)
  return best === undefined ? undefined : grouped.get(best)
}
