import { PASSED, type ProbeResult } from '../../core/health/check.ts'
import { isExpectedStatus, type Checker } from '../../core/registry/checkers/checker.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
import { ignore } from '../../kernel/errors.ts'
import { ProbeConnection } from './connection.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'
import { exchangeHttp, hostHeader } from './http-exchange.ts'

/**
 * Runs an HTTP or HTTPS health check on a new connection and compares the status code. Redirects
 * are not followed. The server name and the `Host` header default to each other, and then to the
 * instance's host.
 */
export function probeHttp(
  endpoint: Endpoint,
  checker: Checker<'HTTP' | 'HTTPS'>,
  onResult: ResultCallback,
): ProbeAttempt {
  const connection = new ProbeConnection(endpoint, onResult)
  const tls =
    checker.type === 'HTTPS'
      ? { ...checker, serverName: checker.serverName ?? hostHeaderName(checker) ?? endpoint.host }
      : undefined
  const host = hostHeader(tls?.serverName ?? endpoint.host, endpoint.port, tls !== undefined)
  const request = {
    version: '1.1',
    path: checker.path || '/',
    host,
    headers: checker.headers,
  } as const
  return connection.open(tls, () => {
    exchangeHttp(connection, request, ({ status, isComplete }) => {
      const result: ProbeResult = isExpectedStatus(checker, status)
        ? PASSED
        : { outcome: 'failed', error: `status_${status}` }
      // A server that is still sending its body would log a broken connection at every check. The
      // request has asked the server to close the connection, so no further message is needed.
      if (isComplete) connection.finish(result)
      else connection.end(result, ignore)
    })
  })
}

/** Returns the host of a configured `Host` header, without the port. */
function hostHeaderName({ headers }: Checker<'HTTPS'>): string | undefined {
  const value = headers.findLast(([name]) => name.toLowerCase() === 'host')?.[1]
  const name = value === undefined ? undefined : URL.parse(`https://${value}`)?.hostname
  return name?.replaceAll(/^\[|\]$/g, '')
}
