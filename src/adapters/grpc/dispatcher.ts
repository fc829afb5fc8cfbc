import {
  grpcFailure,
  grpcErrorResponse,
  grpcSuccess,
  requiredFieldsOf,
} from '../../core/nacos/grpc/response.ts'
import { parseReportedAddress } from '../../core/nacos/grpc/setup.ts'
import { JsonBody } from '../../core/nacos/body.ts'
import { CairnError, invalid } from '../../kernel/errors.ts'
import type { SharedBody } from '../responses/shared-body.ts'
import type { GrpcConnection } from './connection.ts'
import type { AnyGrpcEndpoint } from './endpoint.ts'
import { grpcConfigEndpoints } from './endpoints/config.ts'
import { coreEndpoints } from './endpoints/health-check.ts'
import { fuzzyEndpoints } from './endpoints/fuzzy.ts'
import { namingEndpoints } from './endpoints/naming.ts'
import { unsupportedEndpoints } from './endpoints/unsupported.ts'
import type { GrpcDeps } from './dependencies.ts'
import type { GrpcPayload } from '../../core/nacos/grpc/payload.ts'

export interface UnaryRequest extends GrpcPayload {
  /**
   * Identifies the latest server event-loop stall that is known to have ended before the client
   * sent this request. Used to reject requests that waited in a buffer during a later stall.
   */
  readonly sentAfter: number
  /** Returns true if the client has given the request up. */
  readonly isAbandoned?: (() => boolean) | undefined
}

export interface Response {
  readonly type: string
  readonly body: string | SharedBody
}

/** Nacos request types that only cluster members may send, on a separate port. */
const CLUSTER_REQUESTS = new Set([
  'MemberReportRequest',
  'DistroDataRequest',
  'ConfigChangeClusterSyncRequest',
  'ServerLoaderInfoRequest',
  'ServerReloadRequest',
])

/** Builds an `ErrorResponse`. Clients reconnect on code 301 and retry on other codes. */
function errorResponse(errorCode: number, message: string): Response {
  return { type: 'ErrorResponse', body: grpcFailure(errorCode, message) }
}

/**
 * Returns whether an error rejected a request as stale, because it may have waited during a server
 * stall. Clients immediately resend such a request if they still need the result.
 */
function isStale(thrown: unknown): thrown is CairnError {
  return thrown instanceof CairnError && thrown.code === 'late'
}

/** Dispatches unary gRPC requests to their endpoints. */
export class GrpcDispatcher {
  readonly #deps: GrpcDeps
  readonly #endpoints: ReadonlyMap<string, AnyGrpcEndpoint>

  constructor(deps: GrpcDeps) {
    this.#deps = deps
    const endpoints = [
      ...coreEndpoints(),
      ...namingEndpoints(deps),
      ...grpcConfigEndpoints(deps),
      ...fuzzyEndpoints(deps),
      ...unsupportedEndpoints(),
    ]
    this.#endpoints = new Map(endpoints.map((endpoint) => [endpoint.type, endpoint]))
  }

  dispatch(message: UnaryRequest, connection: GrpcConnection): Response | Promise<Response> {
    const { type } = message
    // This is the only request allowed before setup. Its body is ignored.
    if (type === 'ServerCheckRequest') {
      const fields = `,"connectionId":"${connection.id}","supportAbilityNegotiation":true`
      return { type: 'ServerCheckResponse', body: grpcSuccess(fields) }
    }
    if (CLUSTER_REQUESTS.has(type))
      return errorResponse(502, ` invoke ${type} from sdk is forbidden`)
    const endpoint = this.#endpoints.get(type)
    if (endpoint === undefined) return errorResponse(302, 'RequestHandler Not Found')
    // Instances registered by a closed connection would never be removed.
    if (connection.setup === undefined || !connection.isOpen) {
      return errorResponse(301, 'Connection is unregistered.')
    }
    return this.#serve(endpoint, message, connection)
  }

  /** Returns the metric label for a request type, or `unknown` for an unrecognized type. */
  labelOf(type: string): string {
    return this.#endpoints.has(type) || type === 'ServerCheckRequest' ? type : 'unknown'
  }

  #serve(
    endpoint: AnyGrpcEndpoint,
    { body: text, headers, clientIp, sentAfter, isAbandoned, isGarbled }: UnaryRequest,
    connection: GrpcConnection,
  ): Response | Promise<Response> {
    const respond = (body: Response['body']): Response => ({ type: endpoint.response, body })
    const fail = (thrown: unknown): Response =>
      isStale(thrown)
        ? errorResponse(503, thrown.message)
        : respond(this.#errorBody(thrown, endpoint, connection))
    try {
      if (isGarbled === true) throw invalid('the request body is not valid UTF-8')
      const body = endpoint.hasBody ? JsonBody.parse(text) : JsonBody.EMPTY
      if (body === undefined)
        return errorResponse(502, 'errCode: 101, errMsg: Nacos deserialize failed.  ')
      const reportedAddress = parseReportedAddress(clientIp)
      const address = reportedAddress ?? connection.setup?.address ?? connection.address
      const socketAddress = reportedAddress === undefined ? connection.address : undefined
      const connectionTag = connection.setup?.tag ?? ''
      const request = {
        body,
        headers,
        address,
        socketAddress,
        connectionTag,
        sentAfter,
        isAbandoned,
      }
      const result = endpoint.serve(request, this.#deps, connection)
      return result instanceof Promise ? result.then(respond, fail) : respond(result)
    } catch (thrown) {
      return fail(thrown)
    }
  }

  /**
   * Builds the JSON body for a failed request. The body is sent under the endpoint's normal
   * response type, because clients retry forever after a generic `ErrorResponse`.
   */
  #errorBody(
    thrown: unknown,
    { type, response }: AnyGrpcEndpoint,
    connection: GrpcConnection,
  ): string {
    const fields = requiredFieldsOf(response)
    if (thrown instanceof CairnError) {
      if (thrown.code === 'permission_denied') connection.deniedAt ??= this.#deps.clock.now()
      this.#deps.onRefusal?.(thrown, type)
      return grpcErrorResponse(thrown, fields)
    }
    this.#deps.onError(thrown, type)
    return grpcFailure(500, 'internal error', fields)
  }
}
