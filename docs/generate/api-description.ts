/**
 * Derives the part of the OpenAPI document that a running server cannot know: the schemas from the
 * types in `src/api`, and each route's description from its section in the API reference.
 */
import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { createGenerator, type Definition } from 'ts-json-schema-generator'

type Schema = Readonly<Record<string, unknown>>

const ROUTES = fileURLToPath(new URL('../../src/api/routes.ts', import.meta.url))
const REFERENCE = new URL('../reference/cairn-api.md', import.meta.url)
const PREFIX = '/cairn/v1'

/** Returns the content of `api-description.json`. */
export function renderApiDescription(): string {
  const { ApiRoutes, ...types } = readTypes()
  const routes = ApiRoutes?.properties ?? {}
  const descriptions = readDescriptions()
  const documented = new Set(descriptions.map(([route]) => route.replace(PREFIX, '')))
  const missing = Object.keys(routes).find((key) => !documented.has(key))
  if (missing !== undefined)
    throw new Error(`${missing} has no section in ${fileURLToPath(REFERENCE)}`)
  const operations = descriptions.map(([route, description]) => {
    const row = asDefinition(routes[route.replace(PREFIX, '')]).properties ?? {}
    const [response, body] = [row['response'], row['body']].map((type) => type && toOpenApi(type))
    return [route, { description, ...describeInputs(row, types), body, response }] as const
  })
  const schemas = [...collectSchemas(operations, types)]
  return `${format({
    comment: 'Written by `npm run generate` from src/api and docs/reference/cairn-api.md.',
    operations: Object.fromEntries(operations),
    schemas: Object.fromEntries(schemas.toSorted(([a], [b]) => (a < b ? -1 : 1))),
  })}\n`
}

/** Returns the named schemas that `value` refers to, directly or through other schemas. */
function collectSchemas(
  value: unknown,
  types: Readonly<Record<string, Definition>>,
  found: Map<string, Schema> = new Map(),
): ReadonlyMap<string, Schema> {
  for (const [, name = ''] of JSON.stringify(value).matchAll(
    /"#\/components\/schemas\/([^"]+)"/g,
  )) {
    if (found.has(name)) continue
    found.set(name, toOpenApi(asDefinition(types[name])))
    collectSchemas(found.get(name), types, found)
  }
  return found
}

function asDefinition(type: Definition | boolean | undefined): Definition {
  return typeof type === 'object' ? type : {}
}

/** Lists the values of a union of strings. */
function listNames(type: Definition | boolean | undefined): unknown {
  const { const: only, enum: names } = asDefinition(type)
  return only === undefined ? names : [only]
}

/** Returns the parameters, the headers and the parts of a row of `ApiRoutes`. */
function describeInputs(
  row: NonNullable<Definition['properties']>,
  types: Readonly<Record<string, Definition>>,
): Schema {
  const resolve = (type: Definition | boolean | undefined): Definition => {
    const { $ref, ...own } = asDefinition(type)
    return { ...types[$ref?.replace('#/definitions/', '') ?? ''], ...own }
  }
  const { properties = {}, required } = resolve(row['params'])
  const params = Object.entries(properties).map(([name, type]) => [name, toOpenApi(resolve(type))])
  return {
    params: row['params'] && Object.fromEntries(params),
    required,
    headers: listNames(row['headers']),
    parts: listNames(row['parts']),
  }
}

/** Returns the JSON Schemas of the route table and of every exported type that they refer to. */
function readTypes(): Readonly<Record<string, Definition>> {
  const { definitions = {} } = createGenerator({
    path: ROUTES,
    skipTypeCheck: true,
    // Later releases add fields, which must not break a generated client.
    additionalProperties: true,
  }).createSchema('ApiRoutes')
  return definitions as Record<string, Definition>
}

/** Returns each route of the reference with the text of its section, without links and examples. */
function readDescriptions(): readonly (readonly [route: string, description: string])[] {
  const sections = readFileSync(REFERENCE, 'utf8').split(/^#+ /m)
  return sections.flatMap((section) => {
    const [heading = '', ...lines] = section.split('\n')
    if (!new RegExp(`^[A-Z]+ ${PREFIX}/\\S+$`).test(heading)) return []
    const text = lines.filter((line) => !line.startsWith('    curl ')).join('\n')
    return [[heading, text.replaceAll(/\[([^\]]+)\]\([^)]+\)/g, '$1').trim()] as const]
  })
}

/**
 * Converts a JSON Schema to the dialect of OpenAPI 3.0, which has no `const`, no type `null` and no
 * lists of types, and which ignores the siblings of `$ref`.
 */
function toOpenApi(definition: Definition | boolean): Schema {
  if (typeof definition === 'boolean') return definition ? {} : { not: {} }
  const { $ref, anyOf, type, const: only, properties, items, ...rest } = definition
  if ($ref !== undefined) {
    return annotate({ $ref: $ref.replace('#/definitions/', '#/components/schemas/') }, rest)
  }
  const choices = anyOf ?? (Array.isArray(type) ? splitByType(definition, type) : undefined)
  if (choices !== undefined) return unionOf(choices, rest.description)
  if (Array.isArray(items)) throw new Error('OpenAPI 3.0 cannot describe a tuple')
  const { additionalProperties: values, ...others } = rest
  const fields = Object.entries(properties ?? {}).map(([name, field]) => [name, toOpenApi(field)])
  // `Record<string, never>` is an object to which later releases may add fields.
  const hasValues = typeof values === 'object' && values.not === undefined
  return {
    type,
    // Without a format, generators for Go choose float32, which rounds counters and revisions.
    ...(type === 'number' && { format: 'double' }),
    ...others,
    ...(only !== undefined && { enum: [only] }),
    ...(items !== undefined && { items: toOpenApi(items) }),
    ...(hasValues && { additionalProperties: toOpenApi(values) }),
    ...(properties !== undefined && { properties: Object.fromEntries(fields) }),
  }
}

function splitByType(
  { enum: values }: Definition,
  types: Extract<Definition['type'], unknown[]>,
): Definition[] {
  return types.map((type) => ({
    type,
    ...(values && { enum: values.filter((value) => typeof value === type) }),
  }))
}

function unionOf(choices: readonly (Definition | boolean)[], description?: string): Schema {
  const schemas = choices.map((choice) => toOpenApi(choice))
  const others = schemas.filter(({ type }) => type !== 'null')
  const [first = {}] = others
  const schema = others.length === 1 ? first : { anyOf: others }
  const values: unknown = schema['enum']
  const nullable = { nullable: true, ...(Array.isArray(values) && { enum: [...values, null] }) }
  return annotate(schema, {
    ...(description !== undefined && { description }),
    ...(others.length < schemas.length && nullable),
  })
}

function annotate(schema: Schema, keywords: object): Schema {
  const isWrapped = '$ref' in schema && Object.keys(keywords).length > 0
  return { ...(isWrapped ? { allOf: [schema] } : schema), ...keywords }
}

/** Formats JSON with a line for each field of a schema, so that Git can merge changes. */
function format(value: unknown, indent = '', isExpanded = false): string {
  const line = JSON.stringify(value)
  const isNested = /"(?:params|properties|response)":/.test(line)
  if (typeof value !== 'object' || value === null || !(isExpanded || isNested)) return line
  const inner = `${indent}  `
  const isList = Array.isArray(value)
  const entries = Object.entries(value)
    .filter(([, item]) => item !== undefined)
    .map(([key, item]) => {
      const label = isList ? '' : `${JSON.stringify(key)}: `
      return inner + label + format(item, inner, key === 'properties' || key === 'params')
    })
  return `${isList ? '[' : '{'}\n${entries.join(',\n')}\n${indent}${isList ? ']' : '}'}`
}
