import { findMetadataErrors } from '../../../core/routing/metadata-errors.ts'
import { POLICY_KEYS } from '../../../core/registry/policy-keys.ts'
import { NAME_PREFIX } from '../../../core/registry/routing.ts'
import { invalid } from '../../../kernel/errors.ts'
import { didYouMean } from '../../settings/suggest.ts'
import { validateCheckSpec } from './check-spec.ts'

/** The policy keys that are stored as service metadata, with the prefix `dns.`. */
const DNS_KEYS = Object.keys(POLICY_KEYS)
const NAMES = 'names.'
const METADATA = 'metadata.'
export const THRESHOLD_KEY = 'protect_threshold'

/** Parses the `KEY=VALUE` arguments of `cairn service set`. An empty value stands for removal. */
export function parsePolicy(args: readonly string[]): ReadonlyMap<string, string> {
  const policy = new Map<string, string>()
  for (const arg of args) {
    const [, typed, text = ''] = /^([^=]+)=(.*)$/s.exec(arg) ?? []
    if (typed === undefined) throw invalid(`expected KEY=VALUE, such as ttl=5s, not "${arg}"`)
    const key = typed.startsWith(METADATA) ? typed : typed.toLowerCase()
    // The stored form has no percent signs.
    const value = key === 'split' ? text.replaceAll(/(?<=\d) ?%(?=\s*(?:;|$))/g, '') : text
    if (policy.has(key)) throw invalid(`${key} is set twice`)
    if (key === THRESHOLD_KEY) validateThreshold(value)
    else if (key !== 'check') validateDnsSetting(key, value)
    else if (value !== '') validateCheckSpec(value)
    policy.set(key, value)
  }
  return policy
}

/** Returns the service metadata key that stores a policy key other than `check`. */
export function metadataKeyOf(key: string): string {
  if (key.startsWith(METADATA)) return key.slice(METADATA.length)
  return key.startsWith(NAMES) ? NAME_PREFIX + key.slice(NAMES.length) : `dns.${key}`
}

function validateThreshold(value: string): void {
  if (!/^(?:0?(?:\.\d+)?|1(?:\.0+)?)$/.test(value))
    throw invalid(`${THRESHOLD_KEY} must be from 0 to 1`)
}

function validateDnsSetting(key: string, value: string): void {
  if (!DNS_KEYS.includes(key) && !/^(?:names\.|metadata\..)/.test(key)) {
    const keys = [...DNS_KEYS, 'check', 'names.LABEL', THRESHOLD_KEY, 'metadata.KEY']
    throw invalid(`unknown key ${key}${didYouMean(key, keys) || `; use ${keys.join(', ')}`}`)
  }
  if (value === '') return
  const [error] = findMetadataErrors(new Map([[metadataKeyOf(key), value]]), 'service')
  if (error !== undefined) throw invalid(`${key}: ${error.message}`)
}
