import { shellTexts } from '../foundation/texts.ts'
import { Button } from './button.tsx'
import { userErrorMessage } from './error-toast.ts'
import type { FormPreview } from './preview.ts'
import { riskTexts } from './risk-texts.ts'
import { describeRisks } from './risks.ts'
import { WarningList } from './warning-list.tsx'

/** Shows the risks of a form's change, or why they are not known. */
export function PreviewNotes({ preview, retry }: FormPreview) {
  if (preview === undefined) return <PreviewPending />
  if (preview.outcome === 'answered')
    return <WarningList warnings={describeRisks(preview.report)} />
  if (preview.outcome === 'failed') return <PreviewFailure error={preview.error} retry={retry} />
  return (
    <p class="note bad preview-note" role="alert">
      {userErrorMessage(preview.error)}
    </p>
  )
}

export function PreviewPending() {
  return (
    <p class="note preview-note" role="status">
      {riskTexts().checking}
    </p>
  )
}

interface PreviewFailureProps {
  readonly error: unknown
  readonly retry: () => void
}

export function PreviewFailure({ error, retry }: PreviewFailureProps) {
  return (
    <div class="note bad preview-note" role="alert">
      <span>
        <b>{riskTexts().failed}</b> {userErrorMessage(error)}
      </span>
      <span class="end">
        {/* The confirm button can move under the pointer when this note disappears. */}
        <Button variant="small" text={shellTexts().retry} ignoresSecondClick onClick={retry} />
      </span>
    </div>
  )
}
