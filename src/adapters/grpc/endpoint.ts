import type { JsonBody } from '../../core/nacos/body.ts'
import type { Authorizer, Grant } from '../../engine/auth/authorizer.ts'
import type { Action } from '../../engine/auth/actions.ts'
import type { Credentials } from '../../engine/auth/authenticator.ts'
import type { DnsBarrier } from '../../engine/naming/dns-barrier.ts'
import type { SharedBody } from '../responses/shared-body.ts'
import type { GrpcConnection } from './connection.ts'

const HEADER_NAMES = [
  'authorization',
  'accesstoken',
  'ak',
  'spas-accesskey',
  'username',
  'password',
  'vipserver-tag',
] as const
/** The headers that endpoints read. The others are not decoded. */
export const REQUEST_HEADERS: ReadonlySet<string> = new Set(HEADER_NAMES)

interface RequestHeaders {
  get(name: (typeof HEADER_NAMES)[number]): string | undefined
}

/** The JSON body of a gRPC response, available immediately or later. */
export type GrpcResult = string | SharedBody | Promise<string | SharedBody>

/** A gRPC request before its endpoint has parsed it. */
export interface GrpcRequest {
  readonly body: JsonBody
  readonly headers: RequestHeaders
  /**
   * The IP address that the client reports, or else its socket address. Used only to decide whether
   * the client gets the beta release of a config.
   */
  readonly address: string
  /** The socket address, or undefined if the request itself reports an address. */
  readonly socketAddress: string | undefined
  /** The tag in the labels of the client's connection, or '' if they have none. */
  readonly connectionTag: string
  /**
   * Identifies the latest server event-loop stall that is known to have ended before the client
   * sent this request. Used to reject requests that waited in a buffer during a later stall.
   */
  readonly sentAfter: number
  /** Returns true if the client has given the request up. */
  readonly isAbandoned?: (() => boolean) | undefined
}

/** Defines one gRPC request type: how it is parsed, the action to authorize, and its handler. */
export interface GrpcEndpoint<Input, W extends Action> {
  readonly type: `${string}Request`
  readonly response: `${string}Response`
  /** If false, the request body is ignored and not parsed. */
  readonly hasBody?: false
  parse(request: GrpcRequest): Input
  access(input: NoInfer<Input>): W
  handle(input: NoInfer<Input>, grant: Grant<W>, connection: GrpcConnection): GrpcResult
}

/** A type-erased gRPC endpoint, so that all request types fit in one map. */
export interface AnyGrpcEndpoint {
  readonly type: string
  readonly response: string
  readonly hasBody: boolean
  serve(request: GrpcRequest, gates: GrpcGates, connection: GrpcConnection): GrpcResult
}

/** The parts of the engine that every request passes. */
interface GrpcGates {
  readonly access: Authorizer
  readonly dnsBarrier: DnsBarrier
}

export function grpcEndpoint<Input, W extends Action>(
  spec: GrpcEndpoint<Input, W>,
): AnyGrpcEndpoint {
  return {
    type: spec.type,
    response: spec.response,
    hasBody: spec.hasBody ?? true,
    serve(request, { access, dnsBarrier }, connection) {
      const input = spec.parse(request)
      const credentials = credentialsOf(request.headers, connection)
      const action = spec.access(input)
      const handle = (grant: Grant<W>): GrpcResult => {
        connection.isAdmitted ||= action.action !== 'open'
        return dnsBarrier.hold(action, spec.handle(input, grant, connection))
      }
      const grant = access.authorize(
        action,
        connection.address,
        credentials,
        request.sentAfter,
        request.isAbandoned,
      )
      return grant instanceof Promise ? grant.then(handle) : handle(grant)
    },
  }
}

/**
 * Applies `format` to a value or to the result of a promise. A plain value is formatted
 * synchronously.
 */
export function formatResult<Outcome>(
  outcome: Outcome | Promise<Outcome>,
  format: (outcome: Outcome) => string | SharedBody,
): GrpcResult {
  return outcome instanceof Promise ? outcome.then(format) : format(outcome)
}

const BEARER = 'Bearer '

function credentialsOf(
  headers: RequestHeaders,
  { clientInfo, identity }: GrpcConnection,
): Credentials {
  const authorization = headers.get('authorization') ?? ''
  const token = authorization.startsWith(BEARER) ? authorization.slice(BEARER.length) : ''
  return {
    token: token || (headers.get('accesstoken') ?? ''),
    username: headers.get('username') ?? '',
    password: headers.get('password') ?? '',
    program: clientInfo.agent,
    front: 'grpc',
    hasAccessKey: Boolean(headers.get('spas-accesskey') || headers.get('ak')),
    client: identity,
  }
}
