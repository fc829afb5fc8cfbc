import { booleanParam } from '../../../core/nacos/params.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { admin } from '../auth-actions.ts'
import { jsonReply } from './json-replies.ts'

/**
 * Returns the endpoint for `cairn bridge status`, which reports the state of each bridge (a
 * synchronization link to a remote Nacos registry).
 */
export function bridgesEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /bridges',
    parse: ({ params }) => booleanParam(params, 'queryHolders', false),
    access: admin,
    handle: async (queryHolders, grant) =>
      jsonReply(await deps.bridgeStatuses.list(grant, queryHolders)),
  })
}

/**
 * Returns the endpoint that lists the clients that have not moved to Cairn yet and still subscribe
 * to services at a bridge's remote Nacos registry. Each call queries that registry once per
 * service.
 */
export function bridgeSubscribersEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /bridges/subscribers',
    parse: () => undefined,
    access: admin,
    handle: async (_, grant) => jsonReply(await deps.bridgeSubscribers.list(grant)),
  })
}
