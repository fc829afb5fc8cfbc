import type { ErrorReason } from './error-reasons.ts'

/**
 * All error codes. Each protocol server maps every code to its own error format, so a new code does
 * not compile until all of them handle it. See `docs/reference/errors.md`.
 */
export const ERROR_CODES = [
  'invalid_argument',
  'unauthenticated',
  'permission_denied',
  'not_found',
  'already_exists',
  'conflict',
  'too_large',
  'limited',
  'overloaded',
  'unavailable',
  'late',
  'timeout',
  'internal',
] as const

export type ErrorCode = (typeof ERROR_CODES)[number]

/** What a client needs to recognize a failure and to word it, without reading the message. */
export interface ErrorDetail {
  readonly reason?: ErrorReason | undefined
  /** The names and numbers that the console's text for the reason inserts. */
  readonly values?: readonly (string | number)[] | undefined
}

/**
 * An expected error, caused by the caller or the environment. Thrown by parsers and use cases, and
 * caught only by protocol servers.
 */
export class CairnError extends Error {
  readonly code: ErrorCode
  /** Set if clients must tell this failure from others with the same code. */
  declare readonly reason?: ErrorReason
  declare readonly values?: ErrorDetail['values']

  constructor(code: ErrorCode, message: string, options?: ErrorOptions & ErrorDetail) {
    super(message, options)
    this.name = 'CairnError'
    this.code = code
    if (options?.reason !== undefined) this.reason = options.reason
    if (options?.values !== undefined) this.values = options.values
  }
}

/** The caller exceeded a rate limit. */
export class LimitedError extends CairnError {
  /** Seconds until the client may retry. */
  readonly seconds: number

  constructor(message: string, seconds: number, detail?: ErrorDetail) {
    super('limited', message, detail)
    this.seconds = seconds
  }
}

/** A request is valid, but the server has reached a limit on what it keeps. */
export class CapacityError extends CairnError {
  constructor(message: string, detail?: ErrorDetail) {
    super('too_large', message, detail)
  }
}

/** The disk or etcd is full. Unlike other causes of `unavailable`, this one does not pass. */
export class StoreFullError extends CairnError {}

/** A violated invariant. It is never caught, so the process or worker exits. */
export class InvariantError extends Error {
  constructor(message: string) {
    super(message)
    this.name = 'InvariantError'
  }
}

/** Returns the message of a caught value. */
export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** Converts a caught value to an `Error`. */
export function toError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error))
}

/**
 * Returns the system error code, such as `EADDRINUSE`, or the error as a string if it has no code.
 */
export function systemErrorCode(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : String(error)
}

/** Returns true if a system call has failed for lack of descriptors or kernel memory. */
export function isResourceShortage(error: unknown): boolean {
  return ['EMFILE', 'ENFILE', 'ENOMEM', 'ENOBUFS'].includes(systemErrorCode(error))
}

/** Creates an `invalid_argument` error. */
export function invalid(message: string, detail?: ErrorDetail): CairnError {
  return new CairnError('invalid_argument', message, detail)
}

/** A handler for errors that are reported elsewhere, or do not matter. */
export function ignore(): void {}

/** Returns true if the error is a `CairnError` with one of the codes. */
export function hasCode(error: unknown, ...codes: readonly ErrorCode[]): boolean {
  return error instanceof CairnError && codes.includes(error.code)
}
