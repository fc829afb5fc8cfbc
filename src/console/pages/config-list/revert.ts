import type { ConfigResponse } from '../../../api/configs.ts'
import { apiGet, ApiRequestError } from '../../api/client.ts'
import { CONFIG_API, postConfig, sendConfigDelete, type ConfigIdParams } from './publish.ts'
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
): Promise<void> {
  const current = await apiGet<ConfigResponse>(CONFIG_API, { ...configId })
  if ((current.published?.md5 ?? '') !== md5)
    throw new ApiRequestError(409, configsTexts().changedSince)
  if (published === null) return sendConfigDelete(configId)
  const { content, type, encryptedDataKey } = published
  const old = { content, type, encryptedDataKey, about: about ?? undefined }
  return postConfig(configId, { ...old, message, expectedMd5: md5 })
}
