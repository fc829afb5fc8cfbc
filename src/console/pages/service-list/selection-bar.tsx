import type { ServiceSummaryJson } from '../../../api/services.ts'
import { mayWriteServices } from '../../api/me.ts'
import { readOnlyReason } from '../../shell/error-toast.ts'
import { Button } from '../../components/button.tsx'
import type { InstanceAction } from '../service-detail/instance-requests.ts'
import { applyBulkAction } from './bulk-actions.ts'
import { bulkTexts } from './texts.ts'

const ACTIONS: readonly InstanceAction[] = ['drain', 'undrain', 'off', 'on']

interface Props {
  readonly rows: readonly ServiceSummaryJson[]
  readonly clear: () => void
}

/** The toolbar of actions for the selected services. */
export function ServiceSelectionBar({ rows, clear }: Props) {
  const texts = bulkTexts()
  const why = readOnlyReason(mayWriteServices.value)
  return (
    <div class="filters" role="region" aria-label={texts.chosen(rows.length)}>
      <b>{texts.chosen(rows.length)}</b>
      {ACTIONS.map((action) => (
        <Button
          key={action}
          text={texts.does[action]}
          disabledReason={why}
          onClick={() => applyBulkAction(rows, action)}
        />
      ))}
      <Button look="plain" text={texts.chooseNone} onClick={clear} />
    </div>
  )
}
