/**
 * The hooks that every request passes, whether or not it has a route: admission control, the fair
 * scheduler and the security checks. The route's endpoint then parses, authorizes and handles it.
 */
import type { FastifyInstance, FastifyRequest } from 'fastify'
import { HEARTBEAT_ROUTES } from './admission/http-admission.ts'
import type { HttpDeps } from './dependencies.ts'
import { routeOf } from './messages/exchange.ts'
import { checkOrigin } from './messages/origin-check.ts'
import { checkProxied } from './messages/proxy-check.ts'
import { sendReply, type HttpReply } from './messages/send.ts'
import { checkTls } from './messages/tls-check.ts'

declare module 'fastify' {
  interface FastifyRequest {
    /** When admission control let the request start, by `performance.now`. */
    admittedAt: number
  }
}

const METHODS = new Set(['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'])

/** Adds admission control, security checks and request metrics. Must precede other hooks. */
export function addRequestHooks(server: FastifyInstance, deps: HttpDeps): void {
  const { admission } = deps
  server.server.on('connection', (socket, madeAfter?: number) => admission.admit(socket, madeAfter))
  server.decorateRequest('admittedAt', 0)
  server.addHook('onRequest', (request, reply, done) => {
    const route = routeOf(request)
    admission.admitRequest(request.raw, reply.raw, route, () => {
      request.admittedAt = performance.now()
      // Node then sends `Connection: close`.
      if (deps.isDraining()) reply.raw.shouldKeepAlive = false
      const refusal = findRefusal(deps, request, route)
      if (refusal === undefined) done()
      else sendReply(reply, refusal)
    })
  })
  server.addHook('onResponse', (request, { statusCode }, done) => {
    const { raw, method, admittedAt } = request
    const route = routeOf(request)
    const seconds = (performance.now() - admittedAt) / 1_000
    deps.observe(route, METHODS.has(method) ? method : 'OTHER', statusCode, seconds)
    if (HEARTBEAT_ROUTES.has(route)) admission.markHeartbeat(raw)
    done()
  })
}

/** Returns an error response if TLS is missing, or the client, Host or origin is not allowed. */
function findRefusal(
  deps: HttpDeps,
  { raw }: FastifyRequest,
  route: string,
): HttpReply | undefined {
  const refusal =
    checkTls(deps, raw, route) ?? checkProxied(deps, raw, route) ?? checkOrigin(raw, deps.hosts)
  if (refusal?.status === 421)
    deps.onHostRefused?.(raw.headers.host ?? '', raw.socket.remoteAddress ?? '')
  return refusal
}
