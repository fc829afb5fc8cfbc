import type { ChangeJson, HistoryResponse } from '../../../api/history.ts'
import { parseNameInput } from '../../../core/dns/explain/user-input-name.ts'
import {
  canonicalLabels,
  decodeLabel,
  encodeLabel,
  looksLikeHashLabel,
  makeAliases,
  serviceNames,
} from '../../../core/dns/labels.ts'
import {
  DEFAULT_GROUP,
  parseGroupName,
  parseNamespaceId,
  parseServiceName,
} from '../../../core/registry/ids.ts'
import type { ServiceRef } from '../../../core/registry/state.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { tryParse } from '../../../kernel/try-parse.ts'
import { callRoute, fetchVisibleNamespaces } from '../../remote/api-client.ts'
import { mayReadService } from './lookups.ts'

/** Maximum number of history pages, of 1,000 changes each, that are searched per namespace. */
const PAGES_MAX = 20

/**
 * Finds the removed service that a DNS name used to resolve to. First decodes the namespace, group
 * and service from the name's labels. If that service has no history, searches the recent changes
 * for a service with this DNS name. Decoding alone is not enough, because DNS names lose letter
 * case and some are only a hash. `zone` must end with a dot.
 */
export async function findRemovedService(
  url: string,
  name: string,
  zone: string,
): Promise<ServiceRef | undefined> {
  const labels = await serviceLabels(url, name, zone)
  if (labels === undefined) return undefined
  const isHash = looksLikeHashLabel(labels.join('.'))
  if (!isHash && labels.length < 3) return undefined

  const decoded = isHash ? undefined : decodeService(labels)
  if (decoded !== undefined && (await hasHistory(url, decoded))) return decoded

  const namespaces = (await fetchVisibleNamespaces(url))
    .map(({ id }) => id)
    .filter((id) => isHash || encodeLabel(id, 'namespace') === labels.at(-1))
  if (decoded !== undefined) namespaces.push(decoded.namespace)
  for (const namespace of new Set(namespaces)) {
    const found = await searchChanges(url, namespace, labels.join('.'))
    if (found !== undefined) return found
  }
  return undefined
}

/**
 * Returns the service that a DNS name spells, such as `orders` in the group `shop` for
 * `orders.shop.nacos`. Returns undefined if the name does not end with the zone, or is a hash.
 */
export async function decodeServiceName(
  url: string,
  name: string,
  zone: string,
): Promise<ServiceRef | undefined> {
  const absolute = name.toLowerCase().replace(/\.?$/, '.')
  const labels = absolute.endsWith(`.${zone.toLowerCase()}`)
    ? await serviceLabels(url, name, zone)
    : undefined
  return labels === undefined || labels.length < 3 ? undefined : decodeService(labels)
}

/**
 * Returns the normalized labels of `name` that precede `zone`, omitting underscore-prefixed query
 * options such as `_all`.
 */
async function serviceLabels(
  url: string,
  name: string,
  zone: string,
): Promise<readonly string[] | undefined> {
  const suffix = `.${zone.toLowerCase()}`
  const inZone = parseNameInput(name, zone)
    .names.map((candidate) => candidate.toLowerCase().replace(/\.?$/, '.'))
    .find((candidate) => candidate.endsWith(suffix))
  const labels = inZone?.slice(0, -suffix.length).split('.') ?? []
  const namespaces = labels.length < 3 ? [] : await fetchVisibleNamespaces(url)
  const ids = namespaces.flatMap(({ id, dnsLabel }) => (dnsLabel ? [[dnsLabel, id] as const] : []))
  const aliases = makeAliases(new Map(), new Map(ids), false)
  return canonicalLabels(
    labels.filter((label) => !label.startsWith('_')),
    aliases,
  )
}

function decodeService(labels: readonly string[]): ServiceRef | undefined {
  const [namespace = '', group = '', ...parts] = labels.map(decodeLabel).toReversed()
  const isDefaultGroup = group === DEFAULT_GROUP.toLowerCase()
  const name = parts.toReversed().join('.')
  return parseService({ namespace, group: isDefaultGroup ? DEFAULT_GROUP : group, name })
}

function parseService({
  namespace,
  group,
  name,
}: Pick<ChangeJson, 'namespace' | 'group' | 'name'>): ServiceRef | undefined {
  return tryParse(() => ({
    namespace: parseNamespaceId(namespace),
    group: parseGroupName(group),
    name: parseServiceName(name),
  }))
}

async function hasHistory(url: string, { namespace, group, name }: ServiceRef): Promise<boolean> {
  const query = { namespaceId: namespace, groupName: group, serviceName: name, limit: 1 }
  if (!(await mayReadService(url, query))) return false
  for await (const _change of readChanges((before) =>
    callRoute(url, 'GET /service/history', { ...query, before }),
  ))
    return true
  return false
}

async function searchChanges(
  url: string,
  namespaceId: string,
  dnsName: string,
): Promise<ServiceRef | undefined> {
  const changes = readChanges((before) =>
    callRoute(url, 'GET /history', { namespaceId, limit: 1_000, before }),
  )
  for await (const change of changes) {
    const isService = change.subject === 'instance' || change.subject === 'service'
    const ref = isService ? parseService(change) : undefined
    if (ref === undefined) continue
    const { full, hash } = serviceNames(ref)
    if (full?.join('.') === dnsName || hash.join('.') === dnsName) return ref
  }
  return undefined
}

/**
 * Yields entries of the server's change history, newest first. Yields nothing if the caller may not
 * read the history.
 */
async function* readChanges(
  fetchPage: (before: string) => Promise<HistoryResponse>,
): AsyncGenerator<ChangeJson> {
  let before = ''
  try {
    for (let page = 0; page < PAGES_MAX; page++) {
      const { changes, next } = await fetchPage(before)
      yield* changes
      before = next ?? ''
      if (before === '') return
    }
  } catch (error) {
    if (!(error instanceof CairnError && error.code === 'permission_denied')) throw error
  }
}
