import type { ConfigResponse } from '../../../api/configs.ts'
import { callRoute } from '../../api/client.ts'
import { toastOnError, userErrorMessage } from '../../components/error-toast.ts'
import { confirmDialog } from '../../components/confirm-dialog.tsx'
import { toast } from '../../foundation/toast.tsx'
import { grayReleasesOf, stopGrayReleases, type SavedGrayRelease } from './gray-releases.ts'
import { fetchConfig, sendConfigDelete, type ConfigIdParams } from './publish.ts'
import { restartGrayReleases, revertConfig } from './revert.ts'
import { stopThenDelete } from './stop-then-delete.ts'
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
  const remove = async (): Promise<boolean> => {
    const before = await fetchConfig(configId)
    const { stopped, failure } = await stopThenDelete(
      grayReleasesOf(before),
      (release) => stopGrayReleases(configId, [release]),
      () => sendConfigDelete(configId),
    )
    if (failure === undefined) {
      toast(texts.removed(name), () => void toastOnError(restore(configId, before, stopped)))
      return true
    }
    const undo = (): void => void toastOnError(restartGrayReleases(configId, before, stopped))
    toast(texts.failedAfterStop(stopped.length, userErrorMessage(failure.error)), undo)
    return false
  }
  const removal = remove()
  return (await toastOnError(removal)) && removal
}

/**
 * Counts a config's clients on all cluster members. Returns undefined if the count is unknown: the
 * request failed, or the list is both empty and incomplete.
 */
async function countClients(configId: ConfigIdParams): Promise<number | undefined> {
  try {
    const { clients, isWhole } = await callRoute('GET /config/clients', {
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
