import type { IncomingMessage, ServerResponse } from 'node:http'
import {
  fastify,
  type FastifyInstance,
  type FastifyHttpOptions,
  type RawServerDefault,
} from 'fastify'
import { assert } from '../../kernel/assert.ts'
import * as texts from '../../core/nacos/error-messages.ts'
import { accountRoutes } from './accounts/accounts.ts'
import { BODY_FREE_BYTES, installBodyBudget } from './admission/body-budget.ts'
import { cairnRoutes } from './cairn/routes.ts'
import { handleClientError } from './client-error.ts'
import { consoleEndpoints } from './console.ts'
import { resolveContextPath } from './context-path.ts'
import { credentialsOf } from './credentials.ts'
import { configRoutes } from './config/routes.ts'
import { hasBody, isShortForm, readFormsAsText, readShortForm } from './messages/forms.ts'
import { maxFormBytes, type HttpDeps } from './dependencies.ts'
import { checkOrigin } from './messages/origin-check.ts'
import { namingRoutes } from './naming/routes.ts'
import { openapiEndpoint } from './openapi.ts'
import { operationRoutes } from './operations/routes.ts'
import { fastifyExchange, fastPathExchange, type HttpExchange } from './messages/exchange.ts'
import { urlPathOf, ApiRequest } from './messages/request.ts'
import { sendReply, type HttpReply } from './messages/send.ts'
import { createErrorHandler, PLAIN_ERRORS, springError } from './errors.ts'
import { ENDPOINT_ROUTE_CONFIG, HttpRouter, sendRaw, type HttpRoute } from './routes.ts'
import { checkTls } from './messages/tls-check.ts'

/** Interval at which Node checks for requests that have timed out. */
const TIMEOUT_CHECK_MS = 2_000

const NAMING_PREFIX = '/nacos/v1/ns/'
const AI_PATH = /^(?:\/nacos)?\/v3\/(?:admin|client|console)\/ai\//
const AI_UNSUPPORTED = 'Cairn does not support the AI registries (MCP, agents, prompts, skills)'
/** Paths that receive heartbeats. The v3 path also handles registrations. */
const HEARTBEAT_PATHS = new Set([
  `${NAMING_PREFIX}instance/beat`,
  '/nacos/v2/ns/instance/beat',
  '/nacos/v3/client/ns/instance',
])

const METHODS = new Set(['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'])

interface HttpServer {
  readonly server: FastifyInstance
  /** Method and path of every endpoint, such as `GET /livez`. */
  readonly endpoints: readonly string[]
}

/** Creates the HTTP server with all routes. The server is not yet listening. */
export function createHttpServer(deps: HttpDeps): HttpServer {
  const server = fastify(fastifyOptions(deps))
  const routes = new HttpRouter(server, deps)
  installFastPath(server, routes, deps)
  installBodyBudget(server, deps.admission, (request, reply) => {
    const apiRequest = new ApiRequest(fastifyExchange(request, reply, deps.proxies))
    return deps.access.isStranger(apiRequest.address, credentialsOf(apiRequest))
  })
  addHooks(server, routes, deps)
  const errors = createErrorHandler(deps, PLAIN_ERRORS)
  server.setErrorHandler((error, request, reply) => {
    reply.hijack()
    errors(error, fastifyExchange(request, reply, deps.proxies))
  })
  server.setNotFoundHandler(({ raw }, reply) => sendRaw(reply, unknownPath(deps, raw)))
  readFormsAsText(server)
  routes.add({ errors, isConsole: true }, consoleEndpoints(deps))
  operationRoutes(routes, deps)
  accountRoutes(routes, deps)
  namingRoutes(routes, deps)
  configRoutes(routes, deps)
  cairnRoutes(routes, deps)
  routes.add({ errors }, [openapiEndpoint(() => routes.apiRoutes())])
  // GET requests with a long body also go through Fastify.
  server.get('*', { config: ENDPOINT_ROUTE_CONFIG }, (request, reply) => {
    const route = routes.find(request.raw)
    if (route === undefined) return sendRaw(reply, unknownPath(deps, request.raw))
    reply.hijack()
    dispatch(routes, route, { ...fastifyExchange(request, reply, deps.proxies), route: route.path })
  })
  return { server, endpoints: routes.names }
}

/**
 * Replaces Fastify's request listener with one that first applies admission control. Requests with
 * no body or only a short form body are then handled directly, and the others are passed to
 * Fastify.
 */
function installFastPath(server: FastifyInstance, routes: HttpRouter, deps: HttpDeps): void {
  const { admission, proxies, limits, contextPath } = deps
  server.server.on('connection', (socket, madeAfter?: number) => admission.admit(socket, madeAfter))
  // Admission runs before Fastify, so that queued or dropped requests stay cheap.
  const [handle] = server.server.listeners('request')
  assert(handle !== undefined, 'Fastify must have a request listener')
  const shortMax = Math.min(BODY_FREE_BYTES, limits.bodyBytesMax)
  server.server.removeAllListeners('request')
  server.server.on('request', (request, response) => {
    request.url = resolveContextPath(request.url ?? '', contextPath)
    admission.admitRequest(request, response, () => {
      const startedAt = performance.now()
      const passToFastify = (): unknown => Reflect.apply(handle, server.server, [request, response])
      const route = routes.find(request)
      if (route === undefined || route.endpoint.admit !== undefined) return passToFastify()
      const respond = (body?: string | Buffer): void => {
        handleFastPath(
          routes,
          deps,
          startedAt,
          route,
          fastPathExchange(request, response, route.path, proxies, body),
        )
      }
      if (!hasBody(request)) return respond()
      if (!isShortForm(request, shortMax)) return passToFastify()
      return readShortForm(request, (body) => {
        admission.schedule(request, response, () => respond(body))
      })
    })
  })
}

/**
 * Handles a request that bypasses Fastify. Runs the same pre-request checks and records the same
 * metrics as the Fastify hooks.
 */
function handleFastPath(
  routes: HttpRouter,
  deps: HttpDeps,
  startedAt: number,
  route: HttpRoute,
  exchange: HttpExchange,
): void {
  const { request, response } = exchange
  response.on('finish', () =>
    recordResponse(deps, request, response, route.path, performance.now() - startedAt),
  )
  const rejection = preflight(deps, request, response)
  if (rejection !== undefined) sendReply(response, rejection)
  else dispatch(routes, route, exchange)
}

function dispatch(routes: HttpRouter, route: HttpRoute, exchange: HttpExchange): void {
  const rejection = route.reject?.(exchange.request.method ?? '', route.path)
  if (rejection === undefined) routes.handle(route, exchange)
  else sendReply(exchange.response, rejection)
}

/**
 * Returns the response for an unknown path. Like Nacos, responds 501 under the naming prefix, even
 * for a known path with another method, and 404 elsewhere.
 */
function unknownPath(deps: HttpDeps, request: IncomingMessage): HttpReply {
  const { method = '', url = '' } = request
  const path = urlPathOf(url)
  if (AI_PATH.test(path)) return springError(deps, request, 501, AI_UNSUPPORTED)
  if (!path.startsWith(NAMING_PREFIX))
    return springError(deps, request, 404, 'No message available')
  return springError(deps, request, 501, texts.noSuchApi(method, path))
}

/** Returns the Fastify options. Logging stays off because request URLs can contain tokens. */
function fastifyOptions(deps: HttpDeps): FastifyHttpOptions<RawServerDefault> {
  const { limits } = deps
  return {
    bodyLimit: maxFormBytes(limits),
    requestTimeout: limits.requestMs,
    keepAliveTimeout: limits.keepAliveMs,
    // While a response is being sent, Node closes the socket only at the second timeout.
    connectionTimeout: limits.unreadMs / 2,
    // A request in progress completes before its connection closes.
    forceCloseConnections: 'idle',
    http: {
      maxHeaderSize: limits.headerBytesMax,
      // Most requests have no body and need no body stream.
      optimizeEmptyRequests: true,
      // Joining makes a duplicate Host header detectable.
      joinDuplicateHeaders: true,
      headersTimeout: limits.headersMs,
      requestTimeout: limits.requestMs,
      connectionsCheckingInterval: Math.min(TIMEOUT_CHECK_MS, limits.headersMs),
    },
    routerOptions: {
      ignoreDuplicateSlashes: true,
      ignoreTrailingSlash: true,
      // Nacos parses queries differently from Fastify; see core/nacos/params.ts.
      querystringParser: () => NO_QUERY,
    },
    // No route has a schema, and the schema compilers take a tenth of the startup time.
    schemaController: { compilersFactory: { buildValidator: noSchema, buildSerializer: noSchema } },
    frameworkErrors: (_error, request, reply) => {
      sendRaw(reply, springError(deps, request, 400, 'the path is not a valid URL'))
    },
    clientErrorHandler: (error, socket) => handleClientError(deps, error, socket),
  }
}

function noSchema(): never {
  assert(false, 'routes must not have schemas')
}

const NO_QUERY: Readonly<Record<string, unknown>> = Object.freeze({})

function addHooks(server: FastifyInstance, routes: HttpRouter, deps: HttpDeps): void {
  server.addHook('onRequest', ({ raw }, reply, done) => {
    const rejection = preflight(deps, raw, reply.raw)
    if (rejection === undefined) done()
    else sendRaw(reply, rejection)
  })
  server.addHook('onResponse', ({ raw, routeOptions }, reply, done) => {
    const { url } = routeOptions
    const route = url === '*' ? routes.find(raw)?.path : url
    recordResponse(deps, raw, reply.raw, route ?? 'unmatched', reply.elapsedTime)
    done()
  })
}

/**
 * Runs the checks that precede every request. Returns an error response if the Host or origin is
 * not allowed, or if required TLS is missing.
 */
function preflight(
  deps: HttpDeps,
  request: IncomingMessage,
  response: ServerResponse,
): HttpReply | undefined {
  // Node then sends `Connection: close`.
  if (deps.isDraining()) response.shouldKeepAlive = false
  const tlsRefusal = deps.requireTls === true ? checkTls(request) : undefined
  const refusal = tlsRefusal ?? checkOrigin(request, deps.hosts)
  if (refusal?.status === 421)
    deps.onHostRefused?.(request.headers.host ?? '', request.socket.remoteAddress ?? '')
  return refusal
}

/** Records metrics for a sent response. `route` is the matched template, never the URL. */
function recordResponse(
  deps: HttpDeps,
  request: IncomingMessage,
  { statusCode }: ServerResponse,
  route: string,
  elapsedMs: number,
): void {
  const { method = '' } = request
  deps.observe(route, METHODS.has(method) ? method : 'OTHER', statusCode, elapsedMs / 1_000)
  if (HEARTBEAT_PATHS.has(route)) deps.admission.markHeartbeat(request)
}
