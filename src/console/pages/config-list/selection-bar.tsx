import { useState } from 'preact/hooks'
import type { ConfigRow } from '../../../api/configs.ts'
import { callRoute, download } from '../../api/client.ts'
import { mayWriteConfigs, otherNamespaces } from '../../api/me.ts'
import { linkTo, namespaceId } from '../../foundation/router.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { listSome } from '../../components/bulk-failures.ts'
import { toast, toastFailure } from '../../foundation/toast.tsx'
import { Button } from '../../components/button.tsx'
import { CloneDialog, cloneTargets } from './clone-dialog.tsx'
import { clearConfigSelection } from './selection.ts'
import { BulkDeleteDialog } from './bulk-delete-dialog.tsx'
import { configRowKey } from './sort-and-filter.ts'
import { configsTexts } from './texts.ts'

/** The most config IDs that the server accepts in one export request. */
const IDS_MAX = 1_000

/** Downloads a ZIP file of the given configs. */
function exportConfigs(ids: readonly string[]): void {
  if (ids.length > IDS_MAX) return toastFailure(configsTexts().tooMany(IDS_MAX))
  const params = { namespaceId: namespaceId.value, ids: ids.join(',') }
  void toastOnError(download('POST /configs/export', params))
}

/** Downloads a ZIP file of the selected namespace, and names the configs that the file lacks. */
async function exportNamespace(): Promise<void> {
  const params = { namespaceId: namespaceId.value }
  // The page's own list may be filtered.
  const { configs } = await callRoute('GET /configs', params)
  await download('POST /configs/export', params)
  const omitted = configs.filter(({ isGrayOnly }) => isGrayOnly).map(configRowKey)
  if (omitted.length > 0) toast(configsTexts().exportOmits(listSome(omitted)))
}

/** The buttons above the config list that concern the whole namespace. */
export function BulkActions({ hasSome }: { hasSome: boolean }) {
  const texts = configsTexts()
  return (
    <>
      <a class="button" href={linkTo(['configs', 'listeners'])}>
        {texts.byAddress}
      </a>
      <a class="button" href={linkTo(['changes'], { what: 'config', only: 'deleted' })}>
        {texts.deleted}
      </a>
      {otherNamespaces.value.length > 0 && (
        <a class="button" href={linkTo(['configs', 'compare'])}>
          {texts.compare}
        </a>
      )}
      {hasSome && <Button text={texts.export} onClick={() => toastOnError(exportNamespace())} />}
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
