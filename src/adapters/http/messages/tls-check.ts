import type { Socket } from 'node:net'
import { isLocalConnection } from '../../tls/required-tls.ts'
import { textReply, type HttpReply } from './send.ts'
import type { Engine } from '../../../engine/engine.ts'
import type { IncomingMessage } from 'node:http'
import { REASON_HEADER, type ErrorReason } from '../../../kernel/error-reasons.ts'

/** The liveness and readiness routes. Load balancers probe them without credentials. */
export const PROBE_ROUTE: RegExp = new RegExp(
  '^/(?:livez|readyz|nacos/actuator/health|(?:nacos/)?' +
    '(?:actuator/health|v[123]/console/health|v3/admin/core/(?:state|ops))/(?:live|readi)ness)$',
)

const TLS_REQUIRED: HttpReply = {
  ...textReply('this server requires TLS (access.require_tls): use https://\n', 400),
  headers: { [REASON_HEADER]: 'tls_required' satisfies ErrorReason },
}

interface TlsCheckDeps extends Pick<Engine, 'plainClients'> {
  readonly requireTls?: boolean
  readonly offersTls?: boolean
}

/** Caches `isLocalConnection`, which lists the host's interfaces. */
const LOCAL_SOCKETS = new WeakMap<Socket, boolean>()

/**
 * Records a plain request from another host, unless it is a health probe. Returns an error response
 * for such a request if TLS is required.
 */
export function checkTls(
  { requireTls = false, offersTls = requireTls, plainClients }: TlsCheckDeps,
  request: IncomingMessage,
  route: string,
): HttpReply | undefined {
  const { socket } = request
  if (!offersTls || 'encrypted' in socket || PROBE_ROUTE.test(route)) return undefined
  if (LOCAL_SOCKETS.getOrInsertComputed(socket, isLocalConnection)) return undefined
  const program = request.headers['user-agent'] ?? ''
  const client = { address: socket.remoteAddress ?? '', program, protocol: 'http' } as const
  if (requireTls) plainClients.recordRefusal(client)
  else plainClients.recordRequest(client)
  return requireTls ? TLS_REQUIRED : undefined
}
