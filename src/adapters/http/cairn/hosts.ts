import type { HostInstanceJson, HostRuleJson } from '../../../api/hosts.ts'
import { optionalParam, requiredParam } from '../../../core/nacos/params.ts'
import { parseHost } from '../../../core/registry/ids.ts'
import type { HostInstanceView } from '../../../engine/queries/hosts.ts'
import { listsNamespaces } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { instanceDrainToJson } from './drain.ts'
import { listReply, stringifyRows, jsonReply, withIsoSince } from './json-replies.ts'
import { parseListLimit } from './limit-param.ts'
import {
  isDisabledByDrain,
  isHostDrained,
  rulesOf,
} from '../../../core/registry/rules/apply-rules.ts'
import { hostDrainEndpoints } from './host-drain.ts'
import { isOffline, vacancyEndOf, type HostRule } from '../../../core/registry/rules/rule.ts'
import { rulesEndpoint } from './rules.ts'
import { impactToJson } from './impact.ts'
import { containsScope } from '../../../core/registry/rules/scopes.ts'
import { exactly } from './exact-fields.ts'

const NO_END = '9999-01-01T00:00:00.000Z'

/** Returns the endpoints that list the hosts, and the instances on one host. */
export function hostEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  const { hostQueries, clock } = deps
  const list = apiEndpoint({
    route: 'GET /hosts',
    parse: ({ params }) => ({
      search: optionalParam(params, 'search'),
      limit: parseListLimit(params),
    }),
    access: listsNamespaces,
    async handle({ search, limit }, grant) {
      const { count, hosts } = await hostQueries.list(grant, search, limit)
      const rows = await stringifyRows(clock, hosts, (host) => ({
        ...host,
        hostName: deps.records.queries.findHostName(grant, host.ip),
      }))
      return listReply({ count }, 'hosts', rows)
    },
  })
  const get = apiEndpoint({
    route: 'GET /host',
    parse: ({ params }) => ({
      ip: parseHost(requiredParam(params, 'ip')),
      limit: parseListLimit(params),
    }),
    access: listsNamespaces,
    async handle({ ip, limit }, grant) {
      const { count, instances, kept, rules } = await hostQueries.get(grant, ip, limit)
      const { zone } = deps.dns()
      const rows = await stringifyRows(clock, instances, (view) => instanceToJson(view, zone))
      return listReply({ count, kept, rules: rules.map(ruleToJson) }, 'instances', rows)
    },
  })
  const traffic = apiEndpoint({
    route: 'GET /host/traffic',
    parse: ({ params }) => parseHost(requiredParam(params, 'ip')),
    access: listsNamespaces,
    handle: async (ip, grant) => jsonReply(await deps.hostTraffic.read(grant, ip)),
  })
  return [list, get, traffic, rulesEndpoint(deps), ...hostDrainEndpoints(deps)]
}

function ruleToJson(rule: HostRule): HostRuleJson {
  const services = rule.host.scopes.map(({ namespace, group, name }) => ({
    namespace,
    group,
    name,
  }))
  const end = rule.until ?? vacancyEndOf(rule)
  const until = end === undefined ? NO_END : new Date(end).toISOString()
  return {
    by: rule.by,
    owner: rule.label,
    until,
    hasNoEnd: end === undefined || undefined,
    coversAll:
      containsScope(rule.host.scopes, { namespace: '*', group: '*', name: '*' }) || undefined,
    services,
  }
}

function instanceToJson(
  { ref, instance, reason, failure, ...status }: HostInstanceView,
  zone: string,
): HostInstanceJson {
  const { namespace, group, name } = ref
  const { ip, port, cluster, kind, drain, copiedFrom } = instance
  const isKeptOffline = rulesOf(instance).some(
    (rule) => rule.upTo === undefined && (rule.effect === 'out' || isOffline(rule)),
  )
  return exactly({
    namespace,
    group,
    name,
    ip,
    port,
    cluster,
    isEphemeral: kind === 'ephemeral',
    copiedFrom,
    ...status,
    ...impactToJson(status, zone),
    isKeptOffline: isKeptOffline || undefined,
    hasHostDrainKey: isHostDrained(instance) || undefined,
    isUnchecked: status.isUnchecked || undefined,
    isDrained: isDisabledByDrain(instance) || undefined,
    leavesNameDown: status.leavesNameDown || undefined,
    reason: reason ?? null,
    failure: failure && withIsoSince(failure),
    drain: instanceDrainToJson(drain),
  })
}
