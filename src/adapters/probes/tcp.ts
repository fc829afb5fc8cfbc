import { PASSED } from '../../core/health/check.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
import { ProbeConnection } from './connection.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'

/**
 * Runs a TCP health check, which passes if the instance accepts the connection. Nothing is sent.
 */
export function probeTcp(endpoint: Endpoint, onResult: ResultCallback): ProbeAttempt {
  const connection = new ProbeConnection(endpoint, onResult)
  return connection.open(undefined, () => connection.finish(PASSED))
}
