import type { CallerServiceJson, CallersResponse } from '../../../api/callers.ts'
import type { UsedName } from '../../../core/dns/callers/name-use.ts'
import { optionalParam, requiredParam } from '../../../core/nacos/params.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import type { ServiceRef } from '../../../core/registry/state.ts'
import type { CallerList } from '../../../engine/callers/caller-queries.ts'
import { invalid } from '../../../kernel/errors.ts'
import { formatIpBytes, parseIpBytes } from '../../../kernel/ip.ts'
import { admin, readsService } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { isoDate, isoDateOrNull, jsonReply, listReply, stringifyRows } from './json-replies.ts'
import { freeTimesEndpoint } from './free-times.ts'
import { parseListLimit } from './limit-param.ts'
import { blindSpotsToJson, observationToJson } from './observation.ts'
import { checkName, readName, readsRecords } from './records.ts'
import { exactly } from './exact-fields.ts'

/** Returns the endpoints behind `cairn callers`. */
export function callerEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  const { callerQueries } = deps
  const ofService = apiEndpoint({
    route: 'GET /service/callers',
    parse: ({ params }) => ({
      ref: parseServiceRef(params),
      label: optionalParam(params, 'name'),
      limit: parseListLimit(params),
    }),
    access: readsService,
    handle: async ({ label, limit }, grant) =>
      jsonReply(callersToJson(deps, await callerQueries.listForService(grant, label, limit))),
  })
  const proxies = apiEndpoint({
    route: 'GET /service/proxies',
    parse: ({ params }) => ({ ref: parseServiceRef(params) }),
    access: readsService,
    handle: async (_, grant) => jsonReply(await callerQueries.findProxies(grant)),
  })
  const ofRecord = apiEndpoint({
    route: 'GET /record/callers',
    parse: ({ params }) => ({
      text: checkName(requiredParam(params, 'name')),
      limit: parseListLimit(params),
    }),
    access: readsRecords,
    async handle({ text, limit }, grant) {
      const name = readName(deps.records.store.tree, grant, text)
      return jsonReply(callersToJson(deps, await callerQueries.listForRecord(grant, name, limit)))
    },
  })
  const reset = apiEndpoint({
    route: 'DELETE /callers',
    parse: () => undefined,
    access: admin,
    handle: async (_, grant) => jsonReply({ missedMembers: await callerQueries.reset(grant) }),
  })
  return [ofService, proxies, freeTimesEndpoint(deps), ofRecord, lookupsEndpoint(deps), reset]
}

function lookupsEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /host/lookups',
    parse({ params }) {
      const text = requiredParam(params, 'ip')
      const octets = parseIpBytes(text)
      if (octets === undefined) throw invalid(`${text} is not an IP address`)
      return { ip: formatIpBytes(octets), limit: parseListLimit(params) }
    },
    access: admin,
    async handle({ ip, limit }, grant) {
      const { lookups, isWhole, observation } = await deps.callerQueries.listLookups(grant, ip)
      const { zone } = deps.dns()
      const rows = await stringifyRows(
        deps.clock,
        lookups.slice(0, limit),
        ({ name, lastAskedAt }) => ({
          name: deps.callerQueries.formatName(name, zone),
          lastAskedAt: isoDate(lastAskedAt),
          service: typeof name === 'string' ? null : refToJson(name.ref),
        }),
      )
      const head = { count: lookups.length, isWhole, observation: observationToJson(observation) }
      return listReply(head, 'names', rows)
    },
  })
}

function callersToJson(deps: HttpDeps, list: CallerList): CallersResponse {
  const { zone } = deps.dns()
  const texts = new Map<UsedName, string>()
  const format = (name: UsedName): string =>
    texts.getOrInsertComputed(name, () => deps.callerQueries.formatName(name, zone))
  const clients = list.clients?.map(
    ({ address, lastAskedAt, hostName = null, services, hasMoreServices, names }) => ({
      ip: address,
      lastAskedAt: isoDate(lastAskedAt),
      hostName,
      services: services.map(refToJson),
      hasMoreServices,
      names: names.map(format),
    }),
  )
  return exactly({
    lastAskedAt: isoDateOrNull(list.lastAskedAt),
    names: list.names.map(({ name, lastAskedAt }) => {
      return { name: format(name), lastAskedAt: isoDateOrNull(lastAskedAt) }
    }),
    clientCount: list.clientCount,
    isWhole: list.isWhole,
    clients: clients ?? null,
    observation: observationToJson(list.observation),
    ...blindSpotsToJson(list),
  })
}

function refToJson({ namespace, group, name }: ServiceRef): CallerServiceJson {
  return { namespace, group, name }
}
