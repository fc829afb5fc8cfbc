import { setImmediate as nextTurn } from 'node:timers/promises'
import type { ParamName } from '../../core/nacos/param-names.ts'
import { PARAM_LENGTH_MAX } from '../../core/nacos/param-names.ts'
import { endpoint, type AnyEndpoint } from './endpoint.ts'
import type { ErrorFormatName } from './errors.ts'
import { discoverInputs, type EndpointInputs } from './param-introspection.ts'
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
  readonly endpoint: Pick<AnyEndpoint, 'readers' | 'files' | 'isBare'>
  readonly style: ErrorFormatName
}

/** Number of routes described per event-loop iteration. A batch takes a few milliseconds. */
const ROUTES_PER_TICK = 5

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

/** The generated part of an operation of Cairn's own API. A download has no `response`. */
type Details = { readonly description: string; readonly body?: Schema; readonly response?: Schema }

const INTEGER: Schema = { type: 'integer' }
const NUMBER: Schema = { type: 'number' }
const BOOLEAN: Schema = { type: 'boolean' }

/** OpenAPI types of request parameters. Others are flags of `booleanParam`, or strings. */
const TYPES: Partial<Readonly<Record<ParamName, Schema>>> = {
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
  number: INTEGER,
  skip: INTEGER,
  limit: INTEGER,
  minutes: INTEGER,
  reverse: BOOLEAN,
  days: INTEGER,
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
  const details: Readonly<Record<string, Details>> = own.operations
  const paths: Record<string, Record<string, Schema>> = {}
  let count = 0
  for (const route of routes) {
    if (++count % ROUTES_PER_TICK === 0) await nextTurn()
    const path = toPathTemplate(route.path)
    const operations = (paths[path] ??= {})
    const { method } = route
    operations[method.toLowerCase()] = describeOperation(route, path, details[`${method} ${path}`])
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

function describeOperation(route: DescribedRoute, path: string, details?: Details): Schema {
  const { method, endpoint, style } = route
  const inputs = discoverInputs(endpoint)
  const pathParams = [...path.matchAll(/\{([^}]+)\}/g)].map(([, name]) => {
    return { name, in: 'path', required: true, schema: { type: 'string' } }
  })
  const headers = [...inputs.headers].map((name) => {
    return { name, in: 'header', schema: { type: 'string' } }
  })
  const hasForm = method !== 'GET' && method !== 'DELETE' && !inputs.isJson
  const query = hasForm ? [] : [...inputs.params].map((name) => queryParameter(name, inputs))
  return {
    operationId: toOperationId(method, path),
    description: details?.description,
    tags: [path.split('/')[1]],
    parameters: [...pathParams, ...query, ...headers],
    ...bodyOf(inputs, hasForm, details?.body),
    responses: responsesOf(style, endpoint, unwrappedContentTypes(method, path, details)),
  }
}

function queryParameter(name: ParamName, inputs: EndpointInputs): Schema {
  return { name, in: 'query', required: inputs.required.has(name), schema: schemaOf(name, inputs) }
}

function schemaOf(name: ParamName, { flags }: EndpointInputs): Schema {
  const schema = flags.has(name) ? BOOLEAN : TYPES[name]
  if (schema !== undefined) return schema
  const max = PARAM_LENGTH_MAX[name]
  return { type: 'string', ...(Number.isFinite(max) ? { maxLength: max } : {}) }
}

function bodyOf(inputs: EndpointInputs, hasForm: boolean, body: Schema = {}): Schema {
  if (inputs.isJson) return { requestBody: { content: jsonContent(body) } }
  if (!hasForm || inputs.params.size + inputs.parts.size === 0) return {}
  const fields = [...inputs.params].map((name) => [name, schemaOf(name, inputs)] as const)
  const files = [...inputs.parts].map((name) => {
    return [name, { type: 'string', ...(name === 'file' ? { format: 'binary' } : {}) }] as const
  })
  const required = [...inputs.required]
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
