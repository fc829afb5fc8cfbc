import type { ServiceResponse, InstanceJson } from '../../../api/services.ts'
import { isStaged } from '../../../core/registry/owners.ts'
import { policyName } from '../../../core/releases/policy.ts'
import { extraNameRef } from '../../../core/dns/compile/name-claims.ts'
import { encodeLabel } from '../../../core/dns/labels.ts'
import { resolveInstanceKey } from '../../../core/nacos/find-instance.ts'
import { parseMetadataChange } from '../../../core/nacos/parse-metadata-change.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { parseWeights } from '../../../core/nacos/parse-weights.ts'
import { hasRoleCheck } from '../../../core/registry/clusters.ts'
import { formatSelector, usesRoles } from '../../../core/registry/routing.ts'
import type { ServiceSettings, RegistryService } from '../../../core/registry/state.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { ReadService, WriteService } from '../../../engine/auth/actions.ts'
import type { InstanceView, ServiceView } from '../../../engine/queries/service-details.ts'
import { serviceNotFound } from '../../../core/registry/not-found.ts'
import { apiEndpoint, type AnyEndpoint, type RouteReply } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { readsService, writesService } from '../auth-actions.ts'
import { instanceDrainToJson } from './drain.ts'
import { LIST_LIMIT_MAX, parseListLimit } from './limit-param.ts'
import { overrideToJson, addressOverridesToJson } from './override.ts'
import { serviceRowToJson } from './service-list.ts'
import {
  isoDateOrNull,
  stringifyRows,
  jsonReply,
  isoDate,
  listReply,
  withIsoSince,
} from './json-replies.ts'
import { serviceRoutingOf } from '../../../core/routing/imported-routes.ts'
import {
  isDisabledByDrain,
  isHostDrained,
  drainedAtOf,
} from '../../../core/registry/rules/apply-rules.ts'
import { withUnderscores } from '../../../core/dns/display-name.ts'
import { exactly } from './exact-fields.ts'
import { guardedEndpoint, parseGuard } from './guard.ts'
import type { MetadataChange } from '../../../engine/releases/metadata-edits.ts'
import type { WeightChange } from '../../../engine/rules/overrides.ts'

/**
 * Returns the endpoint that describes one service and its instances. Each instance has its state,
 * the reason for that state, and the times of scheduled changes such as its removal.
 */
export function serviceEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /service',
    parse: ({ params }) => ({ ref: parseServiceRef(params), limit: parseListLimit(params) }),
    access: readsService,
    handle: ({ limit }, grant) => serviceReply(deps, grant, limit),
  })
}

async function serviceReply(
  deps: HttpDeps,
  grant: Grant<ReadService | WriteService>,
  limit: number = LIST_LIMIT_MAX,
): Promise<RouteReply<'GET /service'>> {
  const view = await deps.serviceDetails.get(grant, limit)
  if (view === undefined) throw serviceNotFound()
  const { zone } = deps.dns()
  const { ref, settings } = view.service
  const head: Omit<ServiceResponse, 'instances'> = {
    ...serviceRowToJson(view.row, zone),
    isFailOpen: view.isFailOpen,
    isAtThreshold: view.isAtThreshold || undefined,
    graceMs: view.graceMs,
    unescapedDns: withUnderscores(ref, `${view.row.dns}.${zone}`),
    metadata: Object.fromEntries(settings.metadata),
    protectThreshold: settings.protectThreshold,
    usesRoles: usesRoles(settings),
    hasRoleCheck: hasRoleCheck(settings),
    superseded: deps.roles.records.find(ref)?.record.superseded ?? [],
    owners: ownersOf(settings),
    names: [...dnsNamesOf(view, `${view.row.dns}.${zone}`), ...extraNamesOf(view, zone, deps)],
    aliases: deps.aliasTargets.listAliases(grant, ref),
    route: view.route,
    invalidMetadata: view.invalidMetadata.length > 0 ? view.invalidMetadata : undefined,
    overrides: addressOverridesToJson(deps.rules.listOfService(ref)),
  }
  const instances = await stringifyRows(deps.clock, view.instances, instanceToJson)
  return listReply(head, 'instances', instances)
}

/**
 * Lists the DNS names under which a service can be queried, with the kind of result each returns.
 */
function dnsNamesOf({ service }: ServiceView, name: string): ServiceResponse['names'] {
  const { clusters } = service.instances
  const labels =
    clusters.size > 1 ? [...clusters].map((cluster) => encodeLabel(cluster, 'cluster')) : []
  return exactly([
    { name, finds: 'some' },
    { name: `_all.${name}`, finds: 'all' },
    // Ports are returned in SRV records.
    { name, finds: 'ports' },
    ...[...new Set(labels)].map((label) => ({
      name: `_c-${label}.${name}`,
      finds: 'cluster' as const,
    })),
  ])
}

function ownersOf({ owners = [] }: ServiceSettings): ServiceResponse['owners'] {
  // The entry without a name holds the policy of owners that have left.
  return exactly(
    owners
      .filter(({ name }) => name !== '')
      .map(({ name, claims }) => ({ name, keys: claims.map(([key]) => policyName(key)) })),
  )
}

function extraNamesOf(
  { service }: ServiceView,
  zone: string,
  { serviceQueries }: HttpDeps,
): ServiceResponse['names'] {
  return exactly(
    [...serviceRoutingOf(service).names].map(([label, { steps }]) => ({
      name: `${serviceQueries.nameOf(extraNameRef(service.ref, label))}.${zone}`,
      finds: 'route',
      steps: steps.map(formatSelector),
    })),
  )
}

function instanceToJson(view: InstanceView): InstanceJson {
  const { ip, port, cluster, weight, kind, metadata, since, drain, copiedFrom } = view.instance
  // `error` explains `reason`, so a drained instance has none.
  const cause = view.state === 'unhealthy' ? view.failure : undefined
  return {
    ip,
    port,
    cluster,
    weight,
    isEphemeral: kind === 'ephemeral',
    copiedFrom,
    metadata: Object.fromEntries(metadata),
    state: view.state,
    reason: view.reason ?? null,
    failure: view.failure && withIsoSince(view.failure),
    error: cause?.error ?? null,
    waitedMs: cause?.waitedMs,
    refused: view.refused,
    since: isoDate(since),
    drainedAt: isoDateOrNull(drainedAtOf(view.instance)) ?? undefined,
    heardAt: isoDateOrNull(view.lastSeenAt),
    removedAt: isoDateOrNull(view.removedAt),
    isUnchecked: view.isUnchecked || undefined,
    isCheckSkipped: view.isCheckSkipped || undefined,
    isStaged: (view.reason === 'weight_zero' && isStaged(view.instance)) || undefined,
    isLeftUnhealthy: view.isLeftUnhealthy || undefined,
    isDrained: isDisabledByDrain(view.instance) || undefined,
    isHostDrained: isHostDrained(view.instance) || undefined,
    drain: instanceDrainToJson(drain),
    override: overrideToJson(view.instance),
    share: view.share,
    excluded: view.excluded,
    part: view.part,
    role: view.role,
    client: view.client,
  }
}

/**
 * Returns the endpoint that sets several instance weights in one change. Responds 409 if any of
 * them was changed concurrently.
 */
export function weightsEndpoint(deps: HttpDeps): AnyEndpoint {
  const { naming, overrides, guardedChanges } = deps
  return guardedEndpoint(deps, {
    route: 'PUT /service/weights',
    parse: (request) => ({ begin: parseGuard(request), ...parseWeights(request.text()) }),
    access: writesService,
    async handle({ weights, begin }, grant) {
      const listChanges = (service: RegistryService | undefined): readonly WeightChange[] =>
        weights.map(({ address, from, to }) => ({
          key: resolveInstanceKey(service, address),
          from,
          to,
        }))
      await guardedChanges.editService(grant, begin('other'), {
        addresses: weights.map(({ address }) => address),
        intend(service) {
          const changes = listChanges(service)
          // The write reports a weight that somebody else has changed.
          if (changes.some(({ key, from }) => service.instances.get(key)?.weight !== from))
            return {}
          const byKey = new Map(changes.map(({ key, to }) => [key, to]))
          return { edit: (one) => ({ ...one, weight: byKey.get(one.key) ?? one.weight }) }
        },
        write: (own) => overrides.setWeights(own, listChanges(naming.find(own))),
      })
      return serviceReply(deps, grant)
    },
  })
}

/**
 * Returns the endpoint that replaces all metadata of a service or instance. Responds 409 if the
 * metadata has changed since the client read it.
 */
export function metadataEndpoint(deps: HttpDeps): AnyEndpoint {
  const { naming, metadataEdits, guardedChanges, limits } = deps
  return guardedEndpoint(deps, {
    route: 'PUT /service/metadata',
    parse: (request) => ({
      begin: parseGuard(request),
      ...parseMetadataChange(request.text(), limits.metadata),
    }),
    access: writesService,
    async handle({ address, from, to, begin }, grant) {
      const toChange = (service: RegistryService | undefined): MetadataChange => {
        return { key: address && resolveInstanceKey(service, address), from, to }
      }
      await guardedChanges.editService(grant, begin('other'), {
        addresses: address && [address],
        intend: (service) => metadataEdits.intend(service, toChange(service)),
        write: (own) => metadataEdits.set(own, toChange(naming.find(own))),
      })
      return serviceReply(deps, grant)
    },
  })
}

/** Returns the endpoint that lists a service's clients on all members. */
export function serviceClientsEndpoint({ serviceClients }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /service/clients',
    parse: ({ params }) => ({ ref: parseServiceRef(params) }),
    access: readsService,
    async handle(_input, grant) {
      const { clients, isWhole } = await serviceClients.list(grant)
      const rows = clients.map(({ ip, port, reportedIp, app, agent, since }) => {
        const at = since === undefined ? null : new Date(since * 1_000).toISOString()
        return { ip, port, reportedIp, app, agent, since: at }
      })
      return jsonReply({ isWhole, clients: rows })
    },
  })
}
