import { Ajv } from 'ajv'
import description from '../../src/adapters/http/api-description.json' with { type: 'json' }

type Schema = Readonly<Record<string, unknown>>
type Part = 'body' | 'response'

/**
 * Converts an OpenAPI 3.0 schema to a JSON Schema that also rejects undeclared fields, which the
 * published schemas allow for the sake of later releases.
 */
function toStrict(_key: string, value: Schema | null): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
  const { nullable, ...rest } = value
  const schema = rest['type'] === 'object' ? { additionalProperties: false, ...rest } : rest
  return nullable === true ? { anyOf: [schema, { type: 'null' }] } : schema
}

const { operations, schemas } = JSON.parse(
  JSON.stringify(description).replaceAll('#/components/schemas/', ''),
  toStrict,
) as {
  readonly operations: Readonly<Record<string, Partial<Record<Part, Schema>>>>
  readonly schemas: Readonly<Record<string, Schema>>
}

const ajv = new Ajv({
  schemas,
  allErrors: true,
  validateSchema: false,
  inlineRefs: false,
  formats: { double: true },
})

/**
 * Throws if the JSON of a request or a successful response differs from the OpenAPI document.
 * `request` is a line such as `GET /cairn/v1/me?a=b`. Ignores routes that have no schema.
 */
export function checkAgainstSchema(request: string, part: Part, json: string): void {
  const [route = ''] = request.split('?')
  const schema = operations[route]?.[part]
  if (schema === undefined || ajv.validate(schema, JSON.parse(json))) return
  const errors = (ajv.errors ?? []).slice(0, 5).map(({ instancePath, message, params }) => {
    return `${instancePath} ${message} ${JSON.stringify(params)}`
  })
  const advice = 'declare it in src/api, then run `npm run generate`'
  throw new Error(`the ${part} of ${route} is not as described; ${advice}:\n${errors.join('\n')}`)
}
