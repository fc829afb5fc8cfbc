import { GRPC_SUCCESS_START, grpcSuccess } from '../../../core/nacos/grpc/response.ts'
import {
  adaptServiceInfo,
  encodeQueriedServiceInfo,
  encodeServiceInfoParts,
  servicePageFields,
} from '../../../core/nacos/grpc/encode-naming.ts'
import {
  parseBatchRequest,
  parseInstanceRequest,
  parseServiceListRequest,
  parseServiceQueryRequest,
  parseSubscription,
} from '../../../core/nacos/grpc/parse-naming.ts'
import { serviceId, type ServiceRef } from '../../../core/registry/state.ts'
import type { ReadService, WriteService } from '../../../engine/auth/actions.ts'
import type { ListParts } from '../../../core/nacos/list-cache.ts'
import { shareList } from '../../responses/shared-body.ts'
import { grpcEndpoint, formatResult, type AnyGrpcEndpoint, type GrpcResult } from '../endpoint.ts'
import type { GrpcDeps } from '../dependencies.ts'
import { isBridge, ListPushes } from '../instance-list-pushes.ts'
import { registeredKey } from '../../../core/nacos/find-instance.ts'

interface HasService {
  readonly ref: ServiceRef
}

const reads = ({ ref }: HasService): ReadService => ({ action: 'read', service: ref })
const writes = ({ ref }: HasService): WriteService => ({ action: 'write', service: ref })

/**
 * Builds the permission-check input for registering instances. Only each instance's kind, IP and
 * port are copied, because the connection keeps the resulting grant in memory.
 */
function registerAction(
  service: ServiceRef,
  instances: NonNullable<WriteService['alive']>,
): WriteService {
  const alive = instances.map(({ kind, ip, port }) => ({ kind, ip, port }))
  return { action: 'write', service, alive }
}

export function namingEndpoints(deps: GrpcDeps): readonly AnyGrpcEndpoint[] {
  const lists = new ListPushes(deps)
  return [
    instance(deps),
    batch(deps),
    persistent(deps),
    query(deps),
    subscribe(deps, lists),
    list(deps),
  ]
}

/**
 * Returns the endpoint that registers and deregisters ephemeral instances. A connection holds one
 * registration per service, so registering again replaces the earlier one.
 */
function instance({ connections, naming, limits }: GrpcDeps): AnyGrpcEndpoint {
  return grpcEndpoint({
    type: 'InstanceRequest',
    response: 'InstanceResponse',
    parse: ({ body }) => parseInstanceRequest(body, 'ephemeral', limits.metadata),
    access: ({ ref, type, instance }) =>
      type === 'registerInstance' ? registerAction(ref, [instance]) : writes({ ref }),
    handle({ type, instance }, grant, connection) {
      const { id } = connection
      const result =
        type === 'registerInstance'
          ? connections.register(grant, id, [instance])
          : connections.deregister(grant, id, registeredKey(naming.find(grant), instance))
      if (type === 'registerInstance') connection.retainGrant(grant)
      return formatResult(result, () => grpcSuccess(`,"type":"${type}"`))
    },
  })
}

function batch({ connections, limits }: GrpcDeps): AnyGrpcEndpoint {
  return grpcEndpoint({
    type: 'BatchInstanceRequest',
    response: 'BatchInstanceResponse',
    parse: ({ body }) => parseBatchRequest(body, limits.metadata),
    access: ({ ref, instances }) => registerAction(ref, instances),
    handle({ instances }, grant, connection) {
      const result = connections.register(grant, connection.id, instances)
      connection.retainGrant(grant)
      return formatResult(result, () => grpcSuccess(',"type":"batchRegisterInstance"'))
    },
  })
}

/** Endpoint for persistent instances, which outlive their client's connection. */
function persistent({ naming, limits }: GrpcDeps): AnyGrpcEndpoint {
  return grpcEndpoint({
    type: 'PersistentInstanceRequest',
    response: 'InstanceResponse',
    parse: ({ body }) => parseInstanceRequest(body, 'persistent', limits.metadata),
    access: writes,
    handle({ type, instance }, grant) {
      const result =
        type === 'registerInstance'
          ? naming.register(grant, instance, { isFromLibrary: true })
          : naming.deregister(grant, registeredKey(naming.find(grant), instance))
      return formatResult<unknown>(result, () => grpcSuccess(`,"type":"${type}"`))
    },
  })
}

/** Builds a success response with `fields` and an instance list. */
function listResponse(
  fields: string,
  [before, hosts, after]: ListParts,
  agent: string,
): GrpcResult {
  const start = `${GRPC_SUCCESS_START}${fields},"serviceInfo":${before}`
  return shareList([start, hosts, `${adaptServiceInfo(after, agent)}}`])
}

function query({ naming, subscriptions, listClock, failOpen }: GrpcDeps): AnyGrpcEndpoint {
  return grpcEndpoint({
    type: 'ServiceQueryRequest',
    response: 'QueryServiceResponse',
    parse: ({ body }) => ({ ...parseServiceQueryRequest(body), failOpen }),
    access: reads,
    handle(request, grant, connection) {
      const info = encodeQueriedServiceInfo(naming.discover(grant), request, listClock.now())
      if (connection.watches > 0)
        subscriptions.recordResponse(connection.getWatch(serviceId(request.ref)))
      return listResponse('', info, connection.clientInfo.agent)
    },
  })
}

/** Endpoint for subscriptions. A second subscription to the same service replaces the first. */
function subscribe(
  { naming, subscriptions, listClock, failOpen }: GrpcDeps,
  lists: ListPushes,
): AnyGrpcEndpoint {
  return grpcEndpoint({
    type: 'SubscribeServiceRequest',
    response: 'SubscribeServiceResponse',
    parse: ({ body }) => parseSubscription(body),
    access: reads,
    handle({ ref, query: request, isSubscribe }, grant, connection) {
      const subscriber = lists.subscriber(connection, request)
      const name = subscriptions.sharedIdOf(ref)
      const previous = connection.getWatch(name)
      connection.setWatch(
        name,
        isSubscribe ? subscriptions.resubscribe(grant, subscriber, previous) : undefined,
      )
      if (isSubscribe) connection.retainGrant(grant)
      const variant = { ...request, isForBridge: isBridge(connection), failOpen }
      const info = encodeServiceInfoParts(naming.find(grant), variant, listClock.now())
      return listResponse(',"message":"success"', info, connection.clientInfo.agent)
    },
  })
}

function list({ naming }: GrpcDeps): AnyGrpcEndpoint {
  return grpcEndpoint({
    type: 'ServiceListRequest',
    response: 'ServiceListResponse',
    parse: ({ body }) => parseServiceListRequest(body),
    access: ({ namespace, group }) => ({ action: 'list', namespace, group }),
    handle: (request, grant) => grpcSuccess(servicePageFields(naming.list(grant), request)),
  })
}
