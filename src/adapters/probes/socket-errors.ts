import type { ProbeResult } from '../../core/health/check.ts'

/** Maps socket error codes to health check results. */
const RESULTS: Readonly<Record<string, ProbeResult>> = {
  // The host is up, but nothing listens on the port.
  ECONNREFUSED: { outcome: 'failed', error: 'refused' },
  ECONNRESET: { outcome: 'failed', error: 'reset' },
  EPIPE: { outcome: 'failed', error: 'reset' },
  ETIMEDOUT: { outcome: 'silent', error: 'timeout' },
  EHOSTUNREACH: { outcome: 'silent', error: 'unreachable' },
  ENETUNREACH: { outcome: 'silent', error: 'unreachable' },
  EHOSTDOWN: { outcome: 'silent', error: 'unreachable' },
  ENETDOWN: { outcome: 'silent', error: 'unreachable' },
}

/**
 * Converts a socket error to a health check result. Errors that are not in `RESULTS`, such as
 * running out of ports or file descriptors, are problems of this server. They yield the outcome
 * `untried` instead of a failure.
 */
export function socketErrorResult(error: Error): ProbeResult {
  if (error instanceof AggregateError) {
    // Every address of a host name failed. A response from any of them is the best evidence.
    const results = error.errors.filter((cause) => cause instanceof Error).map(socketErrorResult)
    const best =
      results.find(({ outcome }) => outcome === 'failed') ??
      results.find(({ outcome }) => outcome === 'silent')
    if (best !== undefined) return best
  }
  const code = 'code' in error ? String(error.code) : error.name
  return RESULTS[code] ?? { outcome: 'untried', error: code.toLowerCase() }
}
