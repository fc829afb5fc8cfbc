/**
 * Asks the server what a change would break. No answer is not "no risk", so a request has three
 * outcomes, and no dialog may show the last two like the first:
 *
 * - `answered`: the server has judged the change.
 * - `rejected`: the server would reject the change itself, so there is nothing to confirm.
 * - `failed`: the effect is unknown. The user may try again, or go on without a preview.
 */
import { useEffect, useState } from 'preact/hooks'
import type { GuardJson } from '../../api/risks.ts'
import { ApiRequestError } from '../api/client.ts'
import { riskTexts } from './risk-texts.ts'

/** Sends the request for a preview. It is called again for each new try. */
export type AskPreview<Report = GuardJson> = () => Promise<Report>

export type Preview<Report = GuardJson> =
  | { readonly outcome: 'answered'; readonly report: Report }
  | { readonly outcome: 'rejected' | 'failed'; readonly error: unknown }

/** The preview of a form. */
export interface FormPreview {
  /** Undefined while the server has not responded. */
  readonly preview: Preview | undefined
  /** What the user accepts by submitting the form. Empty unless the server has answered. */
  readonly report: GuardJson
  readonly retry: () => void
}

/** A preview fails after this time, so that a stuck request cannot hold up an urgent change. */
export const ANSWER_TIMEOUT_MS = 20_000

/**
 * The change is invalid, the user may not make it, or it conflicts with the current state. A 401
 * says nothing about the change, and the user can try again after signing in.
 */
const REJECTING_STATUSES: ReadonlySet<number> = new Set([400, 403, 409])

/** Requests a preview. Never rejects. */
export async function fetchPreview<Report>(ask: AskPreview<Report>): Promise<Preview<Report>> {
  let timer: ReturnType<typeof setTimeout> | undefined
  const timeout = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(riskTexts().noAnswer)), ANSWER_TIMEOUT_MS)
  })
  try {
    return { outcome: 'answered', report: await Promise.race([ask(), timeout]) }
  } catch (error) {
    return { outcome: isRejection(error) ? 'rejected' : 'failed', error }
  } finally {
    clearTimeout(timer)
  }
}

function isRejection(error: unknown): boolean {
  // A caller may have reworded the error, and kept the original as its cause.
  const original = error instanceof Error ? (error.cause ?? error) : error
  return original instanceof ApiRequestError && REJECTING_STATUSES.has(original.status)
}

/** Previews the change of a form when it opens. Pass the result to its `FormDialog`. */
export function useFormPreview(ask: AskPreview): FormPreview {
  const [preview, setPreview] = useState<Preview>()
  const retry = (): void => {
    setPreview(undefined)
    void fetchPreview(ask).then(setPreview)
  }
  useEffect(retry, [])
  return { preview, report: preview?.outcome === 'answered' ? preview.report : {}, retry }
}
