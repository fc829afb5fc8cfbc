import { Client, DatabaseError, type ClientConfig } from 'pg'
import { PASSED, type ProbeResult } from '../../core/health/check.ts'
import type { Checker } from '../../core/registry/checkers/checker.ts'
import { ProbeConnection, type DatabaseAttempt } from './connection.ts'
import { DeniedQueries } from './denied-queries.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'
import { checkRole } from './postgres-role.ts'

/** Maximum bytes read during a check. A login takes less than 1 KiB. */
const RESPONSE_BYTES_MAX = 65_536
/** Maximum PBKDF2 iterations that a server may demand for SCRAM. The default is 4,096. */
const SCRAM_ITERATIONS_MAX = 100_000
/** The user and the database if the check names none. `initdb` creates both. */
const DEFAULT_NAME = 'postgres'
/** The SSLRequest message: its length, 8, and the code 80877103. */
const SSL_REQUEST = Buffer.from('0000000804d2162f', 'hex')
/**
 * SQLSTATEs that reject the check's user or database: a failed authorization, a missing database, a
 * missing privilege such as CONNECT, and a database with `ALLOW_CONNECTIONS false`.
 */
const LOGIN_REJECTED = /^(?:28...|3D000|42501|55000)$/
/** The SQLSTATE `too_many_connections`, also for the limit of a user or a database. */
const NO_CONNECTION = '53300'
/**
 * What the postmaster sends, in the format of protocol 2 and without an SQLSTATE, if the host has
 * no room for another process. The server runs, so this is the same as a full connection table.
 */
const FORK_FAILED = 'Ecould not fork'
const CANNOT_FORK: ProbeResult = { outcome: 'failed', error: 'cannot_fork', denial: 'connections' }
/** PgBouncer gives its own errors the SQLSTATE 08P01, so only the message tells them apart. */
const POOLER_ERRORS: readonly (readonly [message: RegExp, error: string])[] = [
  [/authentication failed|^no such (?:user|database)|login rejected/, 'pooler_login'],
  [/^no more connections allowed|too many (?:clients|connections)/, 'pooler_full'],
  [
    /server login has been failing|server conn crashed|cannot connect|query_wait/,
    'pooler_no_server',
  ],
]

interface PostgresCheck {
  readonly endpoint: Endpoint
  readonly checker: Checker<'POSTGRES'>
  readonly needsRole: boolean
  /** Called before the result is reported, if `pg_hba.conf` rejects a connection with TLS. */
  readonly onTlsRejected?: () => void
}

/**
 * Runs a PostgreSQL health check. Without a password, a request for one passes the check, as with
 * `pg_isready`. The role is known only after a login. This function negotiates TLS itself, because
 * `pg` has no equivalent of `sslmode=prefer`, which also tries again without TLS.
 */
export function probePostgres(
  endpoint: Endpoint,
  checker: Checker<'POSTGRES'>,
  onResult: ResultCallback,
  needsRole: boolean,
): DatabaseAttempt {
  let isTlsRejected = false
  const onTlsRejected = (): void => void (isTlsRejected = true)
  let attempt = connect({ endpoint, checker, needsRole, onTlsRejected }, (result) => {
    if (!isTlsRejected || checker.tls !== undefined || result.outcome === 'passed') onResult(result)
    else attempt = connect({ endpoint, checker: { ...checker, tls: false }, needsRole }, onResult)
  })
  return {
    // A second connection has replaced `attempt` by the time that the first one closes.
    closed: attempt.closed.then(() => attempt.closed),
    get awaitsOptionalReply() {
      return attempt.awaitsOptionalReply
    },
    abort: () => attempt.abort(),
    resultSoFar: () => attempt.resultSoFar(),
    watchHost: () => attempt.watchHost(),
  }
}

function connect(check: PostgresCheck, onResult: ResultCallback): DatabaseAttempt {
  const { endpoint, checker } = check
  const connection = new ProbeConnection(endpoint, onResult)
  return connection.open(undefined, () => {
    connection.socket.once('data', (reply: Buffer) => {
      if (reply.toString('latin1').startsWith(FORK_FAILED)) connection.finish(CANNOT_FORK)
    })
    if (checker.tls === false) return logIn(connection, check, false)
    connection.socket.once('data', (reply: Buffer) => {
      // Bytes after the `S` would not be protected by TLS.
      const answer = reply.toString('latin1', 0, 2)
      if (answer === 'S') connection.startTls(checker, () => logIn(connection, check, true))
      else if (answer.startsWith('E')) connection.fail(earlyError(reply.toString('latin1')))
      else if (answer !== 'N') connection.fail('protocol')
      else if (checker.tls === true) connection.fail('tls_unavailable')
      else logIn(connection, check, false)
    })
    connection.socket.write(SSL_REQUEST)
  })
}

/** Returns the code for an error message that arrives in place of the answer about TLS. */
function earlyError(reply: string): string {
  return (
    poolerError(
      reply
        .split('\0')
        .find((field) => field.startsWith('M'))
        ?.slice(1),
    ) ?? 'protocol'
  )
}

function logIn(connection: ProbeConnection, check: PostgresCheck, isEncrypted: boolean): void {
  const { endpoint, checker, needsRole } = check
  const client = createClient(connection, checker)
  const onError = (error: unknown): void => {
    const isByHba = error instanceof DatabaseError && error.routine === 'ClientAuthentication'
    if (isEncrypted && isByHba) check.onTlsRejected?.()
    connection.end(errorResult(error, checker))
  }
  client.on('error', onError)
  restrictAuthentication(client, connection, checker.password, isEncrypted)
  client.connection.once('authenticationOk', () => (connection.isLoginPending = false))
  const denied = new DeniedQueries(endpoint, checker.user)
  client
    .connect()
    .then(() => checkRole({ client, connection, checker, denied }, needsRole))
    .then((result) => connection.end(result, () => client.end(() => {})))
    .catch(onError)
}

/**
 * Creates a client on the open connection. `pg` takes missing settings from `PG*` variables, which
 * the worker thread does not have, and reads `~/.pgpass` unless the password is a function.
 */
function createClient(connection: ProbeConnection, checker: Checker<'POSTGRES'>): Client {
  const stream = connection.createStream(RESPONSE_BYTES_MAX)
  const socketMethods = {
    setNoDelay: () => stream,
    connect: () => process.nextTick(() => stream.emit('connect')),
  }
  const config: ClientConfig & { readonly scramMaxIterations: number } = {
    stream: () => Object.assign(stream, socketMethods),
    user: checker.user || DEFAULT_NAME,
    database: checker.database || DEFAULT_NAME,
    password: () => checker.password,
    application_name: 'cairn-check',
    ssl: false,
    scramMaxIterations: SCRAM_ITERATIONS_MAX,
  }
  return new Client(config)
}

/**
 * Ends the check at an authentication request that must not be answered. The listeners run before
 * those of `pg`, whose writes are discarded once the connection has ended.
 */
function restrictAuthentication(
  { connection: messages }: Client,
  connection: ProbeConnection,
  password: string,
  isEncrypted: boolean,
): void {
  for (const request of ['CleartextPassword', 'MD5Password', 'SASL', 'SASLContinue']) {
    let count = 0
    messages.on(`authentication${request}`, () => {
      // Each repetition could start another key derivation. The exception stops the parser.
      if (++count > 1) throw new Error('repeated authentication request')
      connection.isLoginPending = true
      if (password === '') connection.end(PASSED)
      else if (request === 'CleartextPassword' && !isEncrypted) {
        connection.end({ outcome: 'failed', error: 'cleartext_password' })
      }
    })
  }
}

/** Converts an error to a check result. Only the SQLSTATE is reported, never the message. */
function errorResult(error: unknown, checker: Checker<'POSTGRES'>): ProbeResult {
  const { user, password, database } = checker
  if (!(error instanceof DatabaseError)) {
    const isScram = error instanceof Error && error.message.startsWith('SASL')
    return { outcome: 'failed', error: isScram ? 'authentication' : 'protocol' }
  }
  const { code = '', routine, message } = error
  // PostgreSQL names the routine of every error. A pooler does not, even if it copies the SQLSTATE.
  const isFromDatabase = routine !== undefined
  const isRejected = LOGIN_REJECTED.test(code)
  const denial = isRejected ? 'login' : code === NO_CONNECTION ? 'connections' : undefined
  const fields = isFromDatabase && denial !== undefined ? ({ denial } as const) : {}
  if (user + password + database === '' && isRejected) return { ...PASSED, ...fields }
  const ofPooler = isFromDatabase || code !== '08P01' ? undefined : poolerError(message)
  const cause = ofPooler ?? (/^[\dA-Z]{5}$/.test(code) ? `postgres_${code}` : 'protocol')
  return { outcome: 'failed', error: cause, ...fields }
}

function poolerError(message: string = ''): string | undefined {
  return POOLER_ERRORS.find(([pattern]) => pattern.test(message))?.[1]
}
