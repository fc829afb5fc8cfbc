import { optionalParam, integerParam, type RequestParams } from '../../../core/nacos/params.ts'
import { parseNamespaceId } from '../../../core/registry/ids.ts'
import { worstStatusOf } from '../../../core/routing/name-status.ts'
import type { DatedStatus } from '../../../core/routing/status-record.ts'
import type { ServiceListQuery, ServiceListRow } from '../../../engine/queries/services.ts'
import { invalid } from '../../../kernel/errors.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { NameStatusJson, ServiceSummaryJson } from '../../../api/services.ts'
import { listsNamespaces, seesServices } from '../auth-actions.ts'
import { parseListLimit } from './limit-param.ts'
import { isoDateOrNull, jsonReply, stringifyRows, listReply } from './json-replies.ts'
import { blindSpotsToJson, observationToJson, parseNotAskedFor } from './observation.ts'
import { exactly } from './exact-fields.ts'

/** Returns the endpoint that lists a namespace's services, degraded services first. */
export function servicesEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /services',
    parse: ({ params }) => ({
      namespace: parseNamespaceId(optionalParam(params, 'namespaceId')),
      search: optionalParam(params, 'search'),
      group: optionalParam(params, 'groupName'),
      state: parseState(params),
      owner: optionalParam(params, 'owner'),
      skip: integerParam(params, 'skip') ?? 0,
      limit: parseListLimit(params),
      idleMs: parseNotAskedFor(params),
    }),
    access: seesServices,
    async handle({ idleMs, ...query }, grant) {
      const idle =
        idleMs === undefined ? undefined : await deps.callerQueries.createIdleFilter(grant, idleMs)
      const observation = idle && observationToJson(idle.observation)
      const { count, services } = await deps.serviceQueries.list(grant, {
        ...query,
        isSelected: idle?.isIdle,
      })
      const { zone } = deps.dns()
      const rows = await stringifyRows(deps.clock, services, (row) => ({
        ...serviceRowToJson(row, zone),
        ...(idle && blindSpotsToJson(idle.findBlindSpots({ ref: row.ref }))),
      }))
      return listReply({ count, observation }, 'services', rows)
    },
  })
}

const SEARCH_LIMIT_DEFAULT = 20
const SEARCH_LIMIT_MAX = 100

/** Returns the endpoint that searches for services in all namespaces that the caller can read. */
export function serviceSearchEndpoint({ serviceQueries }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /services/search',
    parse({ params }) {
      const except = optionalParam(params, 'exceptNamespaceId')
      return {
        search: optionalParam(params, 'search'),
        except: except === '' ? undefined : parseNamespaceId(except),
        limit: parseListLimit(params, SEARCH_LIMIT_DEFAULT, SEARCH_LIMIT_MAX),
      }
    },
    access: listsNamespaces,
    async handle(query, grant) {
      const refs = await serviceQueries.search(grant, query)
      const services = refs.map(({ namespace, group, name }) => ({ namespace, group, name }))
      return jsonReply({ services })
    },
  })
}

type StateFilter = NonNullable<ServiceListQuery['state']>

/**
 * All values of the `state` filter. Built from a record so that a missing state is a type error.
 */
const STATES = Object.values<StateFilter>({
  trouble: 'trouble',
  unhealthy: 'unhealthy',
  draining: 'draining',
  off: 'off',
  empty: 'empty',
} satisfies { readonly [Key in StateFilter]: Key })

function parseState(params: RequestParams): ServiceListQuery['state'] {
  const text = optionalParam(params, 'state')
  const state = STATES.find((candidate) => candidate === text)
  if (text === '' || state !== undefined) return state
  throw invalid(`state must be one of ${STATES.join(', ')}; got ${text}`)
}

/** Serializes a row of the service list. `zone` is the DNS zone appended to the service's name. */
export function serviceRowToJson(row: ServiceListRow, zone: string): ServiceSummaryJson {
  const { ref, well, unhealthy, draining, off, overridden, clients, changedAt, copiedFrom } = row
  return {
    group: ref.group,
    name: ref.name,
    dns: `${row.dns}.${zone}`,
    status: nameStatusToJson(worstStatusOf(row.statuses)),
    statuses: row.statuses.length > 1 ? row.statuses.map(nameStatusToJson) : undefined,
    well,
    wellSuperseded: row.superseded,
    unhealthy,
    pending: row.pending,
    draining,
    off,
    offDrained: row.offDrained,
    overridden,
    clients,
    changedAt: isoDateOrNull(changedAt),
    copiedFrom,
    canary: row.canary,
  }
}

export function nameStatusToJson({ since, ...status }: DatedStatus): NameStatusJson {
  return exactly({ ...status, since: isoDateOrNull(since) })
}
