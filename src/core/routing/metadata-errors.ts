import { invalid } from '../../kernel/errors.ts'
import { CHECK_PORT_KEY, CHECK_PORT_VALUES, parseCheckPort } from '../registry/check-port.ts'
import { type Metadata, STANDBY_KEY } from '../registry/instance.ts'
import { BOOLEAN, STORED_POLICY_KEYS, type PolicyKey } from '../registry/policy-keys.ts'
import { NAME_PREFIX, routingOf, type MetadataError } from '../registry/routing.ts'

type Rule = Pick<PolicyKey, 'parse' | 'expected'>

const INSTANCE_RULES = new Map<string, Rule>([
  [STANDBY_KEY, BOOLEAN],
  ['dns.drain', patternRule(/^(?:true|false)$/i, 'true or false')],
  [CHECK_PORT_KEY, { parse: parseCheckPort, expected: CHECK_PORT_VALUES }],
  ['dns.srv', patternRule(/^.{0,62}$/s, 'up to 62 characters')],
])

const RULES = { service: STORED_POLICY_KEYS, instance: INSTANCE_RULES }

function patternRule(pattern: RegExp, expected: string): Rule {
  return { parse: (text) => pattern.exec(text)?.[0], expected }
}

const UNKNOWN_KEY = 'unknown key'

/**
 * Returns the invalid and unknown `dns.*` keys in the metadata of a service or an instance, and an
 * instance's invalid check port.
 */
export function findMetadataErrors(
  metadata: Metadata,
  owner: 'service' | 'instance',
): readonly MetadataError[] {
  const isService = owner === 'service'
  const errors = isService ? [...routingOf({ metadata }).errors] : []
  for (const [key, value] of metadata) {
    if (!key.startsWith('dns.') && !RULES[owner].has(key)) continue
    if (isService && (key.startsWith(NAME_PREFIX) || key.startsWith('dns.txt.'))) continue
    const rule = RULES[owner].get(key)
    if (rule === undefined) errors.push({ key, message: UNKNOWN_KEY })
    else if (rule.parse !== undefined && rule.parse(value) === undefined) {
      errors.push({ key, message: `expected ${rule.expected}` })
    }
  }
  return errors
}

/**
 * Returns the first error for which Cairn's own API rejects a change of metadata. An error that
 * `before` already had does not count, so that it cannot block the edit of another key.
 */
export function findRejectedMetadata(
  before: Metadata,
  after: Metadata,
  owner: 'service' | 'instance',
): MetadataError | undefined {
  const existing = new Set(findMetadataErrors(before, owner).map(({ key }) => key))
  return findMetadataErrors(after, owner).find(({ key, message }) => {
    if (message === UNKNOWN_KEY) return false
    return !existing.has(key) || before.get(key) !== after.get(key)
  })
}

/** Throws `invalid_argument` if a change of metadata sets an invalid routing value. */
export function rejectInvalid(from: Metadata, to: Metadata, of: 'service' | 'instance'): void {
  const error = findRejectedMetadata(from, to, of)
  if (error !== undefined) throw invalid(`${error.key}: ${error.message}`)
}
