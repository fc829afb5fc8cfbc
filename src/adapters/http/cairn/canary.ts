import { optionalParam, type RequestParams } from '../../../core/nacos/params.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { CANARY_ACTIONS, type CanaryDecision } from '../../../core/routing/canary.ts'
import { invalid } from '../../../kernel/errors.ts'
import { writesService } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { parsePrecondition } from '../precondition.ts'
import { jsonReply } from './json-replies.ts'

/** Returns the endpoint that promotes or rolls back a canary, or removes its split afterwards. */
export function canaryEndpoint({ metadataEdits }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'PUT /service/canary',
    parse: ({ params }) => ({
      ref: parseServiceRef(params),
      decision: parseDecision(params),
      check: parsePrecondition(params),
    }),
    access: writesService,
    async handle({ decision, check }, grant) {
      const { before, after, owners } = await metadataEdits.endCanary(grant, decision, (split) => {
        check({ split })
      })
      const changed = before !== after
      return jsonReply({ changed, split: after, previous: before, owners })
    },
  })
}

export function parseDecision(params: RequestParams): CanaryDecision {
  const action = CANARY_ACTIONS.find((name) => name === optionalParam(params, 'decision'))
  if (action === undefined) throw invalid(`decision must be one of ${CANARY_ACTIONS.join(', ')}`)
  return { action, selector: optionalParam(params, 'selector') }
}
