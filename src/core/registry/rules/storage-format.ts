/**
 * One store entry holds all rules of a subject, so two changes of a subject never pass each other.
 * Decoding keeps the fields of newer versions.
 */
import { millis, type Millis } from '../../../kernel/brand.ts'
import { CairnError } from '../../../kernel/errors.ts'
import {
  asString,
  asStrings,
  isObject,
  objectsIn,
  parseRecordJson,
  requireNumber,
  type JsonObject,
} from '../../../kernel/json.ts'
import { parseClusterName, parsePort, parseWeight } from '../ids.ts'
import {
  escapeName,
  readInstanceKey,
  readServicePath,
  servicePathOf,
  unescapeName,
} from '../storage-format.ts'
import type { HostCoverage, Rule, RuleValue } from './rule.ts'
import { readScope } from './scopes.ts'
import type { Subject } from './subject.ts'

/** It sorts before `instance/`, so a server that starts has the rules before any instance. */
export const RULES_PREFIX = 'decision/'

export function rulesKey({ host, address }: Subject): string {
  const hostKey = RULES_PREFIX + escapeName(host)
  return address ? `${hostKey}/${address.port}/${servicePathOf(address.ref)}` : hostKey
}

export function readRulesKey(key: string): Subject {
  const [escaped = '', port, ...path] = key.slice(RULES_PREFIX.length).split('/')
  const host = unescapeName(escaped)
  if (port === undefined) return { host }
  return { host, address: { ref: readServicePath(path.join('/')), port: parsePort(port) } }
}

/** Returns undefined for a subject without rules, which has no entry. */
export function encodeRules(rules: readonly Rule[]): string | undefined {
  return rules.length === 0 ? undefined : JSON.stringify({ rules })
}

/** Throws if the entry is corrupt. */
export function readRules(value: string): readonly Rule[] {
  return objectsIn(parseRecordJson(value)['rules']).map(readRule)
}

function readRule(json: JsonObject): Rule {
  const { effect, value, by, at, cluster, host, until, upTo, vacantSince } = json
  return {
    ...json,
    effect: asString(effect),
    value: readValue(asString(effect), value),
    by: asString(by),
    at: millis(requireNumber(at)),
    cluster: cluster === undefined ? undefined : parseClusterName(asString(cluster)),
    host: isObject(host) ? readCoverage(host) : undefined,
    until: readTime(until),
    upTo: readTime(upTo),
    vacantSince: readTime(vacantSince),
  }
}

function readValue(effect: string, value: unknown): RuleValue | undefined {
  if (effect === 'out' || effect === 'out_of_dns') return undefined
  if (effect === 'enabled') return value === true
  if (effect === 'weight') return parseWeight(requireNumber(value))
  if (effect.startsWith('metadata.')) return value === null ? null : asString(value)
  throw new CairnError('invalid_argument', `unknown effect ${effect}`)
}

function readTime(value: unknown): Millis | undefined {
  return value === undefined ? undefined : millis(requireNumber(value))
}

function readCoverage(json: JsonObject): HostCoverage {
  return {
    ...json,
    scopes: objectsIn(json['scopes']).map(readScope),
    known: readInstanceKeys(json['known']),
    dead: readInstanceKeys(json['dead']),
    exempt: readInstanceKeys(json['exempt']),
  }
}

export function readInstanceKeys(value: unknown): readonly string[] {
  const keys = asStrings(value)
  for (const key of keys) readInstanceKey(key)
  return keys
}
