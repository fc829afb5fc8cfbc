import { Socket } from 'node:net'
import { createConnection, type Connection, type SslOptions } from 'mysql2'
import { PASSED, type ProbeResult } from '../../core/health/check.ts'
import type { Checker } from '../../core/registry/checkers/checker.ts'
import { isReadOnlyQuery } from '../../core/registry/checkers/read-only-query.ts'
import { asObject, asString, isObject } from '../../kernel/json.ts'
import { ProbeConnection, type DatabaseAttempt } from './connection.ts'
import { DeniedQueries } from './denied-queries.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'
import { HEAD_BYTES, PROTOCOL, WRONG_REPLIES } from './mysql-handshake.ts'
import {
  checkRole,
  findUnfitness,
  isReadOnly,
  readReplica,
  readProgress,
  readState,
  type MysqlSession,
  type Row,
} from './mysql-role.ts'
import { socketErrorResult } from './socket-errors.ts'

/** Maximum bytes read from a database during a check. A longer response fails the check. */
const RESPONSE_BYTES_MAX = 1_048_576
const DEFAULT_QUERY = /^\s*select\s+1[\s;]*$/i

const READ_ONLY: ProbeResult = { outcome: 'failed', error: 'read_only' }
const UNSUPPORTED_LOGIN: ProbeResult = { outcome: 'failed', error: 'login_method', denial: 'login' }

/** An expired password, an exhausted quota and a failed `init_connect` show after the login. */
const LATE_DENIALS: ReadonlySet<number> = new Set([1820, 1226, 1184])
/** The errors with which a running server refuses a login. `check-failures.ts` describes them. */
const DENIALS: ReadonlyMap<number, ProbeResult['denial']> = new Map([
  ...[1040, 1135, 1203, 1226].map((number) => [number, 'connections'] as const),
  ...[
    1042, 1044, 1045, 1129, 1130, 1184, 1251, 1275, 1524, 1698, 1820, 1862, 3118, 3159, 3955, 4150,
    4151,
  ].map((number) => [number, 'login'] as const),
])
/**
 * The errors for a missing privilege, table, function or variable, and for unknown syntax. MySQL
 * takes an unknown function for a stored one, and so reports that no database is selected (1046).
 */
const QUERY_DENIED: ReadonlySet<number> = new Set([
  1044, 1045, 1046, 1064, 1142, 1143, 1146, 1193, 1227, 1305, 1370,
])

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
 * the check reads the role first.
 */
export function probeMysql(
  endpoint: Endpoint,
  checker: Checker<'MYSQL'>,
  onResult: ResultCallback,
  needsRole: boolean,
): DatabaseAttempt {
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
    let login: 'running' | 'unsupported' | 'done' = 'running'
    const client = logIn(socket, checker, offersTls(greeting), () => (login = 'unsupported'))
    const resultOf = (error: unknown): ProbeResult =>
      login === 'unsupported' ? UNSUPPORTED_LOGIN : errorResult(error, login === 'done')
    connection.isLoginPending = true
    client.once('connect', () => {
      login = 'done'
      connection.isLoginPending = false
    })
    client.on('error', (error) => connection.finish(resultOf(error)))
    socket.once('close', () => client.destroy())
    limitBytes(socket)
    // After the greeting, mysql2 may switch to a TLS stream.
    socket.once('data', () => {
      const stream: unknown = Reflect.get(client, 'stream')
      if (stream !== socket && stream instanceof Socket) limitBytes(stream)
    })
    const queries = createSession(client, new DeniedQueries(endpoint, checker.user))
    void runQueries({ connection, checker, ...queries }, needsRole)
      .catch(resultOf)
      // Without COM_QUIT, the server logs an aborted connection.
      .then((result) => connection.end(result, () => client.end(() => {})))
  })
  return connection.open(undefined, () => {})
}

/**
 * Logs in over an existing socket. The server is untrusted, so code generation and local file
 * requests are disabled. Without TLS, `caching_sha2_password` needs the server's RSA key, which is
 * no less trustworthy than the unverified certificate of a login with TLS.
 */
function logIn(
  stream: Socket,
  { user, password }: Checker<'MYSQL'>,
  isTls: boolean,
  onUnsupported: () => void,
): Connection {
  const hardening = { disableEval: true, flags: ['-LOCAL_FILES'] }
  const { remoteAddress: host = '', remotePort: port = 0 } = stream
  const transport = isTls ? { host, port, ssl: ANY_TLS } : { allowPublicKeyRetrieval: true }
  const plugins = Object.entries(WRONG_REPLIES).map(([name, lengths]) => {
    let step = 0
    const reply = (): Buffer => {
      onUnsupported()
      return Buffer.alloc(lengths[step++] ?? 1)
    }
    return [name, () => reply] as const
  })
  const authPlugins = Object.fromEntries(plugins)
  // The driver's own timeout would abandon a login that the server delays.
  const login = { user, password, authPlugins, connectTimeout: 0 }
  return createConnection({ stream, ...login, ...hardening, ...transport })
}

/** The bytes from the NUL that ends a greeting's server version to its capability flags. */
const CAPABILITIES_OFFSET = 1 + 4 + 8 + 1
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

/** Reads the role if the check needs one, and runs the checker's query. */
async function runQueries(session: MysqlSession, needsRole: boolean): Promise<ProbeResult> {
  const { connection, checker } = session
  const needsWritable = isReadOnlyQuery(checker.command)
  if (!needsRole && !needsWritable) return checkWithoutRole(session)
  const state = await readState(session)
  if (needsRole) connection.recordAddresses()
  const result = await checkRole(session, state)
  // The status and position come first, so that no result has the role without them.
  if (needsRole && result.role === 'replica') {
    connection.record(await readReplica(session, state))
  }
  if (needsWritable && isReadOnly(state)) return { ...result, ...READ_ONLY }
  if (result.outcome !== 'passed') return result
  if (result.role !== undefined) connection.record({ role: result.role })
  if (!needsWritable) await session.query(checker.command)
  if (needsRole && result.role !== 'replica') {
    connection.settle(PASSED)
    if (!connection.skipsOptionalQueries) connection.record(await readProgress(session, state))
  }
  return PASSED
}

/** A custom query decides alone. The default query also succeeds on a node without a quorum. */
async function checkWithoutRole(session: MysqlSession): Promise<ProbeResult> {
  const { connection, checker } = session
  await session.query(checker.command)
  if (!DEFAULT_QUERY.test(checker.command) || connection.skipsOptionalQueries) return PASSED
  // A proxy, or another product with MySQL's protocol, may reject or ignore further queries.
  connection.settle(PASSED)
  const state = await readState({ query: async (sql) => (await session.queryIfAllowed(sql)) ?? [] })
  const result = (await findUnfitness(session, state)) ?? PASSED
  connection.settle(result)
  return result
}

function createSession(
  client: Connection,
  denied: DeniedQueries,
): Pick<MysqlSession, 'query' | 'queryIfAllowed'> {
  const query = (sql: string): Promise<readonly Row[]> =>
    new Promise((resolve, reject) => {
      client.query({ sql, rowsAsArray: true }, (error, rows, fields) => {
        if (error === null)
          resolve(Array.isArray(rows) ? rows.map((row) => toRow(row, fields)) : [])
        else reject(error)
      })
    })
  const queryIfAllowed = async (sql: string): Promise<readonly Row[] | undefined> => {
    try {
      return denied.has(sql) ? undefined : await query(sql)
    } catch (error) {
      if (!QUERY_DENIED.has(errorNumberOf(error))) throw error
      denied.add(sql)
      return undefined
    }
  }
  return { query, queryIfAllowed }
}

/** The checker's own query may be a procedure call, whose rows and fields have another shape. */
function toRow(values: unknown, fields: readonly unknown[] = []): Row {
  const columns: readonly unknown[] = Array.isArray(values) ? values : []
  return Object.fromEntries(
    columns.map((value, index) => {
      const text = typeof value === 'number' ? `${value}` : asString(value)
      return [asString(asObject(fields[index])['name']).toLowerCase(), text]
    }),
  )
}

/** Returns the number of an error that the server sent, or 0 for any other error. */
function errorNumberOf(error: unknown): number {
  const number = isObject(error) ? error['errno'] : undefined
  return typeof number === 'number' && number >= 1_000 ? number : 0
}

/** Converts an error to a check result. Only the error number is reported, never the message. */
function errorResult(error: unknown, isLoggedIn: boolean): ProbeResult {
  const number = errorNumberOf(error)
  if (number > 0) {
    // A rejected query of the checker is no rejected login.
    const denial = isLoggedIn && !LATE_DENIALS.has(number) ? undefined : DENIALS.get(number)
    return { outcome: 'failed', error: `mysql_${number}`, ...(denial && { denial }) }
  }
  if (!(error instanceof Error)) return { outcome: 'failed', error: 'protocol' }
  if (error.message.includes('unknown plugin')) return UNSUPPORTED_LOGIN
  const result = socketErrorResult(error)
  if (result.outcome !== 'untried') return result
  if (result.error === 'handshake_ssl_error') return { outcome: 'failed', error: 'tls_handshake' }
  const isClosed = result.error === 'protocol_connection_lost'
  return { outcome: 'failed', error: isClosed ? 'reset' : 'protocol' }
}
