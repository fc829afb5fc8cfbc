import { Client, DatabaseError, type ClientConfig } from 'pg'
import { PASSED, type ProbeResult } from '../../core/health/check.ts'
import type { PostgresChecker } from '../../core/registry/checkers/checker.ts'
import type { ProbeAttempt } from '../../engine/ports.ts'
import { ProbeConnection } from './connection.ts'
import type { Endpoint, ResultCallback } from './endpoint.ts'

/** Maximum bytes read during a check. A login takes less than 1 KiB. */
const RESPONSE_BYTES_MAX = 65_536
/** Maximum PBKDF2 iterations that a server may demand for SCRAM. The default is 4,096. */
const SCRAM_ITERATIONS_MAX = 100_000
/** The user and the database if the check names none. `initdb` creates both. */
const DEFAULT_NAME = 'postgres'
/** The SSLRequest message: its length, 8, and the code 80877103. */
const SSL_REQUEST = Buffer.from('0000000804d2162f', 'hex')
/** SQLSTATEs that reject the user or the database, after the server accepted the connection. */
const LOGIN_REJECTED = /^(?:28...|3D000)$/

/**
 * Runs a PostgreSQL health check. Without a password, a request for one passes the check, as with
 * `pg_isready`. The role is known only after a login. This function negotiates TLS itself, because
 * `pg` has no equivalent of `sslmode=prefer`.
 */
export function probePostgres(
  endpoint: Endpoint,
  checker: PostgresChecker,
  onResult: ResultCallback,
): ProbeAttempt {
  const connection = new ProbeConnection(endpoint, onResult)
  return connection.open(undefined, () => {
    if (checker.tls === false) return logIn(connection, checker, false)
    connection.socket.once('data', (reply: Buffer) => {
      // Bytes after the `S` would not be protected by TLS.
      const answer = reply.toString('latin1', 0, 2)
      if (answer === 'S') connection.startTls(checker, () => logIn(connection, checker, true))
      else if (answer !== 'N') connection.fail('protocol')
      else if (checker.tls === true) connection.fail('tls_unavailable')
      else logIn(connection, checker, false)
    })
    connection.socket.write(SSL_REQUEST)
  })
}

function logIn(connection: ProbeConnection, checker: PostgresChecker, isEncrypted: boolean): void {
  const client = createClient(connection, checker)
  const onError = (error: unknown): void => connection.end(errorResult(error, checker))
  client.on('error', onError)
  restrictAuthentication(client, connection, checker.password, isEncrypted)
  let standby: unknown
  client.connection.on('parameterStatus', (status: Readonly<Record<string, unknown>>) => {
    if (status['parameterName'] === 'in_hot_standby') standby = status['parameterValue']
  })
  const readRole = async (): Promise<void> => {
    await client.connect()
    // Servers before version 14 do not report `in_hot_standby`.
    standby ??= await queryRecovery(client)
    if (standby !== 'on' && standby !== 'off') return connection.fail('protocol')
    connection.setRole(standby === 'on' ? 'replica' : 'primary')
    connection.end(PASSED, () => client.end(() => {}))
  }
  readRole().catch(onError)
}

/**
 * Creates a client on the open connection. `pg` takes missing settings from `PG*` variables, which
 * the worker thread does not have, and reads `~/.pgpass` unless the password is a function.
 */
function createClient(connection: ProbeConnection, checker: PostgresChecker): Client {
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
      if (password === '') connection.end(PASSED)
      else if (request === 'CleartextPassword' && !isEncrypted) {
        connection.end({ outcome: 'failed', error: 'cleartext_password' })
      }
    })
  }
}

async function queryRecovery(client: Client): Promise<unknown> {
  const text = "select case when pg_is_in_recovery() then 'on' else 'off' end"
  const { rows } = await client.query<unknown[]>({ text, rowMode: 'array' })
  return rows[0]?.[0]
}

/** Converts an error to a check result. Only the SQLSTATE is reported, never the message. */
function errorResult(error: unknown, { user, password, database }: PostgresChecker): ProbeResult {
  if (!(error instanceof DatabaseError)) {
    const isScram = error instanceof Error && error.message.startsWith('SASL')
    return { outcome: 'failed', error: isScram ? 'authentication' : 'protocol' }
  }
  const { code = '' } = error
  if (user + password + database === '' && LOGIN_REJECTED.test(code)) return PASSED
  return { outcome: 'failed', error: /^[\dA-Z]{5}$/.test(code) ? `postgres_${code}` : 'protocol' }
}
