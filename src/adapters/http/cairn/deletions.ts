import { resolveCluster } from '../../../core/nacos/find-instance.ts'
import { booleanParam } from '../../../core/nacos/params.ts'
import { parseInstanceAddress } from '../../../core/nacos/parse-instance.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { readsService, writesService } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { AnyEndpoint } from '../endpoint.ts'
import { guardedEndpoint, guardToJson, parseGuard } from './guard.ts'
import { jsonReply } from './json-replies.ts'
import type { ReadService, WriteService } from '../../../engine/auth/actions.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import { CairnError } from '../../../kernel/errors.ts'

/**
 * Returns the endpoints that delete an instance or a service. Those of Nacos' API have no guard.
 */
export function deletionEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  const { naming, guardedChanges } = deps
  const instance = guardedEndpoint(deps, {
    route: 'DELETE /instance',
    parse: (http) => ({
      ...parseInstanceAddress(http.params),
      isByOwnUnit: booleanParam(http.params, 'ownUnit', false),
      isDryRun: booleanParam(http.params, 'dryRun', false),
      begin: parseGuard(http),
    }),
    access: (input) => (input.isDryRun ? readsService : writesService)(input),
    async handle({ isDryRun, begin, ...address }, grant) {
      const cluster = resolveCluster(naming.find(grant), address)
      const edit = guardedChanges.ofInstanceDeletion({ ...address, cluster })
      const request = begin(address.isByOwnUnit ? 'way_out' : 'other')
      const result = isDryRun
        ? { report: await guardedChanges.previewEdit(grant, request, edit) }
        : await guardedChanges.editService(requireWriter(grant), request, edit)
      return jsonReply({ cluster, ...guardToJson(deps, grant, result) })
    },
  })
  const service = guardedEndpoint(deps, {
    route: 'DELETE /service',
    parse: (http) => ({
      ref: parseServiceRef(http.params),
      isDryRun: booleanParam(http.params, 'dryRun', false),
      begin: parseGuard(http),
    }),
    access: (input) => (input.isDryRun ? readsService : writesService)(input),
    async handle({ ref, isDryRun, begin }, grant) {
      const edit = guardedChanges.ofServiceDeletion()
      const request = begin('delete_service')
      const result = isDryRun
        ? {
            report: await guardedChanges.previewEdit(grant, request, edit),
            outcome: naming.find(grant)?.instances.list ?? [],
          }
        : await guardedChanges.editService(requireWriter(grant), request, edit)
      const mayRead = grant.may({ verb: 'read', subject: 'naming', ...ref })
      const instances = result.outcome.map(({ ip, port, cluster }) => ({ ip, port, cluster }))
      return jsonReply({ instances: mayRead ? instances : [], ...guardToJson(deps, grant, result) })
    },
  })
  return [instance, service]
}

/** Narrows the grant of a route whose dry run needs only read permission. */
function requireWriter(grant: Grant<ReadService | WriteService>): Grant<WriteService> {
  const writer = grant.toWrite(grant.action.service)
  if (writer !== undefined) return writer
  throw new CairnError('permission_denied', 'you may no longer write the service')
}
