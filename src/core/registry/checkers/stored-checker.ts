import { invalid } from '../../../kernel/errors.ts'
import {
  asString,
  isObject,
  readPairs,
  requireNumber,
  type JsonObject,
} from '../../../kernel/json.ts'
import type { Checker } from './checker.ts'

// Storage format of a health check. Release 8c63b976 skips a service's whole record if a cluster
// has a type other than TCP, HTTP, MYSQL or NONE, but it preserves unknown fields. A check that it
// cannot run is therefore stored as `{ type: 'TCP', extended: checker }`.

/** Returns true if older releases run a TCP check in place of this check. */
export function isExtended(checker: Checker): boolean {
  if (checker.type === 'HTTP') return checker.statuses !== undefined
  return checker.type !== 'TCP' && checker.type !== 'MYSQL' && checker.type !== 'NONE'
}

export function storedChecker(checker: Checker): object {
  return isExtended(checker) ? { type: 'TCP', extended: checker } : checker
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
  for (const name of ['intervalMs', 'timeoutMs', 'rise', 'fall', 'port', 'maxLagMs']) {
    if (stored[name] !== undefined) requireNumber(stored[name])
  }
  const text = (name: string): string => asString(stored[name])
  const login = { user: text('user'), password: text('password') }
  const { type } = stored
  switch (type) {
    case 'TCP':
    case 'NONE':
    case 'PATRONI':
      return { ...stored, type }
    case 'HTTP':
    case 'HTTPS': {
      const request = { path: text('path'), headers: readPairs(stored['headers']) }
      return { ...stored, type, ...request, expected: requireNumber(stored['expected']) }
    }
    case 'GRPC':
      return { ...stored, type, service: text('service') }
    case 'MYSQL':
      return { ...stored, type, ...login, command: text('command') }
    case 'POSTGRES':
      return { ...stored, type, ...login, database: text('database') }
    case 'REDIS':
      return { ...stored, type, ...login }
    default:
      return undefined
  }
}
