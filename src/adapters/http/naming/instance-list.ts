import {
  encodeHosts,
  encodeInstanceListParts,
  encodeOperatorHosts,
} from '../../../core/nacos/encode-list.ts'
import { parseListQuery, parseUdpPort } from '../../../core/nacos/parse-service.ts'
import { PUSHED_CACHE_MS } from '../../../core/nacos/push-packet.ts'
import * as texts from '../../../core/nacos/error-messages.ts'
import type { NamingClient } from '../../../core/registry/clients.ts'
import { groupedName } from '../../../core/registry/state.ts'
import { shareList } from '../../responses/shared-body.ts'
import { endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { ApiRequest } from '../messages/request.ts'
import type { HttpDeps } from '../dependencies.ts'
import { errorResultReply, resultReply, sharedReply } from '../messages/send.ts'
import { readsService } from '../auth-actions.ts'
import { NAMING_V1, type NamingApiVersion } from './api-version.ts'
import { BRIDGE_APP_NAME } from '../../../core/bridge/remote-instance.ts'
import { optionalParam } from '../../../core/nacos/params.ts'
import { isClientLibrary, rebuildsHeartbeats } from '../../../core/nacos/user-agent.ts'

/** Returns the v1 or v2 endpoint that lists a service's instances for clients. */
export function instanceListEndpoint(
  deps: HttpDeps,
  clusterParam: 'clusters' | 'clusterName',
  api: NamingApiVersion,
): AnyEndpoint {
  const { failOpen } = deps
  return endpoint({
    route: 'GET /instance/list',
    parse(request) {
      const isForBridge = optionalParam(request.params, 'app') === BRIDGE_APP_NAME
      const listener = pushTargetOf(request)
      const query = {
        ...parseListQuery(request.params, clusterParam),
        isForBridge,
        // Only a library asks for pushes, whatever its headers say.
        isForScript: listener === undefined && isFromScript(request),
        rebuildsHeartbeats: api === NAMING_V1 && rebuildsHeartbeats(request.agent),
        failOpen,
      }
      return { ref: query.ref, query, listener }
    },
    access: readsService,
    handle({ query, listener }, grant) {
      const service = query.isForBridge
        ? deps.naming.find(grant)
        : deps.naming.discover(grant, listener !== undefined)
      const isPushed = listener !== undefined && deps.pushes.subscribe(grant, query, listener)
      const cacheMs = isPushed ? PUSHED_CACHE_MS : deps.switches.current.defaultCacheMillis
      return sharedReply(
        api.wrap,
        shareList(
          encodeInstanceListParts(service, query, deps.listClock.now(), cacheMs, api === NAMING_V1),
        ),
      )
    },
  })
}

function isFromScript(request: ApiRequest): boolean {
  return !isClientLibrary(request.agent, request.header('client-version'))
}

/**
 * Returns the address to which instance list updates are pushed over UDP, or undefined if the
 * request has no `udpPort`. Uses the request's source IP instead of the `clientIP` parameter, so
 * that a client cannot direct pushes at other hosts.
 */
function pushTargetOf({ params, address, agent }: ApiRequest): NamingClient | undefined {
  const port = parseUdpPort(params)
  if (port === undefined) return undefined
  const ip = address.replace(/^::ffff:/, '')
  return { id: `${ip}:${port}#true`, ip, port, agent, app: '' }
}

/** Returns the v3 endpoint that lists instances as an array. */
export function instanceListEndpointV3(
  { naming, failOpen }: HttpDeps,
  caller: 'client' | 'operator',
): AnyEndpoint {
  return endpoint({
    route: 'GET /instance/list',
    parse: (request) => ({
      ...parseListQuery(request.params, 'clusterName'),
      isForScript: isFromScript(request),
      failOpen,
    }),
    access: readsService,
    handle(query, grant) {
      if (caller === 'client')
        return sharedReply(resultReply, shareList(encodeHosts(naming.discover(grant), query)))
      const service = naming.find(grant)
      if (service !== undefined)
        return sharedReply(resultReply, shareList(encodeOperatorHosts(service, query)))
      return errorResultReply(404, 30000, texts.serviceIsNotFound(groupedName(query.ref)))
    },
  })
}
