import type { ConfigResponse, ConfigClientsResponse } from '../../../api/configs.ts'
import { apiGet } from '../../api/client.ts'
import { toastOnError } from '../../shell/error-toast.ts'
import { confirmDialog } from '../../shell/confirm-dialog.tsx'
import { toast } from '../../shell/toast.tsx'
import { grayReleasesOf, stopGrayReleases, type SavedGrayRelease } from './gray-releases.ts'
import { CONFIG_API, fetchConfig, sendConfigDelete, type ConfigIdParams } from './publish.ts'
import { restartGrayReleases, revertConfig } from './revert.ts'
import { configsTexts } from './texts.ts'

/**
 * Deletes a config with its gray releases after confirmation, and offers an undo. Returns true if
 * it was deleted.
 */
export async function confirmAndDeleteConfig(
  configId: ConfigIdParams,
  hasGray: boolean,
): Promise<boolean> {
  const texts = configsTexts()
  const name = configId.dataId
  const impact = texts.removeText(await countClients(configId))
  const isConfirmed = await confirmDialog({
    title: texts.removeTitle(name),
    text: hasGray ? `${impact} ${texts.stopsGray}` : impact,
    confirmText: texts.remove,
  })
  if (!isConfirmed) return false
  const remove = async (): Promise<void> => {
    const before = await fetchConfig(configId)
    // The server deletes only the formal release, and would keep serving the gray releases.
    const stopped = await stopGrayReleases(configId, grayReleasesOf(before))
    await sendConfigDelete(configId)
    toast(texts.removed(name), () => void toastOnError(restore(configId, before, stopped)))
  }
  return toastOnError(remove())
}

/**
 * Counts a config's clients on all cluster members. Returns undefined if the count is unknown: the
 * request failed, or the list is both empty and incomplete.
 */
async function countClients(configId: ConfigIdParams): Promise<number | undefined> {
  try {
    const { clients, isWhole } = await apiGet<ConfigClientsResponse>(`${CONFIG_API}/clients`, {
      ...configId,
    })
    return clients.length > 0 || isWhole ? clients.length : undefined
  } catch {
    return undefined
  }
}

async function restore(
  configId: ConfigIdParams,
  before: ConfigResponse,
  stopped: readonly SavedGrayRelease[],
): Promise<void> {
  const texts = configsTexts()
  await revertConfig(configId, before, '', texts.undone)
  await restartGrayReleases(configId, before, stopped)
  toast(texts.restored(configId.dataId))
}
