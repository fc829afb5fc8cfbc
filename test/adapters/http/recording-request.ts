/** Finds out what a parser reads, by running it on examples. */
import { IncomingMessage, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import type { ParamName } from '../../../src/core/nacos/param-names.ts'
import type { RequestParams } from '../../../src/core/nacos/params.ts'
import { CairnError, errorMessage, ignore } from '../../../src/kernel/errors.ts'
import type { AnyEndpoint } from '../../../src/adapters/http/endpoint.ts'
import type { HttpExchange } from '../../../src/adapters/http/messages/exchange.ts'
import { ApiRequest } from '../../../src/adapters/http/messages/request.ts'

type Reader = AnyEndpoint['readers'][number]

/** The parts of a request that an endpoint reads. */
export interface EndpointInputs {
  readonly params: ReadonlySet<ParamName>
  /** Parameters without which the request is rejected. */
  readonly required: ReadonlySet<ParamName>
  readonly headers: ReadonlySet<string>
  /** Names of the multipart form parts that the endpoint reads. */
  readonly parts: ReadonlySet<string>
  readonly isJson: boolean
}

/**
 * Valid example values for required parameters, used to run the endpoints' parsers.
 */
const EXAMPLES: Partial<Readonly<Record<ParamName, string>>> = {
  serviceName: 'orders',
  ip: '10.0.0.7',
  port: '8080',
  metadata: 'a=b',
  key: 'public##G@@orders',
  beat: '{"ip":"10.0.0.7","port":8080}',
  username: 'ann',
  password: 'a-long-one',
  newPassword: 'a-long-one',
  role: 'team',
  resource: 'dev:*:*',
  action: 'r',
  decision: 'promote',
  'Listening-Configs': 'a\u0002G\u0002\u0001',
  policy: 'ABORT',
  healthChecker: '{"type":"NONE"}',
  check: '{"type":"tcp"}',
  dryRun: 'true',
  definition: '{}',
  logLevel: 'INFO',
  name: 'a',
  address: '10.0.0.7',
  to: '10.0.0.8',
}

/** Example JSON bodies. Every endpoint that reads JSON accepts at least one of them. */
export const BODIES: readonly string[] = [
  '',
  '[{"cfgId":1,"dataId":"a","group":"G"}]',
  '{"serviceName":"a","weights":[{"ip":"10.0.0.7","port":80,"from":1,"to":2}]}',
  '{"serviceName":"a","from":{},"to":{}}',
  '{"name":"a","url":"http://a"}',
]

/**
 * Maximum number of times that a parser is run with one example body. Each retry adds one missing
 * parameter, and no endpoint needs more runs.
 */
const TRIES_MAX = 20

/**
 * Discovers an endpoint's inputs by running its parsers and recording the values they read.
 * Throws if a parser accepts none of the examples.
 */
export function discoverInputs({ readers }: Pick<AnyEndpoint, 'readers'>): EndpointInputs {
  const all = readers.map((read) => probeParser(read))
  const [first] = all
  // A parameter is required only if every parser of the route requires it.
  const required = [...(first?.required ?? [])].filter((name) => {
    return all.every((inputs) => inputs.required.has(name))
  })
  return {
    params: new Set(all.flatMap(({ params }) => [...params])),
    required: new Set(required),
    headers: new Set(all.flatMap(({ headers }) => [...headers])),
    parts: new Set(all.flatMap(({ parts }) => [...parts])),
    isJson: all.every(({ isJson }) => isJson),
  }
}

function probeParser(read: (request: ApiRequest) => unknown): EndpointInputs {
  let lastError: unknown
  for (const body of BODIES) {
    const request = new RecordingRequest(body)
    for (let tries = 0; tries < TRIES_MAX; tries++) {
      try {
        read(request)
        return { ...request.inputs, required: findRequired(read, body, request.inputs) }
      } catch (error) {
        if (!(error instanceof CairnError)) throw error
        lastError = error
        if (!request.supplyLastRead()) break
      }
    }
    if (!request.inputs.isJson) break
  }
  throw lastError
}

/** Returns the parameters without which a parser fails even when all others are supplied. */
function findRequired(
  read: Reader,
  body: string,
  { params, required }: EndpointInputs,
): ReadonlySet<ParamName> {
  const all = Object.fromEntries([...params].map((name) => [name, undefined]))
  return new Set(
    [...required].filter((name) => run(read, { ...all, [name]: '' }, body).error !== ''),
  )
}

/** Runs a parser with some parameters. Those that are undefined get their examples. */
export function run(
  read: Reader,
  values: Readonly<Record<string, string | undefined>>,
  body: string,
): { readonly error: string; readonly inputs: EndpointInputs } {
  const request = new RecordingRequest(body)
  for (const [name, value] of Object.entries(values)) request.supply(name as ParamName, value)
  try {
    read(request)
    return { error: '', inputs: request.inputs }
  } catch (error) {
    return { error: errorMessage(error), inputs: request.inputs }
  }
}

/** A fake request that records which parameters, headers and parts a parser reads. */
class RecordingRequest extends ApiRequest {
  readonly #body: string
  readonly #params = new RecordingMap<ParamName, string>()
  readonly #formParts = new RecordingMap<string, Buffer>()
  readonly #headers = new Set<string>()
  readonly #required = new Set<ParamName>()
  #isJson = false

  constructor(body: string) {
    super(emptyExchange())
    this.#body = body
  }

  get inputs(): EndpointInputs {
    return {
      params: this.#params.readKeys,
      required: this.#required,
      headers: this.#headers,
      parts: this.#formParts.readKeys,
      isJson: this.#isJson,
    }
  }

  /**
   * After a failed parse, adds an example value for the parameter that the parser read last,
   * assuming that it is required. Returns false if no parameter was read or it already has a value.
   */
  supplyLastRead(): boolean {
    const { last } = this.#params
    if (last === undefined || this.#required.has(last)) return false
    this.#required.add(last)
    this.supply(last)
    return true
  }

  /** Sets a parameter, or removes it if `value` is empty. */
  supply(name: ParamName, value: string = EXAMPLES[name] ?? '1'): void {
    if (value === '') this.#params.delete(name)
    else this.#params.set(name, value)
  }

  override get path(): string {
    return '/nacos/prometheus/namespaceId/public/service/orders'
  }

  override get params(): RequestParams {
    return this.#params
  }

  override header(name: string): string {
    // The console's cookie is not part of the API.
    if (name !== 'cookie') this.#headers.add(name)
    return ''
  }

  override text(): string {
    this.#isJson = true
    return this.#body
  }

  override parts(): ReadonlyMap<string, Buffer> {
    return this.#formParts
  }
}

/** A map that records which keys are looked up. */
class RecordingMap<Key, Value> extends Map<Key, Value> {
  readonly readKeys: Set<Key> = new Set()
  last: Key | undefined

  override get(key: Key): Value | undefined {
    this.#record(key)
    return super.get(key)
  }

  override has(key: Key): boolean {
    this.#record(key)
    return super.has(key)
  }

  #record(key: Key): void {
    this.readKeys.add(key)
    this.last = key
  }
}

function emptyExchange(): HttpExchange {
  const request = new IncomingMessage(new Socket())
  const response = new ServerResponse(request)
  const client = { address: '', isSecure: false }
  return { request, response, body: '', route: '', bodyLimit: 0, ...client, send: ignore }
}
