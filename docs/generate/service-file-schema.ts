import { FILE_OPTIONS } from '../../src/app/cli/services/check-spec.ts'
import {
  DEFINITION_CLUSTERS_MAX,
  DEFINITION_INSTANCES_MAX,
} from '../../src/core/releases/definition.ts'
import { CHECK_OPTIONS, STATUSES_MAX } from '../../src/core/registry/checkers/check-options.ts'
import {
  CHECK_TYPES,
  isCheckerType,
  optionsOf,
  type CheckerType,
} from '../../src/core/registry/checkers/check-types.ts'
import { POLICY_KEYS } from '../../src/core/registry/policy-keys.ts'
import { ROUTING_LIMITS } from '../../src/core/registry/routing.ts'
import type { JsonObject } from '../../src/kernel/json.ts'
import { anyCase, durationKeywords, integerUpTo } from './number-patterns.ts'

// The JSON Schema of service files. The schema of a policy key or a check option may refer to the
// definitions below, and may limit a duration with the keyword `durationMs: [min, max]`.

const CLUSTER_NAME = '^[\\w-]{1,64}$'
const TYPES = Object.keys(CHECK_TYPES).filter(isCheckerType)

/** Turns the description of a table row into a sentence. */
export function toSentence(description: string): string {
  return `${description.charAt(0).toUpperCase()}${description.slice(1)}.`
}

function ref(name: string, description?: string): JsonObject {
  return { description, $ref: `#/definitions/${name}` }
}

function table(properties: JsonObject, ...required: readonly string[]): JsonObject {
  const keywords = required.length > 0 ? { required } : {}
  return { type: 'object', additionalProperties: false, ...keywords, properties }
}

function propertiesOf(
  rows: Readonly<Record<string, { readonly description: string; readonly schema: JsonObject }>>,
): JsonObject {
  const entries = Object.entries(rows).map(([name, row]) => {
    const { durationMs: range, ...schema } = row.schema
    const secondsMax = Number(schema['maximum'])
    const limits = Array.isArray(range) ? durationKeywords(range[0], range[1], secondsMax) : {}
    return [name, { description: toSentence(row.description), ...schema, ...limits }]
  })
  return Object.fromEntries(entries)
}

/** Restricts a check of the type to the options of that type. */
function typeRule(type: CheckerType): JsonObject {
  const options: readonly string[] = optionsOf(type)
  const files = [...FILE_OPTIONS.keys()].filter((key) => {
    return options.includes(FILE_OPTIONS.get(key)?.option ?? '')
  })
  const name = anyCase(type === 'POSTGRES' ? 'postgres(ql)?' : type.toLowerCase())
  return {
    properties: { type: { type: 'string', pattern: `^${name}$` } },
    propertyNames: { enum: ['type', ...options, ...files] },
  }
}

function checkSchema(): JsonObject {
  const files = [...FILE_OPTIONS].map(([key, { option, header }]) => {
    const content = header === undefined ? `the option ${option}` : `the header ${header}`
    const description = `A file that holds ${content}, relative to this file.`
    return [key, { description, type: 'string', minLength: 1 }]
  })
  // The list is for completion. The rules of the types reject other names.
  const type = { anyOf: [{ enum: TYPES.map((name) => name.toLowerCase()) }, { type: 'string' }] }
  const properties = { type, ...propertiesOf(CHECK_OPTIONS), ...Object.fromEntries(files) }
  return { ...table(properties, 'type'), oneOf: TYPES.map(typeRule) }
}

const SERVICE = table({
  instances: {
    description: 'The persistent instances.',
    type: 'array',
    maxItems: DEFINITION_INSTANCES_MAX,
    items: { anyOf: [ref('address'), ref('instance')] },
  },
  check: ref('check'),
  ...propertiesOf(POLICY_KEYS),
  names: {
    description: 'Extra DNS names, each with its route.',
    type: 'object',
    maxProperties: ROUTING_LIMITS.names,
    propertyNames: { pattern: '^[a-zA-Z0-9]+(-[a-zA-Z0-9]+)*$', maxLength: 63 },
    additionalProperties: ref('route'),
  },
  protect_threshold: {
    description: 'The share of healthy instances at or below which all are returned.',
    type: 'number',
    minimum: 0,
    maximum: 1,
  },
  metadata: ref('metadata'),
  clusters: {
    description: 'Clusters that have their own check.',
    type: 'object',
    maxProperties: DEFINITION_CLUSTERS_MAX,
    propertyNames: { pattern: CLUSTER_NAME },
    additionalProperties: table({ check: ref('check') }),
  },
})

const INSTANCE = table(
  {
    address: ref('address'),
    cluster: {
      description: 'The cluster.',
      type: 'string',
      pattern: CLUSTER_NAME,
      default: 'DEFAULT',
    },
    weight: {
      description: 'The relative share of the traffic.',
      type: 'number',
      minimum: 0,
      maximum: 10_000,
      default: 1,
    },
    standby: ref('boolean', 'Whether DNS returns the instance only if no other is healthy.'),
    enabled: ref('boolean', 'Whether the instance receives traffic. The default is no change.'),
    check_port: {
      description: "The port at which the instance is checked, in place of the check's port.",
      type: 'integer',
      minimum: 1,
      maximum: 65_535,
    },
    metadata: ref('metadata'),
  },
  'address',
)

const BOOLEAN_WORDS = 'true yes on t y 1 false no off f n 0'.split(' ')
const STATUS = {
  type: ['integer', 'string'],
  minimum: 100,
  maximum: 599,
  pattern: '^[1-5](\\d\\d|[xX]{2})$',
}

const VALUES = {
  address: {
    description: 'HOST:PORT, [IPV6]:PORT, or :PORT for this host.',
    type: 'string',
    pattern: `^(\\[[0-9a-fA-F:.]+\\]|[\\w.-]*):${integerUpTo(65_535)}$`,
    not: { pattern: ':0+$' },
  },
  boolean: {
    anyOf: [
      { enum: [true, false, 1, 0] },
      { type: 'string', pattern: `^(${BOOLEAN_WORDS.map(anyCase).join('|')})$` },
    ],
  },
  metadata: { type: 'object', additionalProperties: { type: ['string', 'boolean'] } },
  route: {
    description: 'A selector such as "role=primary", or a list of selectors to try in order.',
    type: ['string', 'array'],
    minItems: 1,
    maxItems: ROUTING_LIMITS.steps,
    items: { type: 'string' },
  },
  split: {
    type: 'object',
    minProperties: 1,
    maxProperties: ROUTING_LIMITS.parts,
    additionalProperties: {
      type: ['number', 'string'],
      minimum: 0,
      maximum: 100,
      pattern: '^[\\d.]+ ?%$',
    },
  },
  statuses: {
    anyOf: [STATUS, { type: 'array', minItems: 1, maxItems: STATUSES_MAX, items: STATUS }],
  },
}

export function renderServiceFileSchema(): string {
  const schema = {
    $schema: 'http://json-schema.org/draft-07/schema#',
    title: 'Cairn service file',
    ...table({
      namespace: {
        description: 'The namespace of all services in this file.',
        type: 'string',
        pattern: '^[\\w-]{0,64}$',
        default: 'public',
      },
      group: {
        description: 'The group of the services in this file.',
        type: 'string',
        pattern: '^[\\w:.-]{0,128}$',
        default: 'DEFAULT_GROUP',
      },
      service: {
        description: 'The services, by NAME or GROUP@@NAME.',
        type: 'object',
        additionalProperties: ref('service'),
      },
    }),
    definitions: { service: SERVICE, instance: INSTANCE, check: checkSchema(), ...VALUES },
  }
  return `${JSON.stringify(schema, undefined, 2)}\n`
}
