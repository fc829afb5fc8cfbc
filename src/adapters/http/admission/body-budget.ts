import type { IncomingMessage, ServerResponse } from 'node:http'
import type { FastifyInstance, FastifyReply, FastifyRequest, RequestPayload } from 'fastify'
import { CairnError } from '../../../kernel/errors.ts'
import type { HttpAdmission } from './http-admission.ts'
import { hasBody } from '../messages/forms.ts'
import { routeOf } from '../messages/exchange.ts'

/**
 * Bytes of each request body that are exempt from the process-wide limit on buffered bodies. The
 * exemption keeps heartbeats and registrations working when another client exhausts that limit with
 * large, unfinished bodies.
 */
export const BODY_FREE_BYTES: number = 16 * 1_024

/**
 * Bytes added to a request body's counted size for each received chunk, to cover memory overhead. A
 * one-byte chunk occupies about 200 bytes.
 */
const CHUNK_OVERHEAD_BYTES = 256

const BUSY_MESSAGE = 'too many concurrent request bodies (http.bodies_max): try again later\n'

/**
 * Maps a request to the function that returns its body's bytes to the process-wide limit on
 * buffered bodies.
 */
type Releases = WeakMap<IncomingMessage, () => void>

/**
 * Adds Fastify hooks that limit the total size of request bodies that are arriving or waiting to be
 * handled. A body that would exceed the limit is rejected. Once its body is complete, a request is
 * passed to the fair scheduler.
 */
export function installBodyBudget(
  server: FastifyInstance,
  admission: HttpAdmission,
  isUnprivileged: (request: FastifyRequest, reply: FastifyReply) => boolean,
): void {
  const releases: Releases = new WeakMap()
  server.addHook('preParsing', (request, reply, payload, done) => {
    const { raw } = request
    if (hasBody(raw)) {
      const body = { payload, isUnprivileged: () => isUnprivileged(request, reply) }
      releases.set(raw, countBody(admission, reply, body))
    }
    done(null, payload)
  })
  server.addHook('preHandler', (request, reply, done) => {
    const { raw } = request
    if (!hasBody(raw)) return done()
    admission.schedule(raw, reply.raw, routeOf(request), () => {
      releases.get(raw)?.()
      // A long poll outlives its body.
      releases.delete(raw)
      done()
    })
  })
}

/** Returns true if the request body may be longer than `BODY_FREE_BYTES`. */
export function hasLongBody(request: IncomingMessage): boolean {
  const length = Number(request.headers['content-length'])
  return hasBody(request) && !(length <= BODY_FREE_BYTES)
}

interface IncomingBody {
  readonly payload: RequestPayload
  /**
   * Returns true if the sender has no permissions, which limits it to a share of the body budget.
   * Called at most once, and only for a body that exceeds `BODY_FREE_BYTES`.
   */
  readonly isUnprivileged: () => boolean
}

function countBody(
  admission: HttpAdmission,
  reply: FastifyReply,
  { payload, isUnprivileged }: IncomingBody,
): () => void {
  let arrived = 0
  let reserved = 0
  let fromUnprivileged: boolean | undefined
  const release = (): void => {
    payload.off('data', count)
    reply.raw.off('close', release)
    admission.releaseBodyBytes(reserved, fromUnprivileged)
    reserved = 0
  }
  const count = (chunk: Buffer): void => {
    // A response was already sent, and Fastify discards the rest of the body.
    if (reply.sent) {
      release()
      return
    }
    arrived += chunk.length + CHUNK_OVERHEAD_BYTES
    const more = Math.max(0, arrived - BODY_FREE_BYTES) - reserved
    if (more > 0) fromUnprivileged ??= isUnprivileged()
    if (more === 0 || admission.reserveBodyBytes(more, fromUnprivileged)) {
      reserved += more
      return
    }
    release()
    admission.recordRejection('bodies')
    rejectBody(reply, payload)
  }
  payload.on('data', count)
  // Also release if the body is too long or never ends.
  reply.raw.on('close', release)
  return release
}

/**
 * Sends a complete 503 response, but ends it only after the rest of the body is read and discarded.
 * Closing with unread bytes would reset the connection and hide the reason from the client. The
 * request timeout still applies.
 */
function rejectBody(reply: FastifyReply, payload: RequestPayload): void {
  reply.hijack()
  writeBusy(reply.raw)
  payload.once('end', () => reply.raw.end())
  // Makes Fastify's reader drop its buffer. Fastify sends nothing because the reply is hijacked.
  if (payload.listenerCount('error') > 0)
    payload.emit('error', new CairnError('overloaded', BUSY_MESSAGE))
}

function writeBusy(response: ServerResponse): void {
  response.writeHead(503, {
    'content-type': 'text/plain;charset=UTF-8',
    'content-length': Buffer.byteLength(BUSY_MESSAGE),
    'retry-after': '1',
    connection: 'close',
  })
  response.write(BUSY_MESSAGE)
}
