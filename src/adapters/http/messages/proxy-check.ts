import type { IncomingMessage } from 'node:http'
import { REASON_HEADER, type ErrorReason } from '../../../kernel/error-reasons.ts'
import type { ReverseProxies } from '../../proxy/reverse-proxies.ts'
import { textReply, type HttpReply } from './send.ts'
import { PROBE_ROUTE } from './tls-check.ts'

const OTHER_HOST: HttpReply = {
  ...textReply(
    'this server has no authentication, so it serves only loopback clients. On its host, run ' +
      '`cairn auth enable`, or set access.allow_unauthenticated = true ' +
      'if the proxy does the login\n',
    403,
  ),
  headers: { [REASON_HEADER]: 'own_host_only' satisfies ErrorReason },
}

interface ProxyCheckDeps {
  readonly proxies: ReverseProxies
  readonly servesOnlyOwnHost?: () => boolean
}

/**
 * Returns an error response for a request that a proxy forwards for another host, if the server
 * serves only its own. Health probes pass.
 */
export function checkProxied(
  { proxies, servesOnlyOwnHost }: ProxyCheckDeps,
  request: IncomingMessage,
  route: string,
): HttpReply | undefined {
  if (servesOnlyOwnHost?.() !== true || !proxies.isForOtherHost(request)) return undefined
  return PROBE_ROUTE.test(route) ? undefined : OTHER_HOST
}
