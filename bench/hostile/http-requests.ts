import { PARAM_LENGTH_MAX } from '../../src/core/nacos/param-names.ts'
import type { Rng } from '../../src/kernel/rng.ts'
import { EXAMPLES, type Example } from '../../test/adapters/http/readme-examples.ts'
import { HttpFixture } from '../../test/adapters/http/fixture.ts'
import { PIECES } from '../../test/fuzz/hostile/pieces.ts'
import { sendOnce, type HostileRequest } from './send.ts'

/** Sizes within the limits of 64 KiB for request line and headers, and about 89 KiB for a form. */
const QUERY_MAX = 60_000
const FORM_MAX = 80_000
const NAMES: readonly string[] = Object.keys(PARAM_LENGTH_MAX)

/** Parameters for routes without an example of their own. */
const DEFAULT_PARAMS =
  'serviceName=orders&ip=10.0.0.7&port=8080&clusterName=DEFAULT&healthy=true&clientId=10.0.0.7:80%23true&' +
  'dataId=app.yaml&group=DEFAULT_GROUP&groupName=DEFAULT_GROUP&content=a&nid=1&id=1&metadata=a=b&' +
  'customNamespaceId=dev&namespaceName=dev&namespaceDesc=dev'

const SKIPPED: ReadonlySet<string> = new Set([
  // Scrapes are rate-limited instead; see `adapters/http/operations/metrics-throttle.ts`.
  '/metrics',
  // The response never ends.
  '/cairn/v1/events',
  // All later requests would be denied.
  '/cairn/v1/access/close',
])

/** Every route of the server, with its example's parameters if it has one. */
const ROUTES: readonly Example[] = await (async () => {
  await using fixture = new HttpFixture()
  await fixture.server.ready()
  const known = new Set(EXAMPLES.map(({ method, path }) => `${method} ${path.split('?')[0]}`))
  const others = fixture.endpoints.filter((route) => !known.has(route))
  const all = others.map((route) => {
    const [method = '', path = ''] = route.split(' ')
    return { route, method, path: `${path}?${DEFAULT_PARAMS}`, form: undefined }
  })
  return [...EXAMPLES, ...all].filter(({ path }) => !SKIPPED.has(path.split('?')[0] ?? ''))
})()

/** One valid request for every route. */
export const VALID_REQUESTS: readonly HostileRequest[] = ROUTES.map((example) => {
  const [path = '', query = ''] = example.path.split('?')
  const name = `${example.method} ${example.path}`
  return request(name, write(example, path, [query, example.form ?? '']))
})

/** Generates nearly valid requests, each with one oversized, unusual or repeated parameter. */
export class HttpRequests {
  readonly #rng: Rng

  constructor(rng: Rng) {
    this.#rng = rng
  }

  next(): HostileRequest {
    const example = this.#pick(ROUTES)
    const [path = '', query = ''] = example.path.split('?')
    const right = [query, example.form ?? ''].filter(Boolean).join('&')
    const isForm = example.method !== 'GET' && this.#rng.f64() < 0.6
    const [what, params] = this.#mutate(right, isForm ? FORM_MAX : QUERY_MAX)
    const name = `${example.method} ${path} ${isForm ? 'form' : 'query'} ${what}`
    return request(name, write(example, path, isForm ? ['', params] : [params, '']))
  }

  #mutate(valid: string, max: number): readonly [what: string, words: string] {
    const room = max - valid.length - 100
    const length = Math.ceil(room ** this.#rng.f64())
    const name = this.#pick(NAMES)
    const piece = this.#pick(PIECES)
    const [what, text] = this.#text(piece, length)
    // The first occurrence of a duplicate parameter wins.
    if (this.#rng.f64() < 0.9) return [`${name}=${what}`, `${name}=${text}&${valid}`]
    return [what, `${valid}&${text}`]
  }

  /** Returns a label and a value that repeats one piece, plain or wrapped in JSON. */
  #text(piece: string, length: number): readonly [what: string, text: string] {
    const plain = escapeControls(piece)
    const run = `${plain.repeat(Math.ceil(length / plain.length))}x`.slice(0, length)
    const many = Math.ceil(length / 12)
    const members = Array.from({ length: many }, (_, i) => `"k${i}":${i}`)
      .join(',')
      .slice(0, length)
    return this.#pick([
      [`${JSON.stringify(piece)} × ${run.length}`, run],
      [`{"a":"${piece}" × ${run.length}}`, `{"a":"${run}"}`],
      [`{"metadata":{"a":${piece} × ${run.length}}}`, `{"metadata":{"a":${run}}}`],
      [`{"metadata":{${many} members}}`, `{"ip":"1.1.1.1","port":1,"metadata":{${members}}}`],
      [`{${many} members}`, `{${members}}`],
      [`k=v × ${many}`, Array.from({ length: many }, (_, i) => `k${i}=${i}`).join(',')],
    ])
  }

  #pick<T>(from: readonly T[]): T {
    const picked = from[Math.floor(this.#rng.f64() * from.length)]
    if (picked === undefined) throw new Error('nothing to pick from')
    return picked
  }
}

/** Size of a burst of pipelined short requests on one connection. */
const BURST_BYTES = 10_000

export function pipelined(path: string): HostileRequest {
  const one = head('GET', path)
  const count = Math.floor(BURST_BYTES / (one.length + 2))
  const bytes = `${`${one}\r\n`.repeat(count - 1)}${one}Connection: close\r\n\r\n`
  return request(`${count} × GET ${path}`, Buffer.from(bytes))
}

export function read(path: string): HostileRequest {
  return request(`GET ${path}`, Buffer.from(`${head('GET', path)}Connection: close\r\n\r\n`))
}

function head(method: string, path: string): string {
  return `${method} ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\n`
}

function request(name: string, bytes: Buffer): HostileRequest {
  return { name, length: bytes.length, send: ({ http }) => sendOnce(http, bytes) }
}

/** Percent-encodes control, space and non-ASCII characters, as clients do. */
function escapeControls(text: string): string {
  return text.replaceAll(/[^!-~]/gu, encodeURIComponent)
}

function write(
  { method }: Example,
  path: string,
  [query, form]: readonly [string, string],
): Buffer {
  const head = [
    `${method} ${path}${query === '' ? '' : `?${query}`} HTTP/1.1`,
    'Host: 127.0.0.1',
    'Connection: close',
    ...(form === '' ? [] : [`Content-Length: ${Buffer.byteLength(form)}`]),
  ]
  return Buffer.from(`${head.join('\r\n')}\r\n\r\n${form}`)
}
