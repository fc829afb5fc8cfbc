import type { CairnError, ErrorCode } from '../../../kernel/errors.ts'
import { jsonString } from '../json.ts'

/** A success response without further fields and the closing brace. */
export const GRPC_SUCCESS_START = '{"resultCode":200,"errorCode":0,"success":true'

/**
 * Encodes a success response for all clients: Java reads `resultCode`, Python `errorCode` and Go
 * `success`. `fields` is extra JSON, each field preceded by a comma. Values must not be null, which
 * Python rejects.
 */
export function grpcSuccess(fields: string = ''): string {
  return `${GRPC_SUCCESS_START}${fields}}`
}

export function grpcFailure(errorCode: number, message: string, fields: string = ''): string {
  const text = jsonString(message.slice(0, MESSAGE_MAX))
  const codes = `"resultCode":500,"errorCode":${errorCode}`
  return `{${codes},"success":false,"message":${text}${fields}}`
}

/**
 * By response type, the fields that a failure must have too. The Rust and Python clients decode a
 * response before they look at its result. If a field without a default is missing, they report a
 * decoding error in place of the server's reason.
 *
 * Rust also requires `serviceInfo`. Failures omit it, as in Nacos, because a client that overlooks
 * the result would take an empty list for the truth.
 */
const REQUIRED_FIELDS: ReadonlyMap<string, string> = new Map([
  ['ConfigQueryResponse', ',"lastModified":0,"beta":false'],
  ['ServiceListResponse', ',"count":0,"serviceNames":[]'],
])

/** Returns the `fields` that `grpcFailure` needs for a response of this type. */
export function requiredFieldsOf(responseType: string): string {
  return REQUIRED_FIELDS.get(responseType) ?? ''
}

/** Maximum length of an error message, since some quote client input. */
const MESSAGE_MAX = 1_000

/**
 * Nacos' error number for each error code. 300 and 301 are avoided because they make clients
 * reconnect.
 */
const ERROR_CODE: Readonly<Record<ErrorCode, number>> = {
  invalid_argument: 400,
  unauthenticated: 403,
  permission_denied: 403,
  not_found: 404,
  already_exists: 409,
  conflict: 409,
  too_large: 400,
  limited: 503,
  overloaded: 503,
  unavailable: 500,
  late: 503,
  timeout: 500,
  internal: 500,
}

/**
 * Encodes an error as a gRPC failure response. Messages that imitate Nacos' parameter check,
 * recognized by their trailing newline, get the prefix `Param check invalid:`.
 */
export function grpcErrorResponse({ code, message }: CairnError, fields: string): string {
  const text = message.endsWith('\n') ? `Param check invalid:${message.trimEnd()}` : message
  return grpcFailure(ERROR_CODE[code], text, fields)
}
