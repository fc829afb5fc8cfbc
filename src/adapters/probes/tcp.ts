import { PASSED } from '../../core/health/check.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
import { ProbeConnection } from './connection.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'
import { MYSQL_PORT, MysqlHandshakes } from './mysql-handshake.ts'

const handshakes = new MysqlHandshakes()

/**
 * Runs a TCP health check, which passes if the instance accepts the connection. Nothing is sent,
 * except to a MySQL server on its usual port, which would otherwise block Cairn's host. That
 * handshake follows the result, and cannot change or delay it.
 */
export function probeTcp(endpoint: Endpoint, onResult: ResultCallback): ProbeAttempt {
  const connection = new ProbeConnection(endpoint, onResult)
  return connection.open(undefined, () => {
    if (endpoint.port === MYSQL_PORT) handshakes.finish(connection.handOver(PASSED))
    else connection.finish(PASSED)
  })
}
