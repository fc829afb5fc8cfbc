import { integerParam, type RequestParams } from '../../../core/nacos/params.ts'
import { invalid } from '../../../kernel/errors.ts'

/** Default and maximum number of entries in a list response. */
export const LIST_LIMIT_MAX = 10_000

/**
 * Parses the `limit` parameter, the number of list entries to return. Throws if it is out of range.
 */
export function parseListLimit(
  params: RequestParams,
  fallback: number = LIST_LIMIT_MAX,
  max: number = LIST_LIMIT_MAX,
): number {
  const limit = integerParam(params, 'limit') ?? fallback
  if (limit >= 0 && limit <= max) return limit
  throw invalid(`limit must be between 0 and ${max}, got ${limit}`)
}
