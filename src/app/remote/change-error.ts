import type { ChangeErrorJson } from '../../api/definitions.ts'
import { CairnError, ERROR_CODES } from '../../kernel/errors.ts'
import { isObject } from '../../kernel/json.ts'

/** An error response that has more than a message, such as the risks of a refused change. */
export class ChangeError extends CairnError {
  readonly details: ChangeErrorJson

  constructor(error: CairnError, details: ChangeErrorJson) {
    super(error.code, error.message, { reason: error.reason })
    this.details = details
  }

  /** Converts the error that ends a response whose status has already been sent. */
  static fromJson(details: ChangeErrorJson): ChangeError {
    const code = ERROR_CODES.find((known) => known === details.code) ?? 'internal'
    const isTemporary = code === 'late' || code === 'timeout' || code === 'overloaded'
    return new ChangeError(
      new CairnError(isTemporary ? 'unavailable' : code, details.message),
      details,
    )
  }
}

export function hasDetails(body: unknown): body is ChangeErrorJson {
  return isObject(body) && ['reason', 'errors', 'applied'].some((field) => field in body)
}
