import { booleanParam } from '../../../core/nacos/params.ts'
import { parseInstance } from '../../../core/nacos/parse-instance.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { writesService } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { instanceIdentityToJson } from './instance-params.ts'
import { jsonReply } from './json-replies.ts'
import { parsePrecondition } from '../precondition.ts'
import { registeredSpelling } from '../../../core/nacos/find-instance.ts'

/** Returns the endpoint that registers a persistent instance and reports whether it changed. */
export function persistentInstanceEndpoint({ naming, checkTests, limits }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'PUT /instance',
    parse: ({ params }) => ({
      ref: parseServiceRef(params),
      instance: parseInstance(params, limits.metadata, 'persistent'),
      isPending: booleanParam(params, 'pending', false),
      isPendingIfChecked: booleanParam(params, 'pendingIfChecked', false),
      check: parsePrecondition(params),
    }),
    access: writesService,
    async handle({ ref, instance, isPending, isPendingIfChecked, check }, grant) {
      const ip = registeredSpelling(naming.find(grant), instance)
      // Another member may have just stored the check.
      const isChecked =
        isPendingIfChecked &&
        (await naming.afterSync(grant, () => checkTests.willCheck(grant, instance)))
      const spec = { ...instance, ip, pending: isPending || isChecked || undefined }
      const outcome = await naming.register(grant, spec, { check: (exists) => check({ exists }) })
      return jsonReply({
        ...instanceIdentityToJson(ref, spec),
        outcome,
        changed: outcome !== 'unchanged',
      })
    },
  })
}
