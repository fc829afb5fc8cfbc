import type { IncomingMessage } from 'node:http'
import type { FastifyInstance, FastifyReply, onRequestHookHandler } from 'fastify'
import { CairnError, toError, type ErrorCode } from '../../kernel/errors.ts'
import { assert } from '../../kernel/assert.ts'
import { millis } from '../../kernel/brand.ts'
import { hasLongBody } from './admission/body-budget.ts'
import { ResponseBatcher } from './admission/response-batcher.ts'
import { credentialsOf } from './credentials.ts'
import type { AnyEndpoint } from './endpoint.ts'
import type { HttpErrorHandler } from './errors.ts'
import type { HttpDeps } from './dependencies.ts'
import { fastifyExchange, respondAfter, type HttpExchange } from './messages/exchange.ts'
import { urlPathOf, ApiRequest } from './messages/request.ts'
import type { DescribedRoute } from './openapi.ts'
import { sendReply, SHORT_RESPONSE_BYTES, type HttpReply } from './messages/send.ts'
import { SharedText } from './messages/shared-text.ts'

/** Options shared by all routes under one path prefix. */
interface RouteScope {
  readonly prefix?: string
  readonly errors: HttpErrorHandler
  /**
   * Runs before the body is read. Returns an error response to reject the request, or undefined to
   * let it proceed.
   */
  readonly reject?: (method: string, route: string) => HttpReply | undefined
  /** True for routes of the web console, which are left out of the OpenAPI document. */
  readonly isConsole?: boolean
}

/** An endpoint with its full path and the options shared by all routes under its path prefix. */
export interface HttpRoute extends Omit<RouteScope, 'prefix' | 'isConsole'> {
  readonly path: string
  readonly endpoint: AnyEndpoint
}

type RouterDeps = Pick<HttpDeps, 'access' | 'admission' | 'clock' | 'proxies'>

const MARK = Symbol('endpoint')

/**
 * Marks a Fastify route as registered through an `HttpEndpoint`, which always checks permissions.
 * Registering a route without this mark throws.
 */
export const ENDPOINT_ROUTE_CONFIG: Readonly<Record<symbol, true>> = { [MARK]: true }

/** Placeholder for a path segment that matches any name. */
const ANY_NAME = ':name'

/**
 * Error codes after which some clients retry immediately. Responses with these codes may be delayed
 * to slow down the retries.
 */
const THROTTLED_CODES: ReadonlySet<ErrorCode> = new Set([
  'permission_denied',
  'unauthenticated',
  'limited',
])

/**
 * Matches each HTTP request to its endpoint and runs the endpoint. All endpoints are reached
 * through this router. Requests with a long body go through Fastify, which reads the body. Other
 * requests bypass Fastify, which saves a fifth of their processing time.
 */
export class HttpRouter {
  readonly #server: FastifyInstance
  readonly #deps: RouterDeps
  /** Routes keyed by method and path, such as `GET /livez`. */
  readonly #routes = new Map<string, HttpRoute>()
  readonly #batcher = new ResponseBatcher()
  readonly #consoleRoutes = new Set<string>()
  /** Routes with more than one `:name` placeholder in their path. */
  readonly #patterns: (readonly [pattern: RegExp, route: HttpRoute])[] = []

  constructor(server: FastifyInstance, deps: RouterDeps) {
    this.#server = server
    this.#deps = deps
    server.addHook('onRoute', ({ config, method, url }) => {
      if (config !== undefined && MARK in config) return
      throw new Error(`${String(method)} ${url} is not an endpoint: see adapters/http/endpoint.ts`)
    })
  }

  /** Yields every API route for the OpenAPI document. Console routes are skipped. */
  *apiRoutes(): Iterable<DescribedRoute> {
    for (const [key, { path, endpoint, errors }] of this.#routes) {
      const [method = ''] = key.split(' ')
      if (!this.#consoleRoutes.has(key)) yield { method, path, endpoint, style: errors.style }
    }
  }

  get names(): readonly string[] {
    return [...this.#routes.keys()]
  }

  add(
    { prefix = '', errors, reject, isConsole }: RouteScope,
    endpoints: readonly AnyEndpoint[],
  ): void {
    for (const endpoint of endpoints) {
      const [method = '', path = ''] = endpoint.route.split(' ')
      const route: HttpRoute = {
        path: `${prefix}${path}`,
        endpoint,
        errors,
        ...(reject && { reject }),
      }
      const key = `${method} ${route.path}`
      assert(!this.#routes.has(key), `duplicate endpoint for ${key}`)
      this.#routes.set(key, route)
      if (isConsole === true) this.#consoleRoutes.add(key)
      if (key.indexOf(ANY_NAME) < key.lastIndexOf(ANY_NAME)) {
        this.#patterns.push([new RegExp(`^${key.replaceAll(ANY_NAME, '[^/]+')}$`), route])
      }
      if (method !== 'GET') this.#addToServer(method, route)
    }
  }

  find({ method = '', url = '' }: Pick<IncomingMessage, 'method' | 'url'>): HttpRoute | undefined {
    const verb = method === 'HEAD' ? 'GET' : method
    const path = urlPathOf(url)
    return this.#routes.get(`${verb} ${path}`) ?? this.#findByPattern(verb, path)
  }

  /**
   * Runs the route's endpoint and sends the response. If the endpoint returns synchronously, the
   * response is sent in the same event-loop iteration.
   */
  handle(route: HttpRoute, exchange: HttpExchange): void {
    const { access, admission } = this.#deps
    const { request, response } = exchange
    const fail = (error: unknown): void => this.#sendError(route, exchange, error)
    const finish = (reply: HttpReply): void => {
      try {
        if (typeof reply.body === 'string' || reply.body instanceof SharedText)
          admission.trackResponse(request, response, reply.body.length)
        sendReply(response, reply, fail)
      } catch (error) {
        fail(error)
      }
    }
    try {
      const apiRequest = new ApiRequest(exchange, admission.ageOf(request))
      const reply = route.endpoint.serve(apiRequest, access)
      if (reply instanceof Promise) reply.then(finish, fail)
      else if (isShort(reply)) this.#batcher.add(() => finish(reply))
      else finish(reply)
    } catch (error) {
      fail(error)
    }
  }

  #sendError({ errors }: HttpRoute, exchange: HttpExchange, error: unknown): void {
    const { access, admission, clock } = this.#deps
    const code = error instanceof CairnError ? error.code : undefined
    if (code === 'late') {
      // Other requests on this connection may be just as old. A retry on a new connection succeeds.
      admission.recordRejection('late')
      exchange.response.shouldKeepAlive = false
    }
    const isThrottled = code !== undefined && THROTTLED_CODES.has(code)
    const pauseMs = isThrottled ? access.denialDelay(exchange.address) : 0
    if (pauseMs === 0) errors(error, exchange)
    else respondAfter(exchange, clock, millis(pauseMs), () => errors(error, exchange))
  }

  /** Finds a route whose path differs by a trailing slash or contains `:name` placeholders. */
  #findByPattern(verb: string, path: string): HttpRoute | undefined {
    const trimmed = path.length > 1 && path.endsWith('/') ? path.slice(0, -1) : path
    const parent = trimmed.slice(0, trimmed.lastIndexOf('/') + 1)
    const route =
      this.#routes.get(`${verb} ${trimmed}`) ?? this.#routes.get(`${verb} ${parent}${ANY_NAME}`)
    return route ?? this.#patterns.find(([pattern]) => pattern.test(`${verb} ${trimmed}`))?.[1]
  }

  #addToServer(method: string, route: HttpRoute): void {
    const { bytesMax, admit, delaysDenial } = route.endpoint
    this.#server.route({
      method,
      url: route.path,
      config: ENDPOINT_ROUTE_CONFIG,
      ...(bytesMax === undefined ? {} : { bodyLimit: bytesMax }),
      onRequest: [
        rejectHook(route),
        ...(admit === undefined ? [] : [admitHook(admit)]),
        ...(bytesMax === undefined || delaysDenial === true ? [] : [tokenCheckHook(this.#deps)]),
      ],
      errorHandler: (error, request, reply) => {
        reply.hijack()
        route.errors(error, fastifyExchange(request, reply, this.#deps.proxies))
      },
      handler: (request, reply) => {
        reply.hijack()
        this.handle(route, fastifyExchange(request, reply, this.#deps.proxies))
      },
    })
  }
}

function isShort({ body }: HttpReply): boolean {
  return typeof body === 'string' && body.length <= SHORT_RESPONSE_BYTES
}

/** Sends a reply on the raw Node response, which is cheaper than sending it through Fastify. */
export function sendRaw(reply: FastifyReply, answer: HttpReply): void {
  reply.hijack()
  sendReply(reply.raw, answer)
}

function rejectHook({ reject, path }: HttpRoute): onRequestHookHandler {
  return ({ method }, reply, done) => {
    const rejection = reject?.(method, path)
    if (rejection === undefined) done()
    else sendRaw(reply, rejection)
  }
}

function admitHook(admit: (bytes: number) => void): onRequestHookHandler {
  return ({ headers }, _reply, done) => {
    try {
      // A body without Content-Length may have any length.
      admit(Number(headers['content-length'] ?? Infinity))
      done()
    } catch (error) {
      done(toError(error))
    }
  }
}

/**
 * Returns a hook that rejects a long body before it is read if the request carries an invalid
 * token.
 */
function tokenCheckHook({ access, clock, proxies }: RouterDeps): onRequestHookHandler {
  return (request, reply, done) => {
    if (!hasLongBody(request.raw)) return done()
    const exchange = fastifyExchange(request, reply, proxies)
    try {
      access.checkToken(exchange.address, credentialsOf(new ApiRequest(exchange)))
      done()
    } catch (error) {
      const pauseMs = access.denialDelay(exchange.address)
      if (pauseMs === 0) done(toError(error))
      else respondAfter(exchange, clock, millis(pauseMs), () => done(toError(error)))
    }
  }
}
