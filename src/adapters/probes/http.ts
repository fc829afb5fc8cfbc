import { PASSED, type ProbeResult } from '../../core/health/check.ts'
import type { HttpChecker } from '../../core/registry/checkers/checker.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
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
 * Runs an HTTP health check on a new connection and compares the status code. Redirects are not
 * followed.
 */
export function probeHttp(
  host: string,
  port: number,
  { path, headers, expected }: HttpChecker,
  onResult: (result: ProbeResult) => void,
): ProbeAttempt {
  let isDone = false
  const finish = (result: ProbeResult): void => {
    if (isDone) return
    isDone = true
    outgoing.destroy()
    onResult(result)
  }
  const outgoing = request({
    host,
    port,
    path: path || '/',
    agent: false,
    maxHeaderSize: HEAD_BYTES_MAX,
  })
  outgoing.once('response', ({ statusCode = 0 }) => {
    finish(statusCode === expected ? PASSED : { outcome: 'failed', error: `status_${statusCode}` })
  })
  let interim = 0
  outgoing.on('information', () => {
    if (++interim > INTERIM_MAX) finish({ outcome: 'failed', error: 'no_http' })
  })
  // Uses `on`, so that errors after the check has finished are handled too.
  outgoing.on('error', (error) => finish(socketErrorResult(error)))
  outgoing.once('close', () => finish({ outcome: 'failed', error: 'no_answer' }))
  try {
    // Not passed to `request`, which would write the headers at once and throw if they include
    // `Expect`.
    outgoing.setHeader('User-Agent', 'cairn-check')
    for (const [name, value] of headers) outgoing.setHeader(name, value)
    outgoing.end()
  } catch (error) {
    // A header that is invalid on a GET request, such as `Trailer`.
    outgoing.destroy(error instanceof Error ? error : undefined)
  }
  return {
    abort() {
      isDone = true
      const isConnected = outgoing.socket?.connecting === false
      outgoing.destroy()
      return isConnected
        ? { outcome: 'failed', error: 'no_answer' }
        : { outcome: 'silent', error: 'timeout' }
    },
  }
}
