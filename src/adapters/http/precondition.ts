import { optionalParam, type RequestParams } from '../../core/nacos/params.ts'
import { CairnError, invalid } from '../../kernel/errors.ts'
import { isObject, parseJson, type JsonObject } from '../../kernel/json.ts'

/**
 * Throws `conflict` unless `current` has the values that the request expects. `current` is
 * undefined if the object does not exist. Call it inside the write, so that no change intervenes.
 */
export type Precondition = (current: JsonObject | undefined) => void

/** Parses the parameter `expected`, a JSON object with the values that the caller last read. */
export function parsePrecondition(params: RequestParams): Precondition {
  const text = optionalParam(params, 'expected')
  if (text === '') return () => undefined
  const expected = parseJson(text)
  if (!isObject(expected) || Array.isArray(expected)) {
    throw invalid('expected must be a JSON object')
  }
  return (current) => {
    const fields = Object.keys(expected)
    if (current !== undefined && fields.every((key) => isSame(current[key], expected[key]))) return
    const problem = 'the object has changed or was removed since you read it'
    throw new CairnError('conflict', `${problem}: nothing was changed`, { reason: 'stale_write' })
  }
}

/** Compares JSON values. The depth of the recursion is that of `stored`, not of the request. */
function isSame(stored: unknown, sent: unknown): boolean {
  if (!isObject(stored) || !isObject(sent)) return stored === sent
  return Object.keys({ ...stored, ...sent }).every((key) => isSame(stored[key], sent[key]))
}
