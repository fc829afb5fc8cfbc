import { CairnError, type ErrorCode } from '../../../kernel/errors.ts'

/** The time allowed for one attempt to register or to drain, including name resolution. */
const ATTEMPT_TIMEOUT_MS = 5_000
/** A proxy in front of a stopped server responds with 502 or 504, which map to `internal`. */
const TRANSIENT_ERRORS: ReadonlySet<ErrorCode> = new Set(['unavailable', 'overloaded', 'internal'])

/** Rejects with `unavailable` if `work` takes too long. The work itself is not cancelled. */
export async function withTimeout<T>(
  work: Promise<T>,
  timeoutMs: number = ATTEMPT_TIMEOUT_MS,
): Promise<T> {
  const timeout = Promise.withResolvers<never>()
  const message = `the server did not respond within ${timeoutMs / 1_000} s`
  using _ = setTimeout(() => timeout.reject(new CairnError('unavailable', message)), timeoutMs)
  return await Promise.race([work, timeout.promise])
}

export function isTransient(error: unknown): boolean {
  return error instanceof CairnError && TRANSIENT_ERRORS.has(error.code)
}
