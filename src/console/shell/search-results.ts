import { me, namespace, namespaceLabel, namespaceName } from '../api/me.ts'
import { useQuery } from '../api/use-query.ts'
import type { IconName } from '../components/icon.tsx'
import { linkTo, namespaceId } from '../foundation/router.ts'
import { shellTexts } from '../foundation/texts.ts'

const SERVICES_MAX = 7
const OTHER_SERVICES_MAX = 5
const CONFIGS_MAX = 3
const RECORDS_MAX = 3
/** The number of addresses shown for a DNS result. */
const ANSWERS_MAX = 3
/** Matches text that looks like a DNS name rather than an IP address or version. */
const DNS_NAME = /[a-z][^=]*\.[a-z]/i

/** One entry in the results of the global search. */
export interface SearchHit {
  readonly href: string
  readonly icon: IconName
  readonly name: string
  readonly what: string
  /**
   * True if this result is for an earlier search text, because the results for the current text are
   * still loading.
   */
  readonly isEarlier?: boolean
}

/** Returns the link to open when the user presses Enter before results arrive. */
export function fallbackSearchLink(text: string): string {
  const isInZone = text.toLowerCase().endsWith(`.${me.value?.zone}`)
  return isInZone ? linkTo(['dns'], { name: text }) : serviceSearchLink(text)
}

function serviceSearchLink(text: string): string {
  return linkTo(['services'], { search: text })
}

/**
 * Searches DNS names, the services and configs of the selected namespace, DNS records, and then the
 * services of other namespaces.
 */
export function useSearchHits(text: string): readonly SearchHit[] {
  const { answered, unanswered } = useDnsLookup(text)
  const services = useServices(text)
  const configs = useConfigs(text)
  const records = useRecords(text)
  const elsewhere = useOtherServices(text)
  if (text === '') return []
  const hits = [...answered, ...services, ...configs, ...records, ...elsewhere]
  if (hits.length > 0) return hits
  if (unanswered.length > 0) return unanswered
  const { noMatches, searchScope } = shellTexts()
  const what = searchScope(namespaceName.value)
  return [{ href: serviceSearchLink(text), icon: 'search', name: noMatches, what }]
}

/**
 * Looks up the search text as a DNS name, and returns at most one search result. The result is in
 * `answered` if the name resolves. Otherwise it is in `unanswered`, which the search shows only if
 * nothing else matches.
 */
function useDnsLookup(text: string): Record<'answered' | 'unanswered', readonly SearchHit[]> {
  const texts = shellTexts()
  const isName = DNS_NAME.test(text)
  const route = isName ? 'GET /dns/explain' : undefined
  const query = useQuery(route, { name: text, forward: false, limit: 0 }, 'once')
  const { value, isEarlier } = query
  if (!isName || value === undefined) return { answered: [], unanswered: [] }
  const addresses = value.answer.slice(0, ANSWERS_MAX).map(({ data }) => data)
  const hit = {
    href: linkTo(['dns'], { name: text }),
    icon: 'globe',
    name: text,
    isEarlier,
  } as const
  return addresses.length === 0
    ? { answered: [], unanswered: [{ ...hit, what: texts.notResolved }] }
    : { answered: [{ ...hit, what: texts.resolved(addresses.join(', ')) }], unanswered: [] }
}

function useServices(text: string): readonly SearchHit[] {
  const texts = shellTexts()
  const route = text === '' ? undefined : 'GET /services'
  const { value, isEarlier } = useQuery(
    route,
    {
      namespaceId: namespaceId.value,
      search: text,
      limit: SERVICES_MAX,
    },
    'once',
  )
  const { count, services } = value ?? { count: 0, services: [] }
  const hits = services.map(({ group, name, dns }) => {
    const href = linkTo(['services', group, name])
    return { href, icon: 'boxes', name: serviceLabel(group, name), what: dns, isEarlier } as const
  })
  if (count === hits.length) return hits
  const all = { name: texts.allMatches(count), what: texts.services }
  return [...hits, { href: serviceSearchLink(text), icon: 'search', ...all }]
}

function serviceLabel(group: string, name: string): string {
  return group === 'DEFAULT_GROUP' ? name : `${name} (${group})`
}

function useOtherServices(text: string): readonly SearchHit[] {
  const isEnabled = text !== '' && (me.value?.namespaces.length ?? 0) > 1
  const { value, isEarlier } = useQuery(
    isEnabled ? 'GET /services/search' : undefined,
    { search: text, exceptNamespaceId: namespaceId.value, limit: OTHER_SERVICES_MAX },
    'once',
  )
  return (value?.services ?? []).map(({ namespace: id, group, name }) => {
    const href = linkTo(['services', group, name], { namespace: id })
    const what = shellTexts().inNamespace(namespaceLabel(id))
    return { href, icon: 'boxes', name: serviceLabel(group, name), what, isEarlier }
  })
}

function useConfigs(text: string): readonly SearchHit[] {
  const isEnabled = text !== '' && namespace.value?.mayReadConfigs === true
  const { value, isEarlier } = useQuery(
    isEnabled ? 'GET /configs' : undefined,
    {
      namespaceId: namespaceId.value,
      search: text,
      limit: CONFIGS_MAX,
    },
    'once',
  )
  return (value?.configs ?? []).map(({ group, name }) => {
    return { href: linkTo(['configs', group, name]), icon: 'file', name, what: group, isEarlier }
  })
}

function useRecords(text: string): readonly SearchHit[] {
  const isEnabled = text !== '' && me.value?.mayReadRecords === true
  const { value, isEarlier } = useQuery(
    isEnabled ? 'GET /records' : undefined,
    { search: text, limit: RECORDS_MAX },
    'once',
  )
  const firstSets = Map.groupBy(value?.records ?? [], ({ name }) => name.slice(0, -1))
  return Array.from(firstSets, ([name, [set]]) => {
    const what = `${set?.type} ${set?.values.join(', ')}`.slice(0, 80)
    return { href: linkTo(['records'], { search: name }), icon: 'list', name, what, isEarlier }
  })
}
