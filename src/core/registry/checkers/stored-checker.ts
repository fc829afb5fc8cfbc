import { invalid } from '../../../kernel/errors.ts'
import { isObject, requireNumber, type JsonObject } from '../../../kernel/json.ts'
import { CHECK_OPTIONS } from './check-options.ts'
import { isCheckerType, optionsOf, type CheckerType } from './check-types.ts'
import type { Checker } from './checker.ts'

// Storage format of a health check. A member skips a service's whole record if it does not know the
// type of a check, but it preserves unknown fields. So only Nacos' own checks are stored as they
// are. Any other is stored as `{ type: 'TCP', extended: checker }`, and a member that does not know
// its type runs a TCP check.

const NACOS_TYPES: ReadonlySet<CheckerType> = new Set(['NONE', 'TCP', 'HTTP', 'MYSQL'])

export function storedChecker(checker: Checker): object {
  const hasStatuses = checker.type === 'HTTP' && checker.statuses !== undefined
  const isExtended = hasStatuses || !NACOS_TYPES.has(checker.type)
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
