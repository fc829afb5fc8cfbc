import { parseImportMode } from '../../../core/nacos/parse-import.ts'
import { parseNewService, parseServiceRef } from '../../../core/nacos/parse-service.ts'
import * as texts from '../../../core/nacos/error-messages.ts'
import { groupedName, type ServiceRef } from '../../../core/registry/state.ts'
import { endpoint, mapMaybePromise, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { HttpReply } from '../messages/send.ts'
import { readsService, writesService } from '../auth-actions.ts'
import type { NamingApiVersion } from './api-version.ts'

/**
 * A function that parses the parameters of a service update. It varies by API version, because v1
 * requires more parameters than v2 and v3.
 */
type ParseUpdate = typeof parseNewService

export function serviceEndpoints(
  { naming, limits }: HttpDeps,
  api: NamingApiVersion,
  parseUpdate: ParseUpdate = parseNewService,
): readonly AnyEndpoint[] {
  const { success, failure } = api
  const missing = (ref: ServiceRef): HttpReply =>
    failure(21008, texts.serviceMissing(groupedName(ref)))
  const create = endpoint({
    route: 'POST /service',
    parse: ({ params }) => {
      return {
        ref: parseServiceRef(params),
        settings: parseNewService(params, limits.metadata),
        importMode: parseImportMode(params),
      }
    },
    access: writesService,
    handle: ({ ref, settings, importMode }, grant) =>
      mapMaybePromise(naming.services.createService(grant, settings, importMode), (outcome) => {
        if (outcome === 'created') return success
        return failure(21007, texts.serviceExists(groupedName(ref)))
      }),
  })
  const update = endpoint({
    route: 'PUT /service',
    parse: ({ params }) => {
      return {
        ref: parseServiceRef(params),
        settings: parseUpdate(params, limits.metadata),
        importMode: parseImportMode(params),
      }
    },
    access: writesService,
    handle: ({ ref, settings, importMode }, grant) =>
      mapMaybePromise(naming.services.replaceService(grant, settings, importMode), (outcome) => {
        return outcome === 'updated' ? success : missing(ref)
      }),
  })
  const remove = endpoint({
    route: 'DELETE /service',
    parse: ({ params }) => ({ ref: parseServiceRef(params) }),
    access: writesService,
    handle: ({ ref }, grant) =>
      mapMaybePromise(naming.services.deleteService(grant), (outcome) => {
        if (outcome === 'deleted') return success
        if (outcome === 'not_found') return missing(ref)
        return failure(21009, texts.serviceNotEmpty(groupedName(ref)))
      }),
  })
  const get = endpoint({
    route: 'GET /service',
    parse: ({ params }) => ({ ref: parseServiceRef(params) }),
    access: readsService,
    handle({ ref }, grant) {
      const service = naming.find(grant)
      return service === undefined ? api.serviceNotFound(ref) : api.wrap(api.service(service))
    },
  })
  return [create, update, remove, get]
}
