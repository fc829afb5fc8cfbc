// The causes of failed health checks. The list is fixed, so that no text from a checked instance
// reaches users. The console translates the texts in `check-error-texts.ts`.

export const FAILURE_TEXTS = {
  refused: 'connection refused',
  reset: 'connection reset',
  timeout: 'timed out',
  unreachable: 'host unreachable',
  no_answer: 'no response',
  no_http: 'invalid HTTP response',
  too_long: 'response too large',
  read_only: 'database is read-only',
  unknown_name: 'host name not resolved',
  name_not_found: 'host name does not exist',
  name_denied: 'host name not found, but its last address accepts connections',
  protocol: 'invalid response',
  tls_handshake: 'TLS handshake failed',
  tls_unavailable: 'server does not offer TLS',
  certificate_untrusted: 'certificate not trusted',
  certificate_expired: 'certificate expired',
  certificate_name: 'certificate name mismatch',
  not_serving: 'gRPC service not serving',
  authentication: 'authentication failed',
  cleartext_password: 'cleartext password requested without TLS',
  no_permission: 'command not permitted',
  loading: 'database is loading',
  replica_disconnected: 'replica not connected to its primary',
  no_quorum: 'database node has no quorum',
  no_leader_lock: 'primary without the Patroni leader lock',
  not_running: 'Patroni reports that PostgreSQL is not running',
  no_load_balance: 'replica has the Patroni tag noloadbalance',
  replica_lagging: 'replica lags by more than max_lag',
  too_many_connections: 'no free connection',
  login_method: 'login plugin not supported',
  pooler_login: 'connection pooler rejected the login',
  pooler_full: 'connection pooler has no free connection',
  pooler_no_server: 'connection pooler cannot reach the database',
  cannot_fork: 'database cannot start a process for the connection',
  cannot_save: 'Redis cannot save to disk, and rejects writes',
  redis_error: 'Redis error',
} as const

/** The error of a MySQL server that has blocked a host after `max_connect_errors`. */
export const HOST_BLOCKED = 'mysql_1129'

/** Causes that include a numeric status or an SQLSTATE, with the text that precedes the number. */
const NUMBERED_FAILURES: readonly (readonly [pattern: RegExp, label: string])[] = [
  [/^status_(\d{1,3})$/, 'HTTP'],
  [/^mysql_(\d{1,5})$/, 'MySQL error'],
  [/^grpc_(\d{1,2})$/, 'gRPC status'],
  [/^postgres_([\dA-Z]{5})$/i, 'PostgreSQL error'],
]

/** The meanings of the database errors that checks commonly meet, each with its codes. */
export const DATABASE_ERRORS = {
  'wrong user or password': 'postgres_28P01 mysql_1045 mysql_1698',
  'login not allowed for this user or host':
    'postgres_28000 postgres_55000 mysql_1042 mysql_1130 mysql_1184',
  'database does not exist': 'postgres_3D000 mysql_1049',
  'permission denied': 'postgres_42501 mysql_1044 mysql_1142 mysql_1227',
  'no free connection': 'postgres_53300 mysql_1040 mysql_1135 mysql_1203',
  'account has reached a resource limit': 'mysql_1226',
  'starting, stopping or recovering': 'postgres_57P01 postgres_57P02 postgres_57P03 mysql_1053',
  'out of memory': 'postgres_53200 mysql_1041',
  'protocol violation or error of a pooler': 'postgres_08P01',
  'node not ready for queries': 'mysql_1047',
  'syntax error in the query': 'mysql_1064',
  'table does not exist': 'mysql_1146',
  'blocked after too many errors': 'mysql_3955 mysql_4150',
  "Cairn's host is blocked until the database's host cache is flushed": 'mysql_1129',
  'login plugin not supported': 'mysql_1251 mysql_1275 mysql_1524',
  'password expired': 'mysql_1820 mysql_1862',
  'server is in offline mode': 'mysql_3032',
  'account locked': 'mysql_3118 mysql_4151',
  'server requires TLS': 'mysql_3159',
} as const

/** Returns the meaning of a code in `DATABASE_ERRORS`, or undefined if the code is not listed. */
export function meaningOf(code: string): string | undefined {
  return Object.entries(DATABASE_ERRORS).find(([, codes]) => codes.split(' ').includes(code))?.[0]
}

/** Returns true if a cause means that the check gave up at its timeout. */
export function isTimeoutFailure(code: string | undefined): boolean {
  return code === 'no_answer' || code === 'timeout'
}

/** Formats the time for which a check has waited, as `500 ms` or `1.5 s`. */
export function formatWait(waitedMs: number): string {
  return waitedMs < 1_000 ? `${waitedMs} ms` : `${waitedMs / 1_000} s`
}

/**
 * Describes a cause, such as `HTTP 503` for `status_503`. Returns undefined if it is unknown. With
 * `waitedMs`, the text of a timeout says how long the check waited, so that the reader can tell a
 * dead instance from a limit that is too short.
 */
export function describeFailure(code: string | undefined, waitedMs?: number): string | undefined {
  if (code === undefined) return undefined
  if (waitedMs !== undefined && code === 'no_answer')
    return `${FAILURE_TEXTS.no_answer} within ${formatWait(waitedMs)}`
  if (waitedMs !== undefined && code === 'timeout')
    return `${FAILURE_TEXTS.timeout} after ${formatWait(waitedMs)}`
  for (const [pattern, label] of NUMBERED_FAILURES) {
    const number = pattern.exec(code)?.[1]
    if (number === undefined) continue
    const meaning = meaningOf(code)
    return `${label} ${number.toUpperCase()}${meaning === undefined ? '' : `: ${meaning}`}`
  }
  return Object.entries(FAILURE_TEXTS).find(([known]) => known === code)?.[1]
}

/** Returns the value if it is the code of a known cause, and otherwise undefined. */
export function readFailure(value: unknown): string | undefined {
  return typeof value === 'string' && describeFailure(value) !== undefined ? value : undefined
}

/** Appends the cause to a text about an unhealthy instance, if the cause is known. */
export function withFailureText(text: string, code: string | undefined, waitedMs?: number): string {
  const cause = describeFailure(code, waitedMs)
  return cause === undefined ? text : `${text} (last check: ${cause})`
}
