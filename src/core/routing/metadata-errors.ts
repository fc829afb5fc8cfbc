import type { Metadata } from '../registry/instance.ts'
import { isRoutingKey, routingOf, STANDBY_KEY, type MetadataError } from '../registry/routing.ts'
import { parseAnswersValue, parseLocalityValue, parseTtlValue } from './answer-policy.ts'

interface KeyRule {
  readonly isValid: (value: string) => boolean
  readonly expected: string
  /** True if Cairn's own API has always accepted invalid values, and therefore still does. */
  readonly isLenient?: true
}

type Rules = ReadonlyMap<string, KeyRule>

const BOOLEAN: KeyRule = {
  isValid: (value) => value === 'true' || value === 'false',
  expected: 'true or false',
}

function lenient(parse: (value: string) => unknown, expected: string): KeyRule {
  return { isValid: (value) => parse(value) !== undefined, expected, isLenient: true }
}

const SERVICE_RULES: Rules = new Map([
  ['dns.ttl', lenient(parseTtlValue, 'a duration from 0s to 1h')],
  ['dns.answers', lenient(parseAnswersValue, 'auto, all or a number from 1 to 64')],
  ['dns.locality', lenient(parseLocalityValue, 'off, prefer, spill or only')],
  ['dns.cname', BOOLEAN],
  ['dns.ipv6', BOOLEAN],
])

const INSTANCE_RULES: Rules = new Map([
  [STANDBY_KEY, BOOLEAN],
  ['dns.drain', lenient((value) => /^(?:true|false)$/i.exec(value)?.[0], 'true or false')],
  ['dns.srv', lenient((value) => /^.{0,62}$/s.exec(value)?.[0], 'up to 62 characters')],
])

const UNKNOWN_KEY = 'unknown key'

/** Returns the invalid and unknown `dns.*` keys in the metadata of a service or an instance. */
export function findMetadataErrors(
  metadata: Metadata,
  owner: 'service' | 'instance',
): readonly MetadataError[] {
  const isService = owner === 'service'
  const errors = isService ? [...routingOf({ metadata }).errors] : []
  for (const [key, value] of metadata) {
    if (!key.startsWith('dns.')) continue
    if (isService && (isRoutingKey(key) || key.startsWith('dns.txt.'))) continue
    const rule = (isService ? SERVICE_RULES : INSTANCE_RULES).get(key)
    if (rule === undefined) errors.push({ key, message: UNKNOWN_KEY })
    else if (!rule.isValid(value)) errors.push({ key, message: `expected ${rule.expected}` })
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
  const rules = owner === 'service' ? SERVICE_RULES : INSTANCE_RULES
  const existing = new Set(findMetadataErrors(before, owner).map(({ key }) => key))
  return findMetadataErrors(after, owner).find(({ key, message }) => {
    if (message === UNKNOWN_KEY || rules.get(key)?.isLenient === true) return false
    return !existing.has(key) || before.get(key) !== after.get(key)
  })
}
