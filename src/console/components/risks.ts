import { useEffect, useState } from 'preact/hooks'
import type { RiskReport } from '../../api/risks.ts'
import { ApiRequestError } from '../api/client.ts'
import { confirmDialog } from './confirm-dialog.tsx'
import { CancelledError } from './error-toast.ts'
import { riskTexts } from './risk-texts.ts'
import { shortTime } from './time.tsx'

const SHOWN_MAX = 20

/** What a change would break. `hasFailed` is set if the server could not tell. */
export type RiskPreview = Partial<RiskReport> & { readonly hasFailed?: boolean }

/** Awaits the server's preview of a change. Never rejects. */
export function previewRisks(request: Promise<RiskPreview>): Promise<RiskPreview> {
  return request.catch(toFailedPreview)
}

export function toFailedPreview(error: unknown): RiskPreview {
  // If the request is refused or the server is unreachable, the change itself says so.
  const status = error instanceof ApiRequestError ? error.status : 500
  return { hasFailed: status === 429 || status >= 500 }
}

/** Previews the change of a dialog once. Returns undefined until the server has responded. */
export function useRiskPreview(request: () => Promise<RiskPreview>): RiskPreview | undefined {
  const [preview, setPreview] = useState<RiskPreview>()
  useEffect(() => void previewRisks(request()).then(setPreview), [])
  return preview
}

export function hasRisks({ risks = [], unlistedRisks = 0, hasFailed }: RiskPreview): boolean {
  return hasFailed === true || risks.length + unlistedRisks > 0
}

/** Returns a sentence for each risk, and for what the server does not know. */
export function describeRisks(preview: RiskPreview = {}): readonly string[] {
  const texts = riskTexts()
  const { risks = [], unlistedRisks = 0, unobservedNames = 0, uncheckedNames = 0 } = preview
  const shown = risks.slice(0, SHOWN_MAX).map((risk) => {
    const lastLookup = [risk.lastAskedAt && shortTime(risk.lastAskedAt, false), risk.lastClient]
    return texts.kinds[risk.kind](risk, lastLookup.filter(Boolean).join(', '))
  })
  const more = risks.length - shown.length + unlistedRisks
  const unchecked = uncheckedNames + (preview.uncheckedZones?.length ?? 0)
  return [
    ...shown,
    more > 0 && texts.more(more),
    unobservedNames > 0 && texts.unobserved(unobservedNames),
    unchecked > 0 && texts.unchecked(unchecked),
    preview.hasFailed === true && texts.failed,
  ].filter((line) => line !== false)
}

/** Asks the user if a change has risks. Rejects with a `CancelledError` if the user declines. */
export async function confirmRisks(preview: RiskPreview): Promise<void> {
  if (!hasRisks(preview)) return
  const { title, proceed: confirmText } = riskTexts()
  const question = { title, text: '', confirmText, warnings: describeRisks(preview) }
  if (!(await confirmDialog(question))) throw new CancelledError()
}
