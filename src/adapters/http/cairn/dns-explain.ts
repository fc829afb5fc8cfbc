import type { DnsExplainResponse, ExplainedInstance } from '../../../api/dns.ts'
import type {
  InstanceExplanation,
  Explanation,
  ExplainQuery,
} from '../../../core/dns/explain/explainer.ts'
import type { InstanceRowReader } from '../../../core/dns/explain/instance-rows.ts'
import { encodeLabel } from '../../../core/dns/labels.ts'
import { describeReason } from '../../../core/routing/cause.ts'
import { NO_CNAME_TEXT } from '../../../core/routing/reason-text.ts'
import { parseQueryType } from '../../../core/dns/explain/query-type.ts'
import { typeName } from '../../../core/dns/rdata/type-names.ts'
import { optionalParam, booleanParam, requiredParam } from '../../../core/nacos/params.ts'
import { parseNamespaceId, splitGroupedName } from '../../../core/registry/ids.ts'
import type { ServiceRef } from '../../../core/registry/state.ts'
import { addressOf } from '../../../core/roles/primary-record.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { millis } from '../../../kernel/brand.ts'
import { canonicalHost } from '../../../kernel/address.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { ReadOwnAccount, Action } from '../../../engine/auth/actions.ts'
import { apiEndpoint, type HttpResult, type AnyEndpoint, type RouteReply } from '../endpoint.ts'
import type { ApiRequest } from '../messages/request.ts'
import type { HttpDeps } from '../dependencies.ts'
import { readsOwnAccount } from '../auth-actions.ts'
import { parseListLimit } from './limit-param.ts'
import { isHostDrained } from '../../../core/registry/rules/apply-rules.ts'
import { overrideToJson } from './override.ts'
import { mayHaveDeniedHeartbeats, withDenialReasons } from './denied-heartbeats.ts'
import { jsonReply, isoDateOrNull } from './json-replies.ts'
import { nameStatusToJson } from './service-list.ts'
import { EXPIRY_RULE_TEXT } from '../../../core/health/expiry-rule.ts'
import { exactly } from './exact-fields.ts'

type ExplainResult = HttpResult<RouteReply<'GET /dns/explain'>>

/** Default number of instances listed in a DNS explanation. */
const LIMIT_DEFAULT = 100
const LIMIT_MAX = 1_000

/**
 * Rate limit for `/dns/explain` requests of all clients together, in cost units per second.
 * Examining one instance costs one unit; 5,000 units take about 1 ms.
 */
const COST_MAX = 10_000
const COST_PER_CLIENT_MAX = 5_000
/**
 * Rate limit cost of serializing one instance in a `/dns/explain` response. Examining one instance
 * costs 1.
 */
const ROW_COST = 10
/**
 * Rate limit cost of searching for similar names to suggest when the queried name is unknown. The
 * search takes a few milliseconds. Examining one instance costs 1.
 */
const HINT_COST = 500
/**
 * Rate limit cost of querying the other cluster members for denied heartbeats or bridges.
 * Examining one instance costs 1.
 */
const CLUSTER_QUERY_COST = 100
const UNKNOWN_KINDS: ReadonlySet<string> = new Set(['none', 'elsewhere'])
const SECOND = millis(1_000)

interface ExplainRequest {
  readonly question: ExplainQuery
  readonly limit: number
}

/**
 * Returns the endpoint that explains how the DNS server answers a given query. It requires no
 * permission, but a caller without read access to the queried service sees only the number of
 * records.
 */
export function explainEndpoint(deps: HttpDeps): AnyEndpoint {
  const costs = new Map<string, number>()
  const charge = (client: string, count: number): void => {
    if (costs.size === 0) deps.clock.after(SECOND, () => costs.clear())
    costs.set(client, (costs.get(client) ?? 0) + count)
  }
  const respond = (
    request: ExplainRequest,
    explanation: VisibleExplanation,
    grant: Grant<ReadOwnAccount>,
  ): ExplainResult => {
    const { question, limit } = request
    const { client } = grant
    const instances = [...explanation.instances]
    const rowCost = ROW_COST * Math.min(limit, instances.length)
    const hintCost = UNKNOWN_KINDS.has(explanation.location.kind) ? HINT_COST : 0
    charge(client, 1 + instances.length + rowCost + hintCost)
    const detailsFor = createDetailsLookup(deps, grant, explanation)
    const clusterNameOf = createClusterNameLookup(deps, grant, explanation)
    const expiryOf = createExpiryLookup(deps, grant, explanation)
    const rows = instances.slice(0, limit).map((row) => {
      const details = { ...detailsFor(row.instance), expiry: expiryOf(row.instance) }
      return encodeInstance(row, details, clusterNameOf(row.instance))
    })
    const head = {
      ...explanationToJson(question, explanation, instances),
      ...routingToJson(deps, grant, explanation),
      aliases:
        explanation.service &&
        deps.aliasTargets.listAliases(grant, refOf(explanation.service), explanation.extraName),
      isOverloaded: explanation.service && (deps.load.overload !== undefined || undefined),
    }
    const { service } = explanation
    const mayBeDenied = rows.some(mayHaveDeniedHeartbeats)
    const hasImports = service !== undefined && deps.bridges.list(grant, refOf(service)).length > 0
    if (service === undefined || !(mayBeDenied || hasImports))
      return jsonReply({ ...head, instances: rows })
    charge(client, CLUSTER_QUERY_COST)
    return Promise.all([
      mayBeDenied ? withDenialReasons(deps.deniedHeartbeats, service, rows) : rows,
      hasImports ? deps.bridgeStatuses.findUnconfirmed(grant, refOf(service)) : [],
    ]).then(([all, bridges]) => {
      const unconfirmedBridges = bridges.length > 0 ? bridges : undefined
      return jsonReply({ ...head, unconfirmedBridges, instances: all })
    })
  }
  const explain = (request: ExplainRequest, grant: Grant<ReadOwnAccount>): ExplainResult => {
    const { client } = grant
    const total = costs.values().reduce((sum, cost) => sum + cost, 0)
    if ((costs.get(client) ?? 0) >= COST_PER_CLIENT_MAX || total >= COST_MAX)
      throw new CairnError('overloaded', 'too many DNS explain requests: try again later', {
        reason: 'explain_limit',
      })
    const explanation = deps.explain(request.question, grant)
    // Charge upstream lookups in advance, because many can start before the first one ends.
    if (explanation instanceof Promise) charge(client, HINT_COST)
    const finish = (result: Explanation): ExplainResult =>
      respond(request, redactFor(grant, result), grant)
    return explanation instanceof Promise ? explanation.then(finish) : finish(explanation)
  }
  return apiEndpoint({ route: 'GET /dns/explain', parse, access: readsOwnAccount, handle: explain })
}

interface VisibleExplanation extends Explanation {
  /**
   * Number of records withheld because the client may not read the service. Undefined if the client
   * may read it.
   */
  readonly hidden?: number
}

function redactFor(grant: Grant<ReadOwnAccount>, explanation: Explanation): VisibleExplanation {
  const { service, answers } = explanation
  if (service === undefined || mayReadExplainedService(grant, service)) return explanation
  const hidden = answers.length
  const hint = `you do not have permission to read this service; records in the answer: ${hidden}`
  const place = { ...explanation.location, types: [] }
  const redacted = {
    location: place,
    service: undefined,
    selection: undefined,
    answers: [],
    instances: [],
    cause: undefined,
  }
  return { ...explanation, ...redacted, hidden, hint }
}

/** Returns true if the grant allows reading the service named in a DNS explanation. */
export function mayReadExplainedService(
  grant: Pick<Grant<Action>, 'may'>,
  { name: grouped, namespace }: NonNullable<Explanation['service']>,
): boolean {
  const service = splitGroupedName(grouped)
  return grant.may({ verb: 'read', subject: 'naming', namespace, ...service })
}

function parse({ params, address }: ApiRequest): ExplainRequest {
  const question: ExplainQuery = {
    name: requiredParam(params, 'name'),
    type: typeName(parseQueryType(optionalParam(params, 'type') || 'A')),
    client: optionalParam(params, 'client') || address,
    isClientImplied: optionalParam(params, 'client') === '',
    isTcp: booleanParam(params, 'tcp', false),
    isOwnOnly: !booleanParam(params, 'forward', true),
    isTyped: booleanParam(params, 'typed', false),
  }
  return { question, limit: parseListLimit(params, LIMIT_DEFAULT, LIMIT_MAX) }
}

function explanationToJson(
  question: ExplainQuery,
  explanation: VisibleExplanation,
  instances: readonly InstanceExplanation[],
): Omit<DnsExplainResponse, 'instances'> {
  const inAnswer = instances.filter(({ isIncluded }) => isIncluded).length
  const { name, type, rcode, hidden, suggestion: meant, isTruncated, serial } = explanation
  const reasons = [explanation, ...(explanation.notes ?? [])]
  const hint = reasons.flatMap((reason) => reason.hint ?? []).join('; ') || undefined
  const causes = reasons.flatMap(({ cause }) => cause ?? [])
  const { answers, location: place, forwarded, service, selection } = explanation
  return exactly({
    name,
    type: typeName(type),
    client: question.client,
    rcode,
    hint,
    causes: causes.length > 0 ? causes : undefined,
    ...(explanation.source && sourceFields(explanation.source)),
    aliasTarget: explanation.aliasTarget,
    hidden,
    meant,
    meantNamespace: meant && explanation.otherNamespace,
    truncated: isTruncated,
    serial,
    answer: answers.map((record) => ({ ...record, type: typeName(record.type) })),
    place,
    forwarded,
    service,
    decided: selection === undefined ? undefined : { ...selection, answered: answers.length },
    in: inAnswer,
    out: instances.length - inAnswer,
  })
}

function routingToJson(
  deps: Pick<HttpDeps, 'serviceDetails' | 'dns'>,
  grant: Grant<ReadOwnAccount>,
  { service, extraName, name: asked, aliasTarget, rcode, splitShares }: VisibleExplanation,
): Pick<DnsExplainResponse, 'status' | 'route' | 'invalidMetadata'> {
  const { serviceDetails } = deps
  const suffix = `.${deps.dns().zone}.`
  const name = aliasTarget ?? asked
  const isUnknown = (rcode === 'NXDOMAIN' || aliasTarget !== undefined) && name.endsWith(suffix)
  const vanished = isUnknown
    ? serviceDetails.findVanished(name.slice(0, -suffix.length))
    : undefined
  const ref = service === undefined ? vanished : refOf(service)
  const dated = ref && serviceDetails.status(grant, ref, extraName)
  const status = dated && nameStatusToJson(dated)
  const view = service && serviceDetails.routing(grant, refOf(service), extraName)
  if (view === undefined) return { status }
  const { route, invalidMetadata } = view
  return exactly({
    status,
    route: route && {
      ...route,
      split: route.split.map(({ selector, percent, current }, i) => {
        return { selector, percent, current: splitShares?.[i] ?? current }
      }),
    },
    invalidMetadata: invalidMetadata.length > 0 ? invalidMetadata : undefined,
  })
}

function refOf({ namespace, name }: NonNullable<Explanation['service']>): ServiceRef {
  return { namespace: parseNamespaceId(namespace), ...splitGroupedName(name) }
}

/**
 * Returns a function that looks up extra details of an instance by host and port. The details are
 * why it is out of service, its database role, the operator's override and, for an instance
 * imported from a remote registry, the name of the importing bridge.
 */
function createDetailsLookup(
  {
    overrides,
    bridges,
    serviceChecks,
    roles,
  }: Pick<HttpDeps, 'overrides' | 'bridges' | 'serviceChecks' | 'roles'>,
  grant: Grant<ReadOwnAccount>,
  { service }: VisibleExplanation,
): (row: Pick<InstanceRowReader, 'host' | 'port' | 'cluster'>) => InstanceDetails {
  if (service === undefined) return () => NO_DETAILS
  const ref = refOf(service)
  const overridden = overrides.list(grant, ref)
  const imported = bridges.list(grant, ref)
  const conditions = serviceChecks.conditions(grant, ref)
  if (overridden.length + imported.length + conditions.length === 0) return () => NO_DETAILS
  const missingWrites = roles.findMissingWrites(ref)
  const conditionByKey = new Map(
    conditions.map(({ instance: { ip, port, cluster, failure }, cause, role, ...check }) => [
      `${addressKey(ip, port)} ${encodeLabel(cluster, 'cluster')}`,
      {
        cause,
        role,
        lacksWritesOf: missingWrites.find(({ address }) => address === addressOf({ ip, port }))
          ?.primary,
        error: failure,
        waitedMs: check.waitedMs,
        isUnchecked: check.isUnchecked || undefined,
        isLeftUnhealthy: check.isLeftUnhealthy || undefined,
      },
    ]),
  )
  const decisionsByKey = new Map(
    overridden.map((instance) => [
      addressKey(instance.ip, instance.port),
      {
        override: overrideToJson(instance) ?? undefined,
        isHostDrained: isHostDrained(instance) || undefined,
      },
    ]),
  )
  const bridgeByKey = new Map(
    imported.map((instance) => [addressKey(instance.ip, instance.port), instance.copiedFrom]),
  )
  return ({ host, port, cluster }) => {
    const key = addressKey(host, port)
    return {
      ...decisionsByKey.get(key),
      copiedFrom: bridgeByKey.get(key),
      ...conditionByKey.get(`${key} ${cluster}`),
    }
  }
}

/** Returns a function that finds the registered name of a row's cluster from its DNS label. */
function createClusterNameLookup(
  { serviceChecks }: Pick<HttpDeps, 'serviceChecks'>,
  grant: Grant<ReadOwnAccount>,
  { service }: VisibleExplanation,
): (row: Pick<InstanceRowReader, 'host' | 'port' | 'cluster'>) => string | undefined {
  const instances = service === undefined ? [] : serviceChecks.instances(grant, refOf(service))
  const names = new Set(instances.map(({ cluster }) => cluster))
  const namesByLabel = Map.groupBy(names, (name) => encodeLabel(name, 'cluster'))
  // Names that differ only in case share a label, so the address has to decide.
  const nameByKey = new Map(
    (namesByLabel.size === names.size ? [] : instances).map(({ ip, port, cluster }) => [
      `${addressKey(ip, port)} ${encodeLabel(cluster, 'cluster')}`,
      cluster,
    ]),
  )
  return ({ host, port, cluster }) =>
    nameByKey.get(`${addressKey(host, port)} ${cluster}`) ?? namesByLabel.get(cluster)?.[0]
}

function createExpiryLookup(
  { serviceDetails }: Pick<HttpDeps, 'serviceDetails'>,
  grant: Grant<ReadOwnAccount>,
  { service }: VisibleExplanation,
): (row: Pick<InstanceRowReader, 'host' | 'port' | 'cluster'>) => ExplainedInstance['expiry'] {
  const expiries = service === undefined ? [] : serviceDetails.expiries(grant, refOf(service))
  const byKey = new Map(
    expiries.map(({ instance: { ip, port, cluster }, removedAt, rule }) => [
      `${addressKey(ip, port)} ${encodeLabel(cluster, 'cluster')}`,
      { removedAt: isoDateOrNull(removedAt), rule, text: EXPIRY_RULE_TEXT[rule] },
    ]),
  )
  return ({ host, port, cluster }) => byKey.get(`${addressKey(host, port)} ${cluster}`)
}

type InstanceDetails = Pick<
  ExplainedInstance,
  | 'override'
  | 'isHostDrained'
  | 'copiedFrom'
  | 'cause'
  | 'role'
  | 'lacksWritesOf'
  | 'error'
  | 'waitedMs'
  | 'expiry'
  | 'isUnchecked'
  | 'isLeftUnhealthy'
>

const NO_DETAILS: InstanceDetails = {}

function addressKey(host: string, port: number): string {
  return `${canonicalHost(host)} ${port}`
}

function encodeInstance(
  { instance, isIncluded, reason, noCname }: InstanceExplanation,
  details: InstanceDetails,
  clusterName: string | undefined,
): ExplainedInstance {
  const { host, port, cluster, weight, since } = instance
  return exactly({
    host,
    port,
    cluster,
    clusterName,
    weight,
    in: isIncluded,
    reason,
    noCname,
    text:
      noCname === undefined
        ? describeReason(reason, details.cause, details)
        : NO_CNAME_TEXT[noCname],
    since: new Date(since).toISOString(),
    ...details,
  })
}

function sourceFields({
  text,
  ...sourceDetails
}: NonNullable<Explanation['source']>): Pick<DnsExplainResponse, 'source' | 'sourceDetails'> {
  return { source: text, sourceDetails }
}
