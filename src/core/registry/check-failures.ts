// The causes of failed health checks. The list is fixed, so that no text from a checked instance
// reaches users. The console has its own texts in `check-error-texts.ts`.

const FAILURE_TEXTS: ReadonlyMap<string, string> = new Map([
  ['refused', 'connection refused'],
  ['reset', 'connection reset'],
  ['timeout', 'timed out'],
  ['unreachable', 'host unreachable'],
  ['no_answer', 'no response'],
  ['no_http', 'invalid HTTP response'],
  ['too_long', 'response too large'],
  ['read_only', 'database is read-only'],
  ['unknown_name', 'host name not resolved'],
  ['protocol', 'invalid response'],
  ['tls_handshake', 'TLS handshake failed'],
  ['tls_unavailable', 'server does not offer TLS'],
  ['certificate_untrusted', 'certificate not trusted'],
  ['certificate_expired', 'certificate expired'],
  ['certificate_name', 'certificate name mismatch'],
  ['not_serving', 'gRPC service not serving'],
  ['authentication', 'authentication failed'],
  ['cleartext_password', 'cleartext password requested without TLS'],
  ['no_permission', 'command not permitted'],
  ['loading', 'database is loading'],
  ['replica_disconnected', 'replica not connected to its primary'],
  ['no_quorum', 'database node has no quorum'],
  ['redis_error', 'Redis error'],
])

/** Causes that include a numeric status or an SQLSTATE, with the text that precedes the number. */
const NUMBERED_FAILURES: readonly (readonly [pattern: RegExp, label: string])[] = [
  [/^status_(\d{1,3})$/, 'HTTP'],
  [/^mysql_(\d{1,5})$/, 'MySQL error'],
  [/^grpc_(\d{1,2})$/, 'gRPC status'],
  [/^postgres_([\dA-Z]{5})$/i, 'PostgreSQL error'],
]

/** Describes a cause, such as `HTTP 503` for `status_503`. Returns undefined if it is unknown. */
export function describeFailure(code: string | undefined): string | undefined {
  if (code === undefined) return undefined
  for (const [pattern, label] of NUMBERED_FAILURES) {
    const number = pattern.exec(code)?.[1]
    if (number !== undefined) return `${label} ${number.toUpperCase()}`
  }
  return FAILURE_TEXTS.get(code)
}

/** Returns the value if it is the code of a known cause, and otherwise undefined. */
export function readFailure(value: unknown): string | undefined {
  return typeof value === 'string' && describeFailure(value) !== undefined ? value : undefined
}

/** Appends the cause to a text about an unhealthy instance, if the cause is known. */
export function withFailureText(text: string, code: string | undefined): string {
  const cause = describeFailure(code)
  return cause === undefined ? text : `${text} (last check: ${cause})`
}
