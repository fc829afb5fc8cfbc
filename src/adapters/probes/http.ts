import { PASSED } from '../../core/health/check.ts'
import {
  isExpectedStatus,
  type HttpChecker,
  type HttpsChecker,
} from '../../core/registry/checkers/checker.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
import { ProbeConnection } from './connection.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'
import { socketErrorResult } from './socket-errors.ts'

// An `import` would also load a second HTTP client.
const { request } = process.getBuiltinModule('node:http')

/**
 * Maximum size of the status line and headers in a health check response. The body is never read.
 */
const HEAD_BYTES_MAX = 16_384
/**
 * Maximum number of interim responses, such as `103 Early Hints`, each of which has its own
 * headers.
 */
const INTERIM_MAX = 10

/**
 * Runs an HTTP or HTTPS health check on a new connection and compares the status code. Redirects
 * are not followed. The server name and the `Host` header default to each other, and then to the
 * instance's host.
 */
export function probeHttp(
  endpoint: Endpoint,
  checker: HttpChecker | HttpsChecker,
  onResult: ResultCallback,
): ProbeAttempt {
  const connection = new ProbeConnection(endpoint, onResult)
  const tls =
    checker.type === 'HTTPS'
      ? { ...checker, serverName: checker.serverName ?? hostHeaderName(checker) ?? endpoint.host }
      : undefined
  const host = tls?.serverName ?? endpoint.host
  return connection.open(tls, () => sendRequest(connection, host, endpoint.port, checker))
}

/** Returns the host of a configured `Host` header, without the port. */
function hostHeaderName({ headers }: HttpsChecker): string | undefined {
  const value = headers.findLast(([name]) => name.toLowerCase() === 'host')?.[1]
  const name = value === undefined ? undefined : URL.parse(`https://${value}`)?.hostname
  return name?.replaceAll(/^\[|\]$/g, '')
}

function sendRequest(
  connection: ProbeConnection,
  host: string,
  port: number,
  checker: HttpChecker | HttpsChecker,
): void {
  const outgoing = request({
    host,
    port,
    defaultPort: checker.type === 'HTTPS' ? 443 : 80,
    path: checker.path || '/',
    createConnection: () => connection.socket,
    maxHeaderSize: HEAD_BYTES_MAX,
  })
  outgoing.once('response', ({ statusCode = 0 }) => {
    if (isExpectedStatus(checker, statusCode)) connection.finish(PASSED)
    else connection.fail(`status_${statusCode}`)
  })
  let interim = 0
  outgoing.on('information', () => {
    if (++interim > INTERIM_MAX) connection.fail('no_http')
  })
  // Uses `on`, so that errors after the check has finished are handled too.
  outgoing.on('error', (error) => connection.finish(socketErrorResult(error)))
  try {
    // Not passed to `request`, which would write the headers at once and throw if they include
    // `Expect`.
    outgoing.setHeader('User-Agent', 'cairn-check')
    for (const [name, value] of checker.headers) outgoing.setHeader(name, value)
    outgoing.end()
  } catch {
    // A header that is invalid on a GET request, such as `Trailer`.
    connection.finish({ outcome: 'untried', error: 'invalid_header' })
  }
}
