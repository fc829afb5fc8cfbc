import { booleanParam, optionalParam } from '../../../core/nacos/params.ts'
import { parseMetadata } from '../../../core/nacos/parse-metadata.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { NO_METADATA } from '../../../core/registry/instance.ts'
import { writesService } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { AnyEndpoint } from '../endpoint.ts'
import { guardedEndpoint, guardToJson, parseRelease } from './guard.ts'
import { parseCheckEdit, reportCheckUpdate } from './health-checks.ts'
import { jsonReply } from './json-replies.ts'
import { parseThreshold } from './routing.ts'

/** Returns the endpoint behind `cairn service set`, which changes several keys in one write. */
export function policyEndpoint(deps: HttpDeps): AnyEndpoint {
  const { guardedChanges, limits } = deps
  return guardedEndpoint(deps, {
    route: 'PUT /service/policy',
    parse(http) {
      const { params } = http
      const metadata = optionalParam(params, 'metadata')
      const threshold = optionalParam(params, 'protectThreshold')
      return {
        ref: parseServiceRef(params),
        metadata: metadata === '' ? NO_METADATA : parseMetadata(metadata, limits.metadata),
        check: parseCheckEdit(params),
        protectThreshold: threshold === '' ? undefined : parseThreshold(threshold),
        isCreation: booleanParam(params, 'create', false),
        begin: parseRelease(http),
      }
    },
    access: writesService,
    async handle({ begin, isCreation, ...fields }, grant) {
      const policy = { ...fields, limits: limits.metadata }
      const edit = isCreation
        ? guardedChanges.ofServiceCreation(grant, policy)
        : guardedChanges.ofPolicy(policy)
      const result = await guardedChanges.editService(grant, begin('other'), edit)
      const { isChanged, check: update } = result.outcome
      return jsonReply({
        changed: isChanged,
        checkUpdate: policy.check && reportCheckUpdate(deps, grant, policy.check.cluster, update),
        ...guardToJson(deps, grant, result),
      })
    },
  })
}
