import { CairnError } from '../../kernel/errors.ts'

/** The reason given for a remote service or config that is skipped because of its name. */
export const INVALID_NAME = 'Cairn does not allow this name; rename it in the remote registry'

/** Returns true if the remote registry is unreachable, so further requests would also fail. */
export function isUnreachable(error: unknown): boolean {
  return error instanceof CairnError && (error.code === 'unavailable' || error.code === 'timeout')
}

/**
 * Returns true if the remote registry rejected the request, so an immediate retry would also fail.
 */
export function isRejected(error: unknown): boolean {
  return error instanceof CairnError && !isUnreachable(error)
}

/** Returns true if the bridge's user may not do what it asked for, or cannot log in. */
export function isDenied(error: unknown): boolean {
  if (!(error instanceof CairnError)) return false
  // A denial may be reported under another code, with advice.
  return error.code === 'permission_denied' || isDenied(error.cause)
}
