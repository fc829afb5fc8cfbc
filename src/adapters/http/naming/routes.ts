import { pageJson } from '../../../core/nacos/encode-config.ts'
import { SELECTOR_TYPES } from '../../../core/nacos/encode-service.ts'
import { optionalParam, parseFlag } from '../../../core/nacos/params.ts'
import { parseServiceUpdate } from '../../../core/nacos/parse-service.ts'
import { statusAllows } from '../../../core/nacos/status.ts'
import * as texts from '../../../core/nacos/error-messages.ts'
import { simpleGet, dispatchByParams, type AnyEndpoint } from '../endpoint.ts'
import { createErrorHandler, ENVELOPE_ERRORS, PLAIN_ERRORS } from '../errors.ts'
import { effectiveStatusOf, type HttpDeps } from '../dependencies.ts'
import { logLevelEndpoint } from '../log-level.ts'
import { rawJsonReply, resultReply, type HttpReply } from '../messages/send.ts'
import type { HttpRouter } from '../routes.ts'
import { heartbeatEndpoint, lightBeatEndpoint } from './heartbeat.ts'
import {
  catalogEndpointsV1,
  clusterInstancesEndpoint,
  serviceNamesEndpoint,
  serviceListEndpointV3,
} from './catalog.ts'
import { namingClientEndpoints, subscriberPageEndpoint } from './clients.ts'
import { namingHealthEndpoints } from './health.ts'
import {
  patchInstanceEndpoint,
  putInstanceEndpoint,
  registerEndpoint,
  deregisterEndpoint,
  getInstanceEndpoint,
  updateInstanceEndpoint,
} from './instance.ts'
import { instanceListEndpointV3, instanceListEndpoint } from './instance-list.ts'
import { batchMetadataEndpoints } from './metadata.ts'
import { OPERATOR_PREFIXES, namingMemberEndpoints, operatorEndpoints } from './operator.ts'
import { serviceEndpoints } from './service.ts'
import { NAMING_V1, NAMING_V2, NAMING_V3, type NamingApiVersion } from './api-version.ts'

/** Registers the naming routes of all API versions. */
export function namingRoutes(routes: HttpRouter, deps: HttpDeps): void {
  const add = (prefix: string, api: NamingApiVersion, endpoints: readonly AnyEndpoint[]): void => {
    const errors = createErrorHandler(deps, api === NAMING_V1 ? PLAIN_ERRORS : ENVELOPE_ERRORS)
    routes.add({ prefix, errors, reject: rejectWhileDown(deps, api) }, endpoints)
  }
  add('/nacos/v1/ns', NAMING_V1, endpointsV1(deps))
  add('/nacos/v2/ns', NAMING_V2, endpointsV2(deps))
  add('/nacos/v3/client/ns', NAMING_V3, clientEndpointsV3(deps))
  add('/nacos/v3/admin/ns', NAMING_V3, adminEndpointsV3(deps))
}

function rejectWhileDown(deps: HttpDeps, { failure }: NamingApiVersion) {
  return (method: string, route: string): HttpReply | undefined => {
    // A starting server serves what it has loaded, so only the route that reports the status fails.
    const status = route.endsWith('/metrics')
      ? effectiveStatusOf(deps)
      : (deps.switches.current.overriddenServerStatus ?? 'UP')
    // Switches stay reachable, so that an operator can re-enable a disabled server.
    if (statusAllows(status, method) || route.endsWith('/switches')) return undefined
    return failure(30000, texts.serverNotReady(status), 503)
  }
}

function endpointsV1(deps: HttpDeps): readonly AnyEndpoint[] {
  return [
    registerEndpoint(deps, NAMING_V1),
    putInstanceEndpoint(deps),
    patchInstanceEndpoint(deps),
    deregisterEndpoint(deps, NAMING_V1),
    getInstanceEndpoint(deps, NAMING_V1),
    instanceListEndpoint(deps, 'clusters', NAMING_V1),
    heartbeatEndpoint(deps, 'PUT'),
    heartbeatEndpoint(deps, 'POST'),
    ...batchMetadataEndpoints(deps, NAMING_V1),
    ...serviceEndpoints(deps, NAMING_V1, parseServiceUpdate),
    serviceNamesEndpoint(deps, 'doms'),
    subscriberPageEndpoint(deps, (count, _page, items) => {
      return rawJsonReply(`{"subscribers":[${items.join(',')}],"count":${count}}`)
    }),
    simpleGet('/service/selector/types', () => {
      return rawJsonReply(`{"code":200,"message":null,"data":${SELECTOR_TYPES}}`)
    }),
    ...catalogEndpointsV1(deps),
    ...namingHealthEndpoints(deps, NAMING_V1),
    ...OPERATOR_PREFIXES.flatMap((base) => operatorEndpoints(deps, base, NAMING_V1)),
    ...namingMemberEndpoints(deps),
  ]
}

function endpointsV2(deps: HttpDeps): readonly AnyEndpoint[] {
  return [
    registerEndpoint(deps, NAMING_V2),
    updateInstanceEndpoint(deps, 'PUT /instance', 'PUT', NAMING_V2),
    // As in Nacos, this endpoint and heartbeats respond without the envelope.
    {
      ...updateInstanceEndpoint(deps, 'PATCH /instance', 'PATCH', {
        ...NAMING_V2,
        success: NAMING_V1.success,
      }),
      isBare: true,
    },
    heartbeatEndpoint(deps, 'PUT'),
    deregisterEndpoint(deps, NAMING_V2),
    getInstanceEndpoint(deps, NAMING_V2),
    instanceListEndpoint(deps, 'clusterName', NAMING_V2),
    ...batchMetadataEndpoints(deps, NAMING_V2),
    ...serviceEndpoints(deps, NAMING_V2),
    serviceNamesEndpoint(deps, 'services'),
    clusterInstancesEndpoint(deps, 'instances'),
    ...namingClientEndpoints(deps),
    ...namingHealthEndpoints(deps, NAMING_V2),
    ...OPERATOR_PREFIXES.flatMap((base) => operatorEndpoints(deps, base, NAMING_V2)),
  ]
}

/** Returns the v3 naming endpoints for clients without gRPC. */
function clientEndpointsV3(deps: HttpDeps): readonly AnyEndpoint[] {
  const register = registerEndpoint(deps, NAMING_V3)
  const renew = lightBeatEndpoint(deps)
  return [
    dispatchByParams(
      'POST /instance',
      [[(params) => parseFlag(optionalParam(params, 'heartBeat'), false), renew]],
      register,
    ),
    deregisterEndpoint(deps, NAMING_V3),
    instanceListEndpointV3(deps, 'client'),
  ]
}

function adminEndpointsV3(deps: HttpDeps): readonly AnyEndpoint[] {
  return [
    registerEndpoint(deps, NAMING_V3),
    updateInstanceEndpoint(deps, 'PUT /instance', 'PUT', NAMING_V3),
    updateInstanceEndpoint(deps, 'PUT /instance/partial', 'PATCH', NAMING_V3),
    deregisterEndpoint(deps, NAMING_V3),
    getInstanceEndpoint(deps, NAMING_V3),
    instanceListEndpointV3(deps, 'operator'),
    ...batchMetadataEndpoints(deps, NAMING_V3),
    ...serviceEndpoints(deps, NAMING_V3),
    serviceListEndpointV3(deps),
    subscriberPageEndpoint(deps, (total, page, items) => resultReply(pageJson(total, page, items))),
    simpleGet('/service/selector/types', () => resultReply(SELECTOR_TYPES)),
    ...namingClientEndpoints(deps),
    ...namingHealthEndpoints(deps, NAMING_V3),
    ...operatorEndpoints(deps, '/ops', NAMING_V3),
    logLevelEndpoint(deps),
  ]
}
