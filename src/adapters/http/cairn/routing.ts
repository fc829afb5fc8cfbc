import { extraNameRef } from '../../../core/dns/compile/name-claims.ts'
import { optionalParam, parseDecimal, requiredParam } from '../../../core/nacos/params.ts'
import { parseMetadata } from '../../../core/nacos/parse-metadata.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { serviceNotFound } from '../../../core/registry/not-found.ts'
import { invalid } from '../../../kernel/errors.ts'
import { readsService, writesService } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { guardedEndpoint, guardToJson, parseGuard } from './guard.ts'
import { parseEdits } from './impact.ts'
import { jsonReply } from './json-replies.ts'
import { parseListLimit } from './limit-param.ts'
import { parsePrecondition } from '../precondition.ts'

/** The default and maximum number of instances in a response of GET /service/routing. */
const INSTANCES_MAX = 1_000

/** Returns the endpoint that computes each instance's share of every DNS name of a service. */
export function routingEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /service/routing',
    parse({ params }) {
      const text = optionalParam(params, 'metadata')
      const edits = optionalParam(params, 'instances')
      return {
        ref: parseServiceRef(params),
        metadata: text === '' ? undefined : parseMetadata(text, deps.limits.metadata),
        edit: edits === '' ? undefined : parseEdits(edits, deps).edit,
        limit: parseListLimit(params, INSTANCES_MAX, INSTANCES_MAX),
      }
    },
    access: readsService,
    async handle({ ref, metadata, edit, limit }, grant) {
      const view = await deps.serviceDetails.shares(grant, { metadata, edit }, limit)
      if (view === undefined) throw serviceNotFound()
      const { zone } = deps.dns()
      return jsonReply({
        total: view.total,
        names: view.names.map(({ label, ...routing }) => {
          const dns =
            label === undefined ? view.dns : deps.serviceQueries.nameOf(extraNameRef(ref, label))
          return { name: `${dns}.${zone}`, ...routing }
        }),
        instances: view.instances.map(({ ip, port, cluster, kind }, i) => {
          const isEphemeral = kind === 'ephemeral'
          return { ip, port, cluster, isEphemeral, shares: view.shares[i] ?? [] }
        }),
      })
    },
  })
}

/**
 * Returns the endpoint that sets a service's protect threshold. Unlike Nacos' PUT /service, it
 * keeps the service's metadata and selector.
 */
export function thresholdEndpoint(deps: HttpDeps): AnyEndpoint {
  const { naming, guardedChanges } = deps
  return guardedEndpoint(deps, {
    route: 'PUT /service/threshold',
    parse: (http) => ({
      protectThreshold: parseThreshold(requiredParam(http.params, 'protectThreshold')),
      ref: parseServiceRef(http.params),
      check: parsePrecondition(http.params),
      begin: parseGuard(http),
    }),
    access: writesService,
    async handle({ protectThreshold, check, begin }, grant) {
      const result = await guardedChanges.editService(grant, begin('other'), {
        intend: () => ({ editSettings: (before) => ({ ...before, protectThreshold }) }),
        write: (own) =>
          naming.services.updateService(own, { protectThreshold }, (before) =>
            check({ protectThreshold: before.protectThreshold }),
          ),
      })
      if (result.outcome === 'not_found') throw serviceNotFound()
      return jsonReply({ protectThreshold, ...guardToJson(deps, grant, result) })
    },
  })
}

export function parseThreshold(text: string): number {
  const threshold = parseDecimal(text)
  if (threshold >= 0 && threshold <= 1) return threshold
  throw invalid(`protectThreshold must be between 0 and 1, got ${threshold}`)
}
