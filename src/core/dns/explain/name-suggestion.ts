import { because, type Reason } from './causes.ts'
import { closestName } from '../../../kernel/edit-distance.ts'
import { DEFAULT_GROUP, splitGroupedName, PUBLIC_NAMESPACE } from '../../registry/ids.ts'
import type { Namespace, ServiceRef, Snapshot } from '../../registry/state.ts'
import { canonicalLabels, decodeLabel, type LabelAliases } from '../labels.ts'
import { isExtraLabel } from '../../registry/routing.ts'
import { formatCommand } from '../../../kernel/command-line.ts'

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

export interface SuggestionDeps {
  readonly aliases: LabelAliases
  /** Returns the DNS name to suggest for a service, without the zone. */
  readonly nameOf: (ref: ServiceRef) => string
  /** Returns the display name of a namespace, or else its ID. */
  readonly titleOf: (namespace: string) => string
  /** Returns true if the caller may read the services of a namespace. */
  readonly mayRead: (namespace: string) => boolean
  /** Returns true if the namespace is restricted to a view that excludes the client. */
  readonly isHidden: (namespace: string) => boolean
  /** Returns true if a client that sees all views finds a service under the queried name. */
  readonly existsInView: () => boolean
}

interface NameSuggestion extends Reason {
  /** The name that the user probably intended. */
  readonly suggestion?: string
  /** The display name of the suggestion's namespace, if the query named another namespace. */
  readonly otherNamespace?: string
}

type NamespaceEntry = readonly [id: ServiceRef['namespace'], namespace: Namespace]

/** A queried name below the zone, as DNS reads it. */
interface QueriedName {
  /** The labels without selectors. */
  readonly labels: readonly string[]
  readonly service: string
  readonly group: string
  readonly namespace: string
}

/** Explains why a name matches no service, and suggests a similar name if one exists. */
export function suggestName(
  name: string,
  zones: readonly string[],
  { namespaces }: Snapshot,
  deps: SuggestionDeps,
): NameSuggestion | undefined {
  const { aliases, mayRead, isHidden } = deps
  const { absolute, zone } = findZone(name, zones)
  if (zone === undefined) return suggestZone(absolute, zones)
  const queried = readName(absolute.slice(0, -zone.length - 1), aliases)
  if (queried === undefined) return undefined
  const service = `${queried.service} in ${queried.namespace} / ${queried.group}`
  const id = findId(namespaces, queried)
  const isReadable = mayRead(id ?? queried.namespace)
  if (isReadable && id !== undefined && isHidden(id))
    return because(deps.existsInView() ? 'hidden_by_view' : 'no_service_in_view', service)
  const visible = [...namespaces].filter(([key]) => mayRead(key) && !isHidden(key))
  const named = findNamespaces(visible, queried.namespace, deps)
  const ref = findMeantService(queried, named, visible, deps)
  if (ref === undefined) {
    const isMissing = isReadable && named.length === 0
    return because(isMissing ? 'no_namespace' : 'no_service', service)
  }
  const { cause, hint } = because('no_service', service)
  const suggestion = `${deps.nameOf(ref)}.${zone}`
  const question = `did you mean ${suggestion}?`
  if (ref.namespace === id) return { cause, hint: `${hint}, ${question}`, suggestion }
  const title = deps.titleOf(ref.namespace)
  if (id !== undefined || !named.some(([key]) => key === ref.namespace)) {
    const note = `That service is in another namespace, ${title}`
    return { cause, hint: `${hint}, ${question} ${note}`, suggestion, otherNamespace: title }
  }
  const command = formatCommand('namespace set', [ref.namespace], { alias: queried.namespace })
  // A second alias would replace the first, and end the names that use it.
  const hasAlias = aliases.namespaces
    .values()
    .some((label) => decodeLabel(label) === ref.namespace.toLowerCase())
  const advice = hasAlias || !isExtraLabel(queried.namespace) ? '' : ` To add the alias: ${command}`
  const byTitle = because('namespace_by_title', title)
  return { ...byTitle, hint: `${byTitle.hint}, ${question}${advice}`, suggestion }
}

/** Returns a name in lower case with a final dot, and the service zone that it lies in. */
function findZone(
  name: string,
  zones: readonly string[],
): { readonly absolute: string; readonly zone: string | undefined } {
  const absolute = `${name.toLowerCase().replace(/\.$/, '')}.`
  return { absolute, zone: zones.find((candidate) => absolute.endsWith(`.${candidate}`)) }
}

function findId(namespaces: Snapshot['namespaces'], queried: QueriedName): string | undefined {
  return [...namespaces.keys()].find((key) => key.toLowerCase() === queried.namespace)
}

/** Returns undefined if `name`, which lacks the zone, cannot name a service. */
function readName(name: string, aliases: LabelAliases): QueriedName | undefined {
  const labels = name.split('.').filter((label) => !label.startsWith('_'))
  const canonical = canonicalLabels(labels, aliases)
  if (canonical === undefined || canonical.length < 3) return undefined
  return {
    labels,
    service: canonical.slice(0, -2).map(decodeLabel).join('.'),
    group: decodeWithDefault(canonical.at(-2) ?? '', DEFAULT_GROUP),
    namespace: decodeWithDefault(canonical.at(-1) ?? '', PUBLIC_NAMESPACE),
  }
}

/** Returns the namespaces with the lower-case ID `name`, followed by those that display it. */
function findNamespaces(
  visible: readonly NamespaceEntry[],
  name: string,
  { titleOf }: SuggestionDeps,
): readonly NamespaceEntry[] {
  const byId = visible.filter(([id]) => id.toLowerCase() === name)
  return [...new Set([...byId, ...visible.filter(([id]) => titleOf(id).toLowerCase() === name)])]
}

/** Tries other readings of a name, the likeliest first. `named` are the queried namespaces. */
function findMeantService(
  { labels, service, group }: QueriedName,
  named: readonly NamespaceEntry[],
  visible: readonly NamespaceEntry[],
  deps: SuggestionDeps,
): ServiceRef | undefined {
  const parts = labels.map(decodeLabel)
  const head = parts.slice(0, -1).join('.')
  const last = parts.at(-1) ?? ''
  const lastId = decodeLabel(deps.aliases.namespaces.get(last) ?? last)
  const inPublic = visible.filter(([id]) => id === PUBLIC_NAMESPACE)
  // All labels may be a name with dots, or the user may have omitted the group or the namespace.
  const reread =
    head === ''
      ? undefined
      : (findByName([...new Set([...inPublic, ...visible])], parts.join('.'), DEFAULT_GROUP) ??
        findByName(findNamespaces(visible, lastId, deps), head, DEFAULT_GROUP) ??
        findByName(named.length === 0 ? inPublic : [], head, last))
  const exact = reread ?? findByName(named, service, group) ?? findByName(visible, service, group)
  if (exact !== undefined || named[0] === undefined) return exact
  const [id, namespace] = named[0]
  const similar = findSimilarService(namespace, service, group)
  return similar === undefined ? undefined : { namespace: id, ...splitGroupedName(similar) }
}

/** Finds a service named `serviceName` in the first namespace that has one, in any group. */
function findByName(
  namespaces: readonly NamespaceEntry[],
  serviceName: string,
  group: string,
): ServiceRef | undefined {
  const count = Math.ceil(ELSEWHERE_MAX / namespaces.length)
  for (const [id, namespace] of namespaces) {
    const matches = namesAround(namespace, `${group}@@${serviceName}`, count)
      .map((name) => splitGroupedName(name))
      .filter(({ name }) => name.toLowerCase() === serviceName)
    const match =
      matches.find((candidate) => candidate.group.toLowerCase() === group.toLowerCase()) ??
      matches[0]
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
    const hint = `service names end in ${zone}, did you mean ${suggestion}?`
    return { ...because('no_forwarders'), hint, suggestion }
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
