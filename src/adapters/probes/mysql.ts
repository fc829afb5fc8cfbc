import { Socket } from 'node:net'
import { createConnection, type Connection, type QueryError, type SslOptions } from 'mysql2'
import { PASSED, type ProbeResult } from '../../core/health/check.ts'
import type { MysqlChecker } from '../../core/registry/checkers/checker.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
import { ProbeConnection } from './connection.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'
import { socketErrorResult } from './socket-errors.ts'

/** Maximum bytes read from a database during a check. A longer response fails the check. */
const RESPONSE_BYTES_MAX = 1_048_576

/**
 * The SQL query that Nacos uses to test whether a MySQL server is a writable primary. For this
 * query, the check fails if the server is read-only. Any other query only has to succeed.
 */
const READ_ONLY_QUERY = "show global variables where variable_name='read_only'"
const READ_ONLY: ProbeResult = { outcome: 'failed', error: 'read_only' }

/**
 * TLS options for MySQL health checks that accept any certificate and the old TLS versions of MySQL
 * 5.7. Most databases use self-signed certificates, and accepting them is no less secure than
 * checking without TLS. All checks share this object, because it is the key of the TLS session
 * cache.
 */
const ANY_TLS: SslOptions = {
  rejectUnauthorized: false,
  minVersion: 'TLSv1',
  ciphers: 'DEFAULT:@SECLEVEL=0',
}

/**
 * Runs a MySQL health check by logging in and executing the checker's query. If `needsRole` is set,
 * the check reads `read_only` first.
 */
export function probeMysql(
  endpoint: Endpoint,
  checker: MysqlChecker,
  needsRole: boolean,
  onResult: ResultCallback,
): ProbeAttempt {
  const connection = new ProbeConnection(endpoint, onResult)
  const { socket } = connection
  const limitBytes = (stream: Socket): void => {
    stream.on('data', () => {
      if (stream.bytesRead <= RESPONSE_BYTES_MAX) return
      connection.fail('too_long')
      socket.destroy()
    })
  }
  socket.once('data', (greeting: Buffer) => {
    socket.unshift(greeting)
    const client = logIn(socket, checker, offersTls(greeting))
    client.on('error', (error) => connection.finish(queryErrorResult(error)))
    socket.once('close', () => client.destroy())
    limitBytes(socket)
    // After the greeting, mysql2 may switch to a TLS stream.
    socket.once('data', () => {
      const stream: unknown = Reflect.get(client, 'stream')
      if (stream !== socket && stream instanceof Socket) limitBytes(stream)
    })
    const { command } = checker
    const queries = needsRole && !isReadOnlyQuery(command) ? [READ_ONLY_QUERY, command] : [command]
    runQueries(client, queries, connection)
  })
  return connection.open(undefined, () => {})
}

/**
 * Logs in over an existing socket. The server is untrusted, so code generation and local file
 * requests are disabled.
 */
function logIn(stream: Socket, { user, password }: MysqlChecker, isTls: boolean): Connection {
  const hardening = { disableEval: true, flags: ['-LOCAL_FILES'] }
  const { remoteAddress: host = '', remotePort: port = 0 } = stream
  const tls = isTls ? { host, port, ssl: ANY_TLS } : {}
  return createConnection({ stream, user, password, ...hardening, ...tls })
}

/**
 * Constants for parsing the MySQL server greeting. `HEAD_BYTES` is the size of the packet header.
 * `PROTOCOL` is the expected protocol version. `CAPABILITIES_OFFSET` is the distance in bytes from
 * the NUL that ends the server version string to the capability flags.
 */
const [HEAD_BYTES, PROTOCOL, CAPABILITIES_OFFSET] = [4, 10, 1 + 4 + 8 + 1]
const CLIENT_SSL = 1 << 11

/**
 * Returns true if the server's greeting offers TLS. Like MySQL's own clients, the check prefers
 * TLS.
 */
function offersTls(greeting: Buffer): boolean {
  if (greeting[HEAD_BYTES] !== PROTOCOL) return false
  const at = greeting.indexOf(0, HEAD_BYTES + 1) + CAPABILITIES_OFFSET
  return at + 2 <= greeting.length && (greeting.readUInt16LE(at) & CLIENT_SSL) !== 0
}

/** Runs the queries in order. The last one is the checker's own and decides the result. */
function runQueries(
  client: Connection,
  [sql = '', ...remaining]: readonly string[],
  connection: ProbeConnection,
): void {
  client.query({ sql, rowsAsArray: true }, (error, rows) => {
    const role = error === null && isReadOnlyQuery(sql) ? readRole(rows) : undefined
    if (role !== undefined) connection.setRole(role)
    if (error === null && remaining.length > 0) return runQueries(client, remaining, connection)
    const result = role === 'replica' ? READ_ONLY : PASSED
    // Without COM_QUIT, the server logs an aborted connection.
    connection.end(error === null ? result : queryErrorResult(error), () => client.end(() => {}))
  })
}

function isReadOnlyQuery(sql: string): boolean {
  return sql.trim().toLowerCase() === READ_ONLY_QUERY
}

/** Returns the role that the rows of the read-only query show, or undefined if there are none. */
export function readRole(rows: unknown): ProbeResult['role'] {
  const first: unknown = Array.isArray(rows) ? rows[0] : undefined
  if (!Array.isArray(first)) return undefined
  // MariaDB 12 has several read-only values: ON, NO_LOCK and NO_LOCK_NO_ADMIN.
  return first[1] === 'OFF' ? 'primary' : 'replica'
}

/**
 * Converts a query error to a check result. Only the MySQL error number is reported, never the
 * message.
 */
function queryErrorResult(error: Error | QueryError): ProbeResult {
  const number = 'errno' in error && typeof error.errno === 'number' ? error.errno : 0
  if (number >= 1_000) return { outcome: 'failed', error: `mysql_${number}` }
  const result = socketErrorResult(error)
  return result.outcome === 'untried' ? { outcome: 'failed', error: 'no_answer' } : result
}
