import { useState } from 'preact/hooks'
import type { ConfigRow } from '../../../api/configs.ts'
import { isClustered } from '../../api/me.ts'
import { describeFailures } from '../../components/bulk-failures.ts'
import { runBulkJob } from '../../components/bulk-job.tsx'
import { Button } from '../../components/button.tsx'
import { userErrorMessage } from '../../components/error-toast.ts'
import { namespaceId } from '../../foundation/router.ts'
import { toast, toastFailure } from '../../foundation/toast.tsx'
import { FormField, FormDialog } from '../../components/form-dialog.tsx'
import { deleteConfig } from './delete-config.ts'
import { hasGrayReleases } from './gray-releases.ts'
import { setConfigsSelected } from './selection.ts'
import { configRowKey } from './sort-and-filter.ts'
import { configsTexts } from './texts.ts'

/**
 * A bulk delete dialog. The user must type the number of configs, because there is no bulk undo.
 */
export function BulkDeleteDialog({
  rows: selected,
  onClose,
}: {
  rows: readonly ConfigRow[]
  onClose: () => void
}) {
  const texts = configsTexts()
  const [typed, setTyped] = useState('')
  // The list behind the dialog is live, but the user confirms the configs as they were at first.
  const [rows] = useState(selected)
  const [job, setJob] = useState<AbortController>()
  const [endedCount, setEndedCount] = useState(0)
  // The rows count only this member's clients.
  const clients = isClustered.value ? undefined : rows.reduce((sum, row) => sum + row.clients, 0)
  const remove = async (): Promise<void> => {
    const nsId = namespaceId.value
    const failed = new Map<string, string>()
    const removeOne = async (row: ConfigRow): Promise<void> => {
      try {
        await deleteRow(nsId, row)
      } catch (error) {
        failed.set(configRowKey(row), userErrorMessage(error))
        throw error
      } finally {
        setEndedCount((count) => count + 1)
      }
    }
    const controller = new AbortController()
    setJob(controller)
    setEndedCount(0)
    const { done } = await runBulkJob(texts.remove, rows, removeOne, controller.signal)
    setJob(undefined)
    const failures = describeFailures(failed)
    if (done.length === 0) throw new Error(failures.join(' · '))
    // The user may have gone on to select configs of the same names in another namespace.
    if (namespaceId.value === nsId) setConfigsSelected(done.map(configRowKey), false)
    if (done.length === rows.length) toast(texts.removedMany(done.length))
    else toastFailure([texts.removedSome(done.length, rows.length), ...failures].join(' · '))
  }
  return (
    <FormDialog
      name="delete-configs"
      isDestructive
      title={texts.removeTitle(texts.count(rows.length))}
      confirmText={texts.remove}
      isReady={typed.trim() === String(rows.length)}
      save={remove}
      onClose={onClose}
    >
      <p class="quiet">
        {texts.removeMany(clients)} {rows.some(hasGrayReleases) && texts.stopsGray}
      </p>
      <ul class="offered" tabIndex={0} aria-label={texts.count(rows.length)}>
        {rows.map((row) => (
          <li key={configRowKey(row)}>{configRowKey(row)}</li>
        ))}
      </ul>
      <FormField
        label={texts.typeCount(rows.length)}
        autofocus
        inputMode="numeric"
        value={typed}
        onInput={({ currentTarget }) => setTyped(currentTarget.value)}
      />
      {job && <Progress value={endedCount} max={rows.length} stop={() => job.abort()} />}
    </FormDialog>
  )
}

/** Stands in for the job's own progress bar, which the dialog covers. */
function Progress({ value, max, stop }: { value: number; max: number; stop: () => void }) {
  const texts = configsTexts()
  return (
    <div class="note preview-note">
      <progress value={value} max={max} aria-label={texts.remove} />
      <span class="end">
        <Button variant="small" text={texts.stopRemoving} onClick={stop} />
      </span>
    </div>
  )
}

async function deleteRow(nsId: string, row: ConfigRow): Promise<void> {
  const configId = { namespaceId: nsId, groupName: row.group, dataId: row.name }
  const { stopped, failure } = await deleteConfig(configId, row)
  if (failure === undefined) return
  throw new Error(configsTexts().failedAfterStop(stopped.length, userErrorMessage(failure.error)))
}
