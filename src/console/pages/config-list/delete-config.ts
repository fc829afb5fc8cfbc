import type { GuardJson } from '../../../api/risks.ts'
import type { ConfigResponse, ConfigRow } from '../../../api/configs.ts'
import { callRoute } from '../../api/client.ts'
import { toastOnError, userErrorMessage } from '../../components/error-toast.ts'
import { confirmPreview } from '../../components/guard.ts'
import { toast, toastFailure } from '../../foundation/toast.tsx'
import { grayReleasesOf, stopGrayReleases, type SavedGrayRelease } from './gray-releases.ts'
import {
  changedSinceError,
  configLabel,
  fetchConfig,
  sendConfigDelete,
  type ConfigIdParams,
} from './publish.ts'
import { restartGrayReleases, revertConfig } from './revert.ts'
import { stopThenDelete, type DeletionOutcome } from './stop-then-delete.ts'
import { configsTexts } from './texts.ts'

/**
 * What the user saw of a config when choosing to delete it. The revision omits gray releases. One
 * that starts or is replaced later has a higher version number than any that the user saw.
 */
type SeenConfig = Pick<ConfigRow, 'revision' | 'newestGray'>

/**
 * Deletes a config with its gray releases, and returns what an undo needs. Throws if the config has
 * changed since the user saw it, so that nobody deletes a colleague's change unawares.
 */
export async function deleteConfig(
  configId: ConfigIdParams,
  { revision, newestGray = -1 }: SeenConfig,
): Promise<DeletionOutcome<SavedGrayRelease> & { readonly before: ConfigResponse }> {
  const before = await fetchConfig(configId)
  // A config that somebody else has deleted needs no second deletion.
  if (before.about === null) return { before, stopped: [] }
  const releases = grayReleasesOf(before)
  const hasUnseenGray = releases.some(({ number }) => (number ?? 0) > newestGray)
  if (before.revision !== revision || hasUnseenGray) throw changedSinceError()
  const outcome = await stopThenDelete(
    releases,
    (release) => stopGrayReleases(configId, [release]),
    async () => {
      if (before.published !== null) await sendConfigDelete(configId, revision)
    },
  )
  return { ...outcome, before }
}

/** Deletes a config after confirmation, and offers an undo. Returns true if it was deleted. */
export async function confirmAndDeleteConfig(
  configId: ConfigIdParams,
  seen: SeenConfig,
): Promise<boolean> {
  const texts = configsTexts()
  const name = configLabel(configId.groupName, configId.dataId)
  const confirmation = confirmPreview(
    () => previewDeletion(configId),
    (preview) => {
      const impact = texts.removeText(preview?.clients)
      const text = seen.newestGray === undefined ? impact : `${impact} ${texts.stopsGray}`
      return { title: texts.removeTitle(name), text, confirmText: texts.remove }
    },
  )
  if (!(await toastOnError(confirmation))) return false
  const remove = async (): Promise<boolean> => {
    const { before, stopped, failure } = await deleteConfig(configId, seen)
    if (failure === undefined) {
      toast(texts.removed(name), () => void toastOnError(restore(configId, before, stopped)))
      return true
    }
    const undo = (): void => void toastOnError(restartGrayReleases(configId, before, stopped))
    toastFailure(texts.failedAfterStop(stopped.length, userErrorMessage(failure.error)), undo)
    return false
  }
  const removal = remove()
  return (await toastOnError(removal)) && removal
}

interface DeletionPreview extends GuardJson {
  /** The config's clients on all members. Undefined if their list is both empty and incomplete. */
  readonly clients: number | undefined
}

async function previewDeletion(configId: ConfigIdParams): Promise<DeletionPreview> {
  const { clients, isWhole } = await callRoute('GET /config/clients', { ...configId })
  return { clients: clients.length > 0 || isWhole ? clients.length : undefined }
}

async function restore(
  configId: ConfigIdParams,
  before: ConfigResponse,
  stopped: readonly SavedGrayRelease[],
): Promise<void> {
  const texts = configsTexts()
  if (before.published !== null) await revertConfig(configId, before, undefined, texts.undone)
  await restartGrayReleases(configId, before, stopped)
  toast(texts.restored(configLabel(configId.groupName, configId.dataId)))
}
