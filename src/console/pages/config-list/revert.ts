import type { ConfigResponse } from '../../../api/configs.ts'
import { ApiRequestError } from '../../api/client.ts'
import type { SavedGrayRelease } from './gray-releases.ts'
import { fetchConfig, postConfig, sendConfigDelete, type ConfigIdParams } from './publish.ts'
import { configsTexts } from './texts.ts'

/**
 * Undoes a change to a config. The second argument is the config before the change: its content is
 * published again, or the config is deleted if it did not exist. `md5` is the content's MD5 after
 * the change, or '' after a deletion. Throws if the current MD5 differs from it.
 */
export async function revertConfig(
  configId: ConfigIdParams,
  { published, about }: ConfigResponse,
  md5: string,
  message: string,
  hasChangedAttributes: boolean = false,
): Promise<void> {
  const current = await fetchConfig(configId)
  if ((current.published?.md5 ?? '') !== md5)
    throw new ApiRequestError(409, configsTexts().changedSince)
  if (published === null) return sendConfigDelete(configId)
  const { content, type, encryptedDataKey } = published
  const attributes = hasChangedAttributes ? about : (current.about ?? about)
  const old = { content, type, encryptedDataKey, about: attributes ?? undefined }
  return postConfig(configId, { ...old, message, expectedMd5: md5 })
}

/** Starts stopped gray releases again. Throws if another release has taken the place of one. */
export async function restartGrayReleases(
  configId: ConfigIdParams,
  { about }: ConfigResponse,
  stopped: readonly SavedGrayRelease[],
): Promise<void> {
  for (const release of stopped) {
    await postConfig(configId, { ...release, about: about ?? undefined, expectedMd5: '' })
  }
}
