import { ApiRequestError, UnansweredWriteError } from '../api/client.ts'
import { me, namespace } from '../api/me.ts'
import { namespaceId } from '../foundation/router.ts'
import { describeServerError } from '../foundation/server-errors.ts'
import { shellTexts } from '../foundation/texts.ts'
import { toastFailure } from '../foundation/toast.tsx'

/** The user has declined a change. The empty message keeps a form open without an error. */
export class CancelledError extends Error {}

/** Awaits an operation and shows a toast if it fails. Returns true on success. */
export async function toastOnError(operation: Promise<unknown>): Promise<boolean> {
  try {
    await operation
    return true
  } catch (error) {
    if (!(error instanceof CancelledError)) toastFailure(userErrorMessage(error))
    return false
  }
}

export function userErrorMessage(error: unknown): string {
  const texts = shellTexts()
  if (!(error instanceof ApiRequestError))
    return error instanceof Error ? error.message : String(error)
  if (error instanceof UnansweredWriteError) return texts.unansweredWrite
  if (error.status === 0) return texts.unreachable
  if (error.status === 401) return texts.sessionEnded
  return error.status === 403
    ? texts.readOnly
    : `${texts.actionFailed} ${describeServerError(error)}`
}

/**
 * Returns the tooltip for a button disabled by missing write permission, or undefined if writing is
 * allowed.
 */
export function readOnlyReason(mayWrite: boolean): string | undefined {
  if (mayWrite) return undefined
  // An administrator may write to every namespace that exists.
  const isMissing = me.value?.isAdmin === true && namespace.value === undefined
  return isMissing ? shellTexts().noNamespace(namespaceId.value) : shellTexts().readOnly
}
