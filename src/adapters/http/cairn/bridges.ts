import type { BridgeSubscribersJson, SubscriberJson } from '../../../api/bridges.ts'
import { booleanParam } from '../../../core/nacos/params.ts'
import { groupedName } from '../../../core/registry/state.ts'
import type { RemoteSubscriber } from '../../../engine/bridge/remote-subscribers.ts'
import { endpoint, simpleGet, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { HttpReply } from '../messages/send.ts'
import { admin } from '../auth-actions.ts'
import { jsonReply } from './json-replies.ts'

/**
 * Returns the endpoint for `cairn bridge status`, which reports the state of each bridge (a
 * synchronization link to a remote Nacos registry).
 */
export function bridgesEndpoint(deps: HttpDeps): AnyEndpoint {
  return endpoint({
    route: 'GET /bridges',
    parse: ({ params }) => booleanParam(params, 'queryHolders', false),
    access: admin,
    handle: async (queryHolders, grant) =>
      jsonReply(await deps.bridgeStatuses.list(grant, queryHolders)),
  })
}

/**
 * Maximum number of service names listed for each subscriber in the response of
 * `/bridges/subscribers`.
 */
const SERVICES_MAX = 20
/** Maximum number of subscribers listed per bridge. */
const SUBSCRIBERS_MAX = 1_000

/**
 * Returns the endpoint that lists the clients that have not moved to Cairn yet and still subscribe
 * to services at a bridge's remote Nacos registry. Each call queries that registry once per
 * service.
 */
export function bridgeSubscribersEndpoint(deps: HttpDeps): AnyEndpoint {
  const answer = async (): Promise<HttpReply> => {
    const byBridge = await deps.bridges.findSubscribers()
    return jsonReply(
      Array.from(byBridge, ([name, all]): BridgeSubscribersJson => {
        if (typeof all === 'string') return { name, fault: all, count: null, subscribers: [] }
        const subscribers = all.slice(0, SUBSCRIBERS_MAX).map(encodeSubscriber)
        return { name, fault: null, count: all.length, subscribers }
      }),
    )
  }
  return simpleGet('/bridges/subscribers', answer, admin)
}

function encodeSubscriber({
  address,
  agent,
  namespace,
  services,
}: RemoteSubscriber): SubscriberJson {
  const names = services.slice(0, SERVICES_MAX).map(groupedName)
  return { address, agent, namespace, count: services.length, services: names }
}
