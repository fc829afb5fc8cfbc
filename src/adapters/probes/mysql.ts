import { connect, Socket } from 'node:net'
import { createConnection, type Connection, type QueryError, type SslOptions } from 'mysql2'
import { PASSED, type ProbeResult } from '../../core/health/check.ts'
import type { MysqlChecker } from '../../core/registry/checkers/checker.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
import { socketErrorResult } from './socket-errors.ts'

/** Maximum bytes read from a database during a check. A longer response fails the check. */
const RESPONSE_BYTES_MAX = 1_048_576

/**
 * The SQL query that Nacos uses to test whether a MySQL server is a writable primary. For this
 * query, the check fails if the server is read-only. Any other query only has to succeed.
 */
const READ_ONLY_QUERY = "show global variables where variable_name='read_only'"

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

/** Runs a MySQL health check by logging in and executing the checker's query. */
export function probeMysql(
  host: string,
  port: number,
  checker: MysqlChecker,
  onResult: (result: ProbeResult) => void,
): ProbeAttempt {
  const socket = connect({ host, port })
  let connection: Connection | undefined
  let isDone = false
  const stop = (): void => {
    isDone = true
    connection?.destroy()
    socket.destroy()
  }
  const finish = (result: ProbeResult): void => {
    if (isDone) return
    stop()
    onResult(result)
  }
  // Uses `on`, so that errors after the check has finished are handled too.
  socket.on('error', (error) => finish(socketErrorResult(error)))
  const limitBytes = (stream: Socket): void => {
    stream.on('data', () => {
      if (stream.bytesRead > RESPONSE_BYTES_MAX) finish({ outcome: 'failed', error: 'too_long' })
    })
  }
  socket.once('data', (greeting: Buffer) => {
    if (isDone) return
    socket.unshift(greeting)
    const client = logIn(socket, checker, offersTls(greeting))
    connection = client
    connection.on('error', (error) => finish(queryErrorResult(error)))
    limitBytes(socket)
    // After the greeting, mysql2 may switch to a TLS stream.
    socket.once('data', () => {
      const stream: unknown = Reflect.get(client, 'stream')
      if (stream !== socket && stream instanceof Socket) limitBytes(stream)
    })
    runQuery(client, checker.command, finish)
  })
  return {
    abort() {
      const isConnected = !socket.connecting
      stop()
      return isConnected
        ? { outcome: 'failed', error: 'no_answer' }
        : { outcome: 'silent', error: 'timeout' }
    },
  }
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

function runQuery(
  connection: Connection,
  sql: string,
  finish: (result: ProbeResult) => void,
): void {
  connection.query({ sql, rowsAsArray: true }, (error, rows) => {
    if (error !== null) finish(queryErrorResult(error))
    else if (isReplica(sql, rows)) finish({ outcome: 'failed', error: 'read_only' })
    else finish(PASSED)
  })
}

/**
 * Returns true if `sql` is the read-only query and its result shows that the database rejects
 * writes.
 */
export function isReplica(sql: string, rows: unknown): boolean {
  if (sql.trim().toLowerCase() !== READ_ONLY_QUERY || !Array.isArray(rows)) return false
  const first: unknown = rows[0]
  // MariaDB 12 has several read-only values: ON, NO_LOCK and NO_LOCK_NO_ADMIN.
  return Array.isArray(first) && first[1] !== 'OFF'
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
