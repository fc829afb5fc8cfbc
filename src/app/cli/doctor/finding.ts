import { errorMessage } from '../../../kernel/errors.ts'

/** The time that one check waits for a response. */
export const TIMEOUT_MS = 3_000

/** The stable identifiers of the checks, as printed. */
export type CheckName =
  | 'server'
  | 'http'
  | 'ready'
  | 'certificate'
  | 'clock'
  | 'credentials'
  | 'grpc'
  | 'members'
  | 'dns-udp'
  | 'dns-tcp'
  | 'name'
  | 'status'
  | 'host'
  | 'resolver'
  | 'cache'
  | 'shares'
  | 'search'
  | 'lookup'
  | 'failover'
  | 'outside'

/** The result of one check. Only `fail` makes the command exit with code 1. */
export interface Finding {
  readonly check: CheckName
  readonly status: 'ok' | 'skip' | 'warn' | 'fail'
  readonly message: string
  /** What to change, or '' if nothing is wrong. */
  readonly advice: string
}

export function ok(check: CheckName, message: string): Finding {
  return { check, status: 'ok', message, advice: '' }
}

export function skip(check: CheckName, message: string): Finding {
  return { check, status: 'skip', message, advice: '' }
}

export function warn(check: CheckName, message: string, advice: string): Finding {
  return { check, status: 'warn', message, advice }
}

export function fail(check: CheckName, message: string, advice: string): Finding {
  return { check, status: 'fail', message, advice }
}

/** Returns the cause of a network error: `timeout`, a code such as `ECONNREFUSED`, or a message. */
export function failureCause(error: unknown): string {
  if (error instanceof Error && ['TimeoutError', 'AbortError'].includes(error.name)) {
    return 'timeout'
  }
  const cause = error instanceof Error ? (error.cause ?? error) : error
  return cause instanceof Error && 'code' in cause ? String(cause.code) : errorMessage(cause)
}

/** Returns true if a result of `failureCause` means that this host rejected a certificate. */
export function isCertificateFailure(cause: string): boolean {
  return /CERT|SIGNATURE/.test(cause)
}

/** Describes the result of `failureCause`, to follow the name of a port. */
export function describeCause(cause: string): string {
  if (cause === 'timeout') return `does not respond within ${TIMEOUT_MS / 1_000} s`
  if (cause === 'ECONNREFUSED') return 'is closed'
  return /^E(?:HOST|NET)UNREACH$/.test(cause) ? 'is unreachable' : `failed: ${cause}`
}
