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
    keepsAlive: endpoint.keepsAlive === true,
  } as const
  return connection.open(tls, () => {
    exchangeHttp(connection, request, ({ status, isComplete, staysOpen }) => {
      const result: ProbeResult = isExpectedStatus(checker, status)
        ? PASSED
        : { outcome: 'failed', error: `status_${status}` }
      const isKeptAlive = request.keepsAlive && staysOpen
      if (isComplete && isKeptAlive && result === PASSED) connection.keep(result)
      else if (isComplete) connection.finish(result)
      // A server that is still sending its body would log a broken connection at every check. So
      // Cairn waits for the body, or for the server to close the connection after it.
      else if (isKeptAlive) connection.awaitRest(result)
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
