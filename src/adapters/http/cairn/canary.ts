import { optionalParam, type RequestParams } from '../../../core/nacos/params.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { CANARY_ACTIONS, type CanaryDecision } from '../../../core/routing/canary.ts'
import { invalid } from '../../../kernel/errors.ts'
import { writesService } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { AnyEndpoint } from '../endpoint.ts'
import { parsePrecondition } from '../precondition.ts'
import { jsonReply } from './json-replies.ts'
import { guardedEndpoint, guardToJson, parseGuard } from './guard.ts'
import { serviceNotFound } from '../../../core/registry/not-found.ts'
import { SPLIT_KEY } from '../../../core/registry/routing.ts'

/** Returns the endpoint that promotes or rolls back a canary, or removes its split afterwards. */
export function canaryEndpoint(deps: HttpDeps): AnyEndpoint {
  const { metadataEdits, guardedChanges, naming } = deps
  return guardedEndpoint(deps, {
    route: 'PUT /service/canary',
    parse: (http) => ({
      ref: parseServiceRef(http.params),
      decision: parseDecision(http.params),
      check: parsePrecondition(http.params),
      begin: parseGuard(http),
    }),
    access: writesService,
    async handle({ decision, check, begin }, grant) {
      const request = begin(decision.action === 'rollback' ? 'way_out' : 'other')
      const result = await guardedChanges.editService(grant, request, {
        intend({ settings }) {
          if (naming.find(grant) === undefined) throw serviceNotFound()
          check({ split: settings.metadata.get(SPLIT_KEY) ?? '' })
          return { canary: decision }
        },
        write: (own) => metadataEdits.endCanary(own, decision, (split) => check({ split })),
      })
      const { before, after, owners } = result.outcome
      const outcome = { changed: before !== after, split: after, previous: before, owners }
      return jsonReply({ ...outcome, ...guardToJson(deps, grant, result) })
    },
  })
}

export function parseDecision(params: RequestParams): CanaryDecision {
  const action = CANARY_ACTIONS.find((name) => name === optionalParam(params, 'decision'))
  if (action === undefined) throw invalid(`decision must be one of ${CANARY_ACTIONS.join(', ')}`)
  return { action, selector: optionalParam(params, 'selector') }
}
