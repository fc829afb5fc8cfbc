import { useState } from 'preact/hooks'
import type { ConfigRow } from '../../../api/configs.ts'
import { callRoute } from '../../api/client.ts'
import { isClustered } from '../../api/me.ts'
import { userErrorMessage } from '../../components/error-toast.ts'
import { namespaceId } from '../../foundation/router.ts'
import { toast } from '../../foundation/toast.tsx'
import { FormField, FormDialog } from '../../components/form-dialog.tsx'
import { hasGrayReleases } from './gray-releases.ts'
import { sendGrayStop } from './publish.ts'
import { clearConfigSelection } from './selection.ts'
import { configRowKey } from './sort-and-filter.ts'
import { stopThenDelete } from './stop-then-delete.ts'
import { configsTexts } from './texts.ts'

/**
 * The maximum number of config IDs per delete request. The IDs are sent in the URL, which some
 * proxies limit to 4 KB.
 */
const BATCH_SIZE = 200

/**
 * A bulk delete dialog. The user must type the number of configs, because there is no bulk undo.
 */
export function BulkDeleteDialog({
  rows,
  onClose,
}: {
  rows: readonly ConfigRow[]
  onClose: () => void
}) {
  const texts = configsTexts()
  const [typed, setTyped] = useState('')
  // The rows count only this member's clients.
  const clients = isClustered.value ? undefined : rows.reduce((sum, row) => sum + row.clients, 0)
  const remove = async (): Promise<void> => {
    const nsId = namespaceId.value
    const releases = rows.flatMap(({ group, name, hasTrial, tags }) => {
      const configId = { namespaceId: nsId, groupName: group, dataId: name }
      const targets = [...(hasTrial ? [{ addresses: [] }] : []), ...tags.map((tag) => ({ tag }))]
      return targets.map((target) => ({ configId, target }))
    })
    const { stopped, failure } = await stopThenDelete(
      releases,
      ({ configId, target }) => sendGrayStop(configId, target).then(() => [target]),
      () => deleteInBatches(nsId, rows),
    )
    if (failure !== undefined) {
      throw new Error(texts.failedAfterStop(stopped.length, userErrorMessage(failure.error)))
    }
    clearConfigSelection()
    toast(texts.removedMany(rows.length))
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
          <li key={configRowKey(row)}>{row.name}</li>
        ))}
      </ul>
      <FormField
        label={texts.typeCount(rows.length)}
        autofocus
        inputMode="numeric"
        value={typed}
        onInput={({ currentTarget }) => setTyped(currentTarget.value)}
      />
    </FormDialog>
  )
}

async function deleteInBatches(nsId: string, rows: readonly ConfigRow[]): Promise<void> {
  for (let at = 0; at < rows.length; at += BATCH_SIZE) {
    const ids = rows.slice(at, at + BATCH_SIZE).map(({ id }) => id)
    const params = { namespaceId: nsId, ids: ids.join(',') }
    await callRoute('DELETE /nacos/v3/admin/cs/config/batch', params)
  }
}
