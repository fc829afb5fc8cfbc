import { CairnError, type ErrorCode } from '../../kernel/errors.ts'
import { jsonString } from './json.ts'
import * as messages from './error-messages.ts'

/** The result codes of the v2 and v3 APIs, with their messages. */
const MESSAGES = {
  0: 'success',
  10000: 'parameter missing',
  10001: 'access denied',
  20002: 'parameter validate error',
  20004: 'resource not found',
  20005: 'resource conflict',
  21000: 'service name error',
  21001: 'weight error',
  21002: 'instance metadata error',
  21003: 'instance not found',
  21004: 'instance error',
  21006: 'selector error',
  21007: 'service already exist',
  21008: 'service not exist',
  21009: 'service delete failure',
  22000: 'illegal namespace',
  22001: 'namespace not exist',
  22002: 'namespace already exist',
  23000: 'illegal state',
  30000: 'server error',
  40001: 'API function disabled.',
  100001: 'the target namespace does not exist',
  100005: 'the file is missing or empty',
  100006: 'No configuration selected',
} as const

export type ResultCode = keyof typeof MESSAGES

/** An invalid request for which v2 and v3 have a specific result code. */
export class ResultError extends CairnError {
  readonly result: ResultCode

  constructor(result: ResultCode, message: string) {
    super('invalid_argument', message)
    this.result = result
  }
}

/** A required parameter is missing. The message is that of v1. Other API versions rephrase it. */
export class MissingParamError extends ResultError {
  readonly param: string

  constructor(param: string) {
    super(10000, messages.isRequired(param))
    this.param = param
  }
}

/** The default Nacos result code for each error code. */
export const RESULT_CODE: Readonly<Record<ErrorCode, ResultCode>> = {
  invalid_argument: 20002,
  unauthenticated: 10001,
  permission_denied: 10001,
  not_found: 20004,
  already_exists: 20005,
  conflict: 20005,
  too_large: 20002,
  limited: 30000,
  overloaded: 30000,
  unavailable: 30000,
  late: 30000,
  timeout: 30000,
  internal: 30000,
}

export function resultMessage(code: ResultCode): string {
  return MESSAGES[code]
}

/** Wraps `data`, which is already JSON, in the response envelope of v2 and v3. */
export function resultJson(code: ResultCode, data: string): string {
  return `{"code":${code},"message":${jsonString(MESSAGES[code])},"data":${data}}`
}
