import { invalid } from '../../../kernel/errors.ts'
import { isObject, requireNumber, type JsonObject } from '../../../kernel/json.ts'
import { CHECK_OPTIONS } from './check-options.ts'
import { checkTypeOf, isCheckerType, optionsOf } from './check-types.ts'
import type { Checker } from './checker.ts'

// Storage format of a health check. Release 8c63b976 skips a service's whole record if a cluster
// has a type other than TCP, HTTP, MYSQL or NONE, but it preserves unknown fields. A check that it
// cannot run is therefore stored as `{ type: 'TCP', extended: checker }`.

export function storedChecker(checker: Checker): object {
  const hasStatuses = checker.type === 'HTTP' && checker.statuses !== undefined
  const isExtended = hasStatuses || checkTypeOf(checker.type).since !== 'V0_2'
  return isExtended ? { type: 'TCP', extended: checker } : checker
}

/** Decodes a stored check, preserving fields written by a newer version. */
export function loadChecker(stored: JsonObject): Checker {
  const { type = 'TCP', extended } = stored
  const inner = type === 'TCP' && isObject(extended) ? readChecker(extended) : undefined
  const checker = inner ?? readChecker({ ...stored, type })
  if (checker === undefined) throw invalid('unknown health check type')
  return checker
}

/** Returns undefined if the type is unknown. */
function readChecker(stored: JsonObject): Checker | undefined {
  const checker = { ...stored }
  if (!hasKnownType(checker)) return undefined
  for (const name of optionsOf(checker.type)) {
    const { field, load, schema } = CHECK_OPTIONS[name]
    const isNumber = schema['type'] === 'integer' || 'durationMs' in schema
    if (isNumber && stored[field] !== undefined) requireNumber(stored[field])
    if (name === 'status') requireNumber(stored['expected'])
    if (load !== undefined) Object.assign(checker, { [field]: load(stored[field]) })
  }
  return checker
}

/** `readChecker` adds the properties that the type requires. */
function hasKnownType(stored: JsonObject): stored is Checker & JsonObject {
  return isCheckerType(stored['type'])
}
