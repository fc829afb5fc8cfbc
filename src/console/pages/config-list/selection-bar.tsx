import { useState } from 'preact/hooks'
import type { ConfigRow } from '../../../api/configs.ts'
import { download } from '../../api/client.ts'
import { mayWriteConfigs, otherNamespaces } from '../../api/me.ts'
import { linkTo, namespaceId } from '../../foundation/router.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { toastFailure } from '../../foundation/toast.tsx'
import { Button } from '../../components/button.tsx'
import { CloneDialog, cloneTargets } from './clone-dialog.tsx'
import { clearConfigSelection } from './selection.ts'
import { BulkDeleteDialog } from './bulk-delete-dialog.tsx'
import { configsTexts } from './texts.ts'

/** The most config IDs that the server accepts in one export request. */
const IDS_MAX = 1_000

/** Downloads a ZIP file of the given configs, or of the whole namespace if `ids` is empty. */
function exportConfigs(ids: readonly string[]): void {
  if (ids.length > IDS_MAX) return toastFailure(configsTexts().tooMany(IDS_MAX))
  const params = { namespaceId: namespaceId.value, ids: ids.join(',') }
  void toastOnError(download('POST /configs/export', params))
}

/** The listener, compare, export and import buttons of the config list. */
export function BulkActions({ hasSome }: { hasSome: boolean }) {
  const texts = configsTexts()
  return (
    <>
      <a class="button" href={linkTo(['configs', 'listeners'])}>
        {texts.byAddress}
      </a>
      {otherNamespaces.value.length > 0 && (
        <a class="button" href={linkTo(['configs', 'compare'])}>
          {texts.compare}
        </a>
      )}
      {hasSome && <Button text={texts.export} onClick={() => exportConfigs([])} />}
      <a class="button" href={linkTo(['configs', 'import'])}>
        {texts.import}
      </a>
    </>
  )
}

/** The toolbar of actions for the selected configs. */
export function ConfigSelectionBar({ rows }: { rows: readonly ConfigRow[] }) {
  const texts = configsTexts()
  const [open, setOpen] = useState<'copy' | 'remove'>()
  const close = (): void => setOpen(undefined)
  if (rows.length === 0) return null
  // A clone and an export hold only the formal release.
  const published = rows.filter(({ isGrayOnly }) => !isGrayOnly)
  return (
    <div class="filters">
      <b>{texts.selected(rows.length)}</b>
      {published.length < rows.length && <span class="quiet">{texts.omitsGrayOnly}</span>}
      {published.length > 0 && cloneTargets().length > 0 && (
        <Button text={texts.clone} onClick={() => setOpen('copy')} />
      )}
      {published.length > 0 && (
        <Button text={texts.export} onClick={() => exportConfigs(published.map(({ id }) => id))} />
      )}
      {mayWriteConfigs.value && <Button text={texts.removeAll} onClick={() => setOpen('remove')} />}
      <Button variant="plain" text={texts.clearSelection} onClick={clearConfigSelection} />
      {open === 'copy' && <CloneDialog rows={published} onClose={close} />}
      {open === 'remove' && <BulkDeleteDialog rows={rows} onClose={close} />}
    </div>
  )
}
