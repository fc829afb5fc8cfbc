import type { Socket } from 'node:net'
import { isLocalConnection } from '../../tls/required-tls.ts'
import { textReply, type HttpReply } from './send.ts'

/** The liveness and readiness routes. Load balancers probe them without credentials. */
const PROBE_ROUTE = new RegExp(
  '^/(?:livez|readyz|nacos/actuator/health|(?:nacos/)?' +
    '(?:actuator/health|v[123]/console/health|v3/admin/core/(?:state|ops))/(?:live|readi)ness)$',
)

const TLS_REQUIRED = textReply('this server requires TLS (access.require_tls): use https://\n', 400)

/** Returns an error response for a plain request from another host, unless it is a health probe. */
export function checkTls(socket: Socket, route: string): HttpReply | undefined {
  const isAllowed = 'encrypted' in socket || isLocalConnection(socket) || PROBE_ROUTE.test(route)
  return isAllowed ? undefined : TLS_REQUIRED
}
