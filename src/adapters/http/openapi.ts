import { PARAM_LENGTH_MAX, paramNameOf } from '../../core/nacos/param-names.ts'
import { endpoint, type AnyEndpoint } from './endpoint.ts'
import type { ErrorFormatName } from './errors.ts'
import { rawJsonReply } from './messages/send.ts'
import { open } from './auth-actions.ts'

/** Routes that respond with plain text, such as `ok`. All other routes respond with JSON. */
const TEXT_ROUTES: ReadonlySet<string> = new Set([
  'POST /nacos/v1/ns/instance',
  'PUT /nacos/v1/ns/instance',
  'PATCH /nacos/v1/ns/instance',
  'DELETE /nacos/v1/ns/instance',
  'PATCH /nacos/v2/ns/instance',
  'POST /nacos/v1/ns/service',
  'PUT /nacos/v1/ns/service',
  'DELETE /nacos/v1/ns/service',
  'PUT /nacos/v1/ns/cluster',
  'PUT /nacos/v1/ns/health',
  'PUT /nacos/v1/ns/health/instance',
  'PUT /nacos/v1/ns/operator/switches',
  'PUT /nacos/v1/ns/ops/switches',
  'GET /nacos/v1/cs/health',
  'POST /nacos/v1/cs/ops/localCache',
  'GET /nacos/v1/console/health/liveness',
  'GET /nacos/v1/console/health/readiness',
  'GET /nacos/actuator/prometheus',
  'GET /nacos/serverlist',
  'GET /livez',
  'GET /readyz',
  'GET /metrics',
])
/**
 * The only route with two response types: plain text when it returns a config's content, and JSON
 * when it returns search results.
 */
const MIXED_ROUTE = 'GET /nacos/v1/cs/configs'

const TEXT = { 'text/plain': { schema: { type: 'string' } } }
const jsonContent = (schema: Schema): Schema => ({ 'application/json': { schema } })

/**
 * An endpoint with its method, full path and response format, as input for the OpenAPI document.
 */
export interface DescribedRoute {
  readonly method: string
  readonly path: string
  readonly endpoint: Pick<AnyEndpoint, 'files' | 'isBare'>
  readonly style: ErrorFormatName
}

/** Returns the endpoint that serves the OpenAPI document, for tools such as client generators. */
export function openapiEndpoint(routes: () => Iterable<DescribedRoute>): AnyEndpoint {
  let text: Promise<string> | undefined
  return endpoint({
    route: 'GET /openapi.json',
    parse: () => undefined,
    access: open,
    handle: async () => rawJsonReply(await (text ??= describeApi(routes()).then(JSON.stringify))),
  })
}

type Schema = Readonly<Record<string, unknown>>

/** What a route reads from a request. */
interface Inputs {
  /** The schemas of the parameters. */
  readonly params?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
  readonly headers?: readonly string[]
  /** The parts of a multipart form. */
  readonly parts?: readonly string[]
  /** Present if the route reads JSON instead of a form. */
  readonly body?: Schema
}

/** The generated part of an operation of Cairn's own API. A download has no `response`. */
interface Details extends Inputs {
  readonly description: string
  readonly response?: Schema
}

/** A row of `listed-inputs.json`, which has the routes outside `/cairn/v1`. */
interface ListedInputs extends Omit<Inputs, 'params'> {
  readonly params?: readonly string[]
}

const INTEGER: Schema = { type: 'integer' }
const NUMBER: Schema = { type: 'number' }
const BOOLEAN: Schema = { type: 'boolean' }

/** The types of the parameters in `listed-inputs.json`. The others are strings. */
const TYPES: Readonly<Record<string, Schema>> = {
  port: INTEGER,
  weight: NUMBER,
  enabled: BOOLEAN,
  enable: BOOLEAN,
  healthy: BOOLEAN,
  ephemeral: BOOLEAN,
  protectThreshold: NUMBER,
  healthyOnly: BOOLEAN,
  udpPort: INTEGER,
  pageNo: INTEGER,
  pageSize: INTEGER,
  heartBeat: BOOLEAN,
  hasIpCount: BOOLEAN,
  ignoreEmptyService: BOOLEAN,
  ignoreCase: BOOLEAN,
  withInstances: BOOLEAN,
  checkPort: INTEGER,
  useInstancePort4Check: BOOLEAN,
  beta: BOOLEAN,
  all: BOOLEAN,
  clone: BOOLEAN,
  import: BOOLEAN,
  export: BOOLEAN,
  exportV2: BOOLEAN,
  checkNamespaceIdExist: BOOLEAN,
  quota: INTEGER,
  maxSize: INTEGER,
  cairnImport: BOOLEAN,
  force: BOOLEAN,
  promoteDetails: BOOLEAN,
}

const RESULT = { $ref: '#/components/schemas/Result' }
const ERROR = { $ref: '#/components/schemas/Error' }

const COMPONENTS = {
  schemas: {
    Result: {
      description: 'The response envelope of the Nacos v2 and v3 APIs.',
      type: 'object',
      required: ['code', 'message', 'data'],
      properties: { code: INTEGER, message: { type: 'string' }, data: { nullable: true } },
    },
    Error: {
      type: 'object',
      required: ['code', 'message'],
      properties: { code: { type: 'string' }, message: { type: 'string' } },
    },
  },
  securitySchemes: {
    key: { type: 'http', scheme: 'bearer', description: 'An API key or an access token.' },
    accessToken: { type: 'apiKey', in: 'query', name: 'accessToken' },
  },
}

/** Builds the document in OpenAPI 3.0, the version that client generators support best. */
async function describeApi(routes: Iterable<DescribedRoute>): Promise<Schema> {
  const { default: own } = await import('./api-description.json', { with: { type: 'json' } })
  const { default: others } = await import('./listed-inputs.json', { with: { type: 'json' } })
  const allDetails: Readonly<Record<string, Details>> = own.operations
  const listed: Readonly<Record<string, ListedInputs>> = others
  const paths: Record<string, Record<string, Schema>> = {}
  for (const route of routes) {
    const path = toPathTemplate(route.path)
    const operations = (paths[path] ??= {})
    const details = allDetails[`${route.method} ${path}`]
    const inputs = details ?? withTypes(listed[`${route.method} ${route.path}`])
    operations[route.method.toLowerCase()] = describeOperation(route, path, inputs, details)
  }
  return {
    openapi: '3.0.3',
    info: { title: 'Cairn', version: '1' },
    servers: [{ url: '/' }],
    security: [{}, { key: [] }, { accessToken: [] }],
    paths,
    components: { ...COMPONENTS, schemas: { ...own.schemas, ...COMPONENTS.schemas } },
  }
}

/**
 * Converts a route path to an OpenAPI path template. Each `:name` placeholder is named after the
 * preceding segment, so `/service/:name` becomes `/service/{service}`.
 */
function toPathTemplate(path: string): string {
  return path.replaceAll(/([^/]+)\/:name/g, '$1/{$1}')
}

function describeOperation(
  route: DescribedRoute,
  path: string,
  inputs: Inputs,
  details?: Details,
): Schema {
  const { method, endpoint, style } = route
  const pathParams = [...path.matchAll(/\{([^}]+)\}/g)].map(([, name]) => {
    return { name, in: 'path', required: true, schema: { type: 'string' } }
  })
  const headers = (inputs.headers ?? []).map((name) => {
    return { name, in: 'header', schema: { type: 'string' } }
  })
  const hasForm = method !== 'GET' && method !== 'DELETE' && inputs.body === undefined
  const query = hasForm
    ? []
    : listParams(inputs).map(([name, schema]) => {
        return { name, in: 'query', required: inputs.required?.includes(name) === true, schema }
      })
  return {
    operationId: toOperationId(method, path),
    description: details?.description,
    tags: [path.split('/')[1]],
    parameters: [...pathParams, ...query, ...headers],
    ...bodyOf(inputs, hasForm),
    responses: responsesOf(style, endpoint, unwrappedContentTypes(method, path, details)),
  }
}

function withTypes({ params = [], ...inputs }: ListedInputs = {}): Inputs {
  const schemas = params.map((name) => [name, TYPES[name] ?? { type: 'string' }] as const)
  return { ...inputs, params: Object.fromEntries(schemas) }
}

/** Lists the parameters with their schemas, to which it adds the limits of texts. */
function listParams({ params = {} }: Inputs): readonly (readonly [string, Schema])[] {
  return Object.entries(params).map(([text, schema]) => {
    const name = paramNameOf(text)
    const isText = schema['type'] === 'string' && !('enum' in schema)
    const maxLength = name && isText ? PARAM_LENGTH_MAX[name] : Infinity
    return [text, Number.isFinite(maxLength) ? { ...schema, maxLength } : schema]
  })
}

function bodyOf(inputs: Inputs, hasForm: boolean): Schema {
  const { body, parts = [], required = [] } = inputs
  if (body !== undefined) return { requestBody: { content: jsonContent(body) } }
  const fields = listParams(inputs)
  if (!hasForm || fields.length + parts.length === 0) return {}
  const files = parts.map((name) => {
    return [name, { type: 'string', ...(name === 'file' ? { format: 'binary' } : {}) }] as const
  })
  const schema = {
    type: 'object',
    properties: Object.fromEntries([...fields, ...files]),
    ...(required.length === 0 ? {} : { required }),
  }
  const form = { 'application/x-www-form-urlencoded': { schema } }
  const withFiles = files.length === 0 ? {} : { 'multipart/form-data': { schema } }
  return { requestBody: { content: { ...form, ...withFiles } } }
}

/** Builds an operation ID such as `postNacosV3ClientNsInstance`. */
function toOperationId(method: string, path: string): string {
  const words = path.split(/[^a-zA-Z0-9]+/).filter((word) => word !== '')
  const capital = words.map((word) => word.slice(0, 1).toUpperCase() + word.slice(1))
  return method.toLowerCase() + capital.join('')
}

const FILE = { schema: { type: 'string', format: 'binary' } }

function responsesOf(
  style: ErrorFormatName,
  { files, isBare }: DescribedRoute['endpoint'],
  unwrapped: object,
): Schema {
  const enveloped = jsonContent(RESULT)
  const success = style === 'result' && !isBare ? enveloped : unwrapped
  const errorContent = { result: enveloped, own: jsonContent(ERROR), plain: TEXT }
  const fileContent = Object.fromEntries(files.map((type) => [type, FILE]))
  return {
    200: { description: 'Success', content: { ...success, ...fileContent } },
    default: { description: 'Error', content: errorContent[style] },
  }
}

/**
 * Returns the OpenAPI content types of a route whose response is not wrapped in the Nacos `{code,
 * message, data}` envelope. The order matters, because many clients use only the first type.
 */
function unwrappedContentTypes(method: string, path: string, details?: Details): object {
  if (details !== undefined) return details.response ? jsonContent(details.response) : {}
  const route = `${method} ${path}`
  if (route === MIXED_ROUTE) return { ...TEXT, ...jsonContent({}) }
  return TEXT_ROUTES.has(route) ? TEXT : jsonContent({})
}
