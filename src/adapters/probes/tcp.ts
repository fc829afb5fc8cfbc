import { PASSED } from '../../core/health/check.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
import { ProbeConnection } from './connection.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'
import { MysqlServers } from './mysql-servers.ts'

const mysqlServers = new MysqlServers()

/**
 * Runs a TCP health check, which passes if the instance accepts the connection. Nothing is sent,
 * except to a MySQL server, which would otherwise block Cairn's host. That handshake follows the
 * result, and cannot change or delay it.
 */
export function probeTcp(endpoint: Endpoint, onResult: ResultCallback): ProbeAttempt {
  const connection = new ProbeConnection(endpoint, onResult)
  return connection.open(undefined, () => mysqlServers.close(connection.handOver(PASSED), endpoint))
}
