import type { ConfigResponse, ConfigClientsResponse } from '../../../api/configs.ts'
import { apiGet } from '../../api/client.ts'
import { toastOnError } from '../../shell/error-toast.ts'
import { confirmDialog } from '../../shell/confirm-dialog.tsx'
import { toast } from '../../shell/toast.tsx'
import { CONFIG_API, sendConfigDelete, type ConfigIdParams } from './publish.ts'
import { revertConfig } from './revert.ts'
import { configsTexts } from './texts.ts'

/** Deletes a config after confirmation and offers an undo. Returns true if it was deleted. */
export async function confirmAndDeleteConfig(configId: ConfigIdParams): Promise<boolean> {
  const texts = configsTexts()
  const name = configId.dataId
  const isConfirmed = await confirmDialog({
    title: texts.removeTitle(name),
    text: texts.removeText(await countClients(configId)),
    confirmText: texts.remove,
  })
  if (!isConfirmed) return false
  let before: ConfigResponse | undefined
  const removing = apiGet<ConfigResponse>(CONFIG_API, { ...configId }).then((config) => {
    before = config
    return sendConfigDelete(configId)
  })
  if (!(await toastOnError(removing))) return false
  toast(texts.removed(name), () => void restore(configId, before))
  return true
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
  before: ConfigResponse | undefined,
): Promise<void> {
  if (before === undefined) return
  const texts = configsTexts()
  if (await toastOnError(revertConfig(configId, before, '', texts.undone))) {
    toast(texts.restored(configId.dataId))
  }
}
