import type { IncomingHttpHeaders } from 'node:http2'
import { CairnError, type ErrorCode } from '../../kernel/errors.ts'

/** The gRPC status code OUT_OF_RANGE. */
const OUT_OF_RANGE = 11

/**
 * Maps gRPC status codes from etcd to Cairn error codes. An unlisted status, such as 14
 * (UNAVAILABLE), becomes `timeout` unless its message is recognized, because the request may have
 * taken effect.
 */
const CODES: Readonly<Record<number, ErrorCode>> = {
  3: 'invalid_argument',
  5: 'not_found',
  7: 'permission_denied',
  8: 'overloaded',
  9: 'invalid_argument',
  [OUT_OF_RANGE]: 'not_found',
  12: 'invalid_argument',
  16: 'unauthenticated',
}

/** Error messages that etcd returns before it starts processing a request. */
const NO_EFFECT_MESSAGES = [
  'no leader',
  'not leader',
  'not capable',
  // A learner has no vote yet and serves only local requests.
  'not supported for learner',
]
/**
 * Text in the error that etcd returns when it is out of space. A write may have been applied
 * despite this error.
 */
const NO_SPACE_MESSAGE = 'space exceeded'
/**
 * Text in the error for a request far above `--max-request-bytes`. Its gRPC status is that of an
 * overload, whereas a request just above the limit is an invalid argument.
 */
const OVERSIZED_MESSAGE = 'received message larger than max'
/**
 * Error messages meaning that a membership change must wait until the other members are healthy.
 */
const UNHEALTHY_MESSAGES = ['unhealthy cluster', 'not enough started members']
/**
 * Texts of etcd errors (gRPC status 3) that concern the login: the password is wrong, etcd no
 * longer has the auth token, or permissions have changed since the token was issued.
 */
const LOGIN_MESSAGES = [
  'authentication failed',
  'invalid auth token',
  'revision of auth store is old',
  'user name is empty',
]

/** Converts a gRPC status from etcd to an error. Returns undefined for status 0 (OK). */
export function parseEtcdStatus(url: string, headers: IncomingHttpHeaders): CairnError | undefined {
  const status = Number(headers['grpc-status'])
  if (status === 0) return undefined
  const text = decode(String(headers['grpc-message'] ?? `gRPC status ${status}`))
  return new CairnError(codeOf(status, text), `etcd at ${url}: ${text.replace('etcdserver: ', '')}`)
}

/** Creates the error for a missing etcd response. The request may have taken effect. */
export function etcdTimeoutError(url: string): CairnError {
  return new CairnError('timeout', `etcd at ${url} did not respond in time`)
}

/**
 * Creates the error for a local replica that belongs to a different data set than the one now in
 * etcd, for example after a restore.
 */
export function storeMismatch(): CairnError {
  const message =
    'the data in etcd differs from the local replica: try again, or check the server log'
  return new CairnError('unavailable', message)
}

/**
 * Returns whether an error means that etcd is out of space. The failed request may already have
 * been applied; if it was not, it never will be.
 */
export function isEtcdFull({ message }: CairnError): boolean {
  return message.includes(NO_SPACE_MESSAGE)
}

/** Returns true if etcd has refused Cairn's own user, in an error or in its cause. */
export function isEtcdRefusal(error: unknown): boolean {
  if (!(error instanceof CairnError)) return false
  const { code, cause } = error
  return code === 'unauthenticated' || code === 'permission_denied' || isEtcdRefusal(cause)
}

/**
 * Creates the error for a response that is not valid gRPC, for example from a proxy in front of
 * etcd. Its code is `timeout`, because the request may have taken effect.
 */
export function notEtcdError(url: string, { message }: CairnError): CairnError {
  return new CairnError('timeout', `the server at ${url} is not etcd: ${message}`)
}

function codeOf(status: number, text: string): ErrorCode {
  const mentions = (phrases: readonly string[]): boolean =>
    phrases.some((phrase) => text.includes(phrase))
  if (mentions(LOGIN_MESSAGES)) return 'unauthenticated'
  if (mentions(UNHEALTHY_MESSAGES)) return 'conflict'
  if (mentions(NO_EFFECT_MESSAGES)) return 'unavailable'
  if (text.includes(NO_SPACE_MESSAGE)) return 'timeout'
  if (text.includes(OVERSIZED_MESSAGE)) return 'invalid_argument'
  return CODES[status] ?? 'timeout'
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}
