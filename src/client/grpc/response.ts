import type { GrpcPayload } from '../../core/nacos/grpc/payload.ts'
import { parseJsonObject } from '../../core/nacos/json.ts'
import { NacosError, type NacosErrorCode } from '../errors.ts'
import { getNumberField, getStringField, type ResponseFields } from '../json.ts'

/** An error response from the server to a gRPC request. */
export class GrpcResponseError extends Error {
  /**
   * The Nacos error code, such as 300 (not ready), 301 (unknown connection) or 403 (permission
   * denied).
   */
  readonly errorCode: number
  /**
   * True if the connection is unusable, because the server is still starting or no longer knows the
   * connection.
   */
  readonly isAboutConnection: boolean

  constructor(type: string, errorCode: number, message: string) {
    super(message)
    this.errorCode = errorCode
    this.isAboutConnection = type === 'ErrorResponse' && (errorCode === 300 || errorCode === 301)
  }

  toNacosError(server: string): NacosError {
    const message = `${server} rejected the request: ${this.message}`
    return new NacosError(codeOf(this.errorCode), message, { server, cause: this })
  }
}

/** The error code for a request type that the server has no handler for. */
const NO_HANDLER = 302

/** Returns true if the server rejected a request because it does not know the request type. */
export function isUnknownRequest(error: unknown): error is NacosError {
  const cause = error instanceof NacosError ? error.cause : undefined
  return cause instanceof GrpcResponseError && cause.errorCode === NO_HANDLER
}

function codeOf(errorCode: number): NacosErrorCode {
  if (errorCode === NO_HANDLER) return 'INVALID'
  if (errorCode === 403 || errorCode === 401) return 'DENIED'
  if (errorCode === 504) return 'TIMEOUT'
  return errorCode === 500 || errorCode === 503 || errorCode < 400 ? 'UNREACHABLE' : 'INVALID'
}

/**
 * Parses the JSON fields of a response. Throws a `GrpcResponseError` unless the result code is 200.
 */
export function parseGrpcResponse({ type, body }: GrpcPayload): ResponseFields {
  const fields = parseJsonObject(body) ?? new Map()
  const result = getNumberField(fields, 'resultCode')
  if (result === 200) return fields
  const errorCode = getNumberField(fields, 'errorCode') || result
  throw new GrpcResponseError(
    type,
    errorCode,
    getStringField(fields, 'message') || `${type} ${errorCode}`,
  )
}
