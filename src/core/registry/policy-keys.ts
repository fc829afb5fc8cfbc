import { parseDuration } from '../../kernel/duration.ts'
import type { JsonObject } from '../../kernel/json.ts'
import { parseSeconds } from '../../kernel/seconds.ts'
import type { Gated } from './features.ts'
import type { Metadata } from './instance.ts'

/**
 * How strongly DNS answers favour instances in the client's own Nacos cluster. `prefer` uses that
 * cluster while it is healthy enough, and all clusters otherwise. `spill` uses that cluster for a
 * share of answers proportional to its health, and all clusters for the rest. `only` never uses
 * other clusters.
 */
export type LocalityMode = (typeof LOCALITY_MODES)[number]
export const LOCALITY_MODES = ['off', 'prefer', 'spill', 'only'] as const

/** How a service file writes a value, given its text in metadata. */
export type ValueForm = 'scalar' | 'boolean' | 'route' | 'split'

interface ValueType<Value> {
  readonly form: ValueForm
  /** Describes the valid texts. Completes "expected …". */
  readonly expected: string
  readonly example: string
  /** The JSON Schema of the value in a service file. See `docs/generate`. */
  readonly schema: JsonObject
  /** Returns undefined if the text is invalid. Absent if only `routingOf` parses the text. */
  readonly parse?: (text: string) => Value | undefined
}

/** A setting of a service that is stored under one key of its metadata. */
export interface PolicyKey<Value = unknown> extends ValueType<Value>, Gated {
  readonly key: string
  readonly description: string
}

export const BOOLEAN: ValueType<boolean> = {
  form: 'boolean',
  expected: 'true or false',
  example: 'true',
  schema: { $ref: '#/definitions/boolean' },
  parse: (text) => (text === 'true' || text === 'false' ? text === 'true' : undefined),
}

/** In seconds. */
const SECONDS: ValueType<number> = {
  form: 'scalar',
  expected: 'a duration from 0s to 1h',
  example: '5s',
  schema: { type: ['integer', 'string'], minimum: 0, maximum: 3600, durationMs: [0, 3_600_000] },
  parse(text) {
    const seconds = parseSeconds(text, parseDuration)
    return seconds !== undefined && seconds <= 3600 ? seconds : undefined
  },
}

const COUNT_TEXT = /^(?:auto|all|0?[1-9]|[1-5]\d|6[0-4])$/
/** `auto` is 0, and `all` is −1. */
const COUNT: ValueType<number> = {
  form: 'scalar',
  expected: 'auto, all or a number from 1 to 64',
  example: 'all',
  schema: { type: ['integer', 'string'], minimum: 1, maximum: 64, pattern: COUNT_TEXT.source },
  parse: (text) => (COUNT_TEXT.test(text) ? (text === 'all' ? -1 : Number(text) || 0) : undefined),
}

const LOCALITY: ValueType<LocalityMode> = {
  form: 'scalar',
  expected: 'off, prefer, spill or only',
  example: 'prefer',
  schema: { enum: LOCALITY_MODES },
  parse: (text) => LOCALITY_MODES.find((mode) => mode === text),
}

/** A number of instances, or a percentage of them. */
interface Minimum {
  readonly value: number
  readonly isPercentage: boolean
}

const MINIMUM_TEXT = /^(?:\d{1,5}|(?:[1-9]?\d|100)%)$/
const MINIMUM: ValueType<Minimum> = {
  form: 'scalar',
  expected: 'a number of instances, or a percentage such as "50%"',
  example: '50%',
  schema: {
    type: ['integer', 'string'],
    minimum: 0,
    maximum: 99_999,
    pattern: MINIMUM_TEXT.source,
  },
  parse(text) {
    if (!MINIMUM_TEXT.test(text)) return undefined
    return { value: Number.parseInt(text, 10), isPercentage: text.endsWith('%') }
  },
}

const ROUTE: ValueType<never> = {
  form: 'route',
  expected: 'selectors separated by ;',
  example: 'role=primary',
  schema: { $ref: '#/definitions/route' },
}

const SPLIT: ValueType<never> = {
  form: 'split',
  expected: 'SELECTOR:PERCENT separated by ;',
  example: 'version=v2:5',
  schema: { $ref: '#/definitions/split' },
}

type PolicyKeys = {
  readonly ttl: PolicyKey<number>
  readonly grace: PolicyKey<number>
  readonly answers: PolicyKey<number>
  readonly locality: PolicyKey<LocalityMode>
  readonly fail_open: PolicyKey<boolean>
  readonly min_healthy: PolicyKey<Minimum>
  readonly cname: PolicyKey<boolean>
  readonly ipv6: PolicyKey<boolean>
  readonly route: PolicyKey
  readonly split: PolicyKey
  readonly nacos_routing: PolicyKey<boolean>
}

/** The policy keys, by their names in service files and in `cairn service set`. */
export const POLICY_KEYS: PolicyKeys = {
  ttl: row('dns.ttl', SECONDS, 'TTL of the DNS records'),
  grace: {
    ...row('dns.grace', SECONDS, 'how long callers may keep an address, for --wait'),
    example: '60s',
    since: 10,
  },
  answers: row('dns.answers', COUNT, 'maximum number of instances in an answer'),
  locality: row('dns.locality', LOCALITY, 'preference for instances near the client'),
  fail_open: row('dns.fail_open', BOOLEAN, 'return unhealthy instances if none is healthy'),
  min_healthy: {
    ...row('dns.min_healthy', MINIMUM, 'fewest healthy instances that a change may leave'),
    since: 10,
  },
  cname: row('dns.cname', BOOLEAN, 'allow a CNAME even if the service has addresses'),
  ipv6: row('dns.ipv6', BOOLEAN, "add the instances' IPv6 metadata to AAAA answers"),
  route: row('dns.route', ROUTE, 'instances to return, in order of preference'),
  split: row('dns.split', SPLIT, 'fixed percentages of the answers'),
  nacos_routing: row('dns.nacos_routing', BOOLEAN, 'whether Nacos clients follow the routing'),
}

/** The policy keys with their names, by metadata key. */
export const STORED_POLICY_KEYS: ReadonlyMap<string, PolicyKey & { readonly name: string }> =
  new Map(Object.entries(POLICY_KEYS).map(([name, policy]) => [policy.key, { ...policy, name }]))

/** Returns a service's value of a policy key, or undefined if it is absent or invalid. */
export function readPolicy<Value>(metadata: Metadata, policy: PolicyKey<Value>): Value | undefined {
  const text = metadata.get(policy.key)
  return text === undefined ? undefined : policy.parse?.(text)
}

function row<V>(key: string, type: ValueType<V>, description: string): PolicyKey<V> {
  return { ...type, key, description }
}
