import type { ConfigResponse } from '../../../api/configs.ts'
import { apiSend } from '../../api/client.ts'

/** Identifies a config, in the form of request parameters. */
export interface ConfigIdParams {
  readonly namespaceId: string
  readonly groupName: string
  readonly dataId: string
}

/** The API path for reading one config. */
export const CONFIG_API = 'cairn/v1/config'
const PUBLISH_API = 'nacos/v3/admin/cs/config'
const BETA_API = 'nacos/v3/admin/cs/config/beta'

export interface ConfigPublishForm {
  readonly content: string
  readonly type: string
  readonly encryptedDataKey: string
  /** The config's existing metadata, sent again so that it is preserved. */
  readonly about: NonNullable<ConfigResponse['about']> | undefined
  /** The change message shown in the history. */
  readonly message: string
  /** The MD5 that the config must still have (compare-and-set), or '' if it must not exist. */
  readonly expectedMd5: string
  /** The client addresses of a beta release. */
  readonly addresses?: readonly string[]
}

/** Publishes a config. Rejects if another user has published in the meantime. */
export async function postConfig(
  configId: ConfigIdParams,
  input: ConfigPublishForm,
): Promise<void> {
  const { content, type, encryptedDataKey, about, message, expectedMd5, addresses } = input
  const params = {
    ...configId,
    content,
    type,
    encryptedDataKey,
    changeMessage: message,
    desc: about?.description,
    use: about?.use,
    effect: about?.effect,
    schema: about?.schema,
    appName: about?.app,
    configTags: about?.labels.join(','),
  }
  await apiSend('POST', PUBLISH_API, params, {
    ...(expectedMd5 === '' ? { 'if-none-match': '*' } : { casmd5: expectedMd5 }),
    ...(addresses === undefined ? {} : { betaips: addresses.join(',') }),
  })
}

export async function sendConfigDelete(configId: ConfigIdParams): Promise<void> {
  await apiSend('DELETE', PUBLISH_API, { ...configId })
}

export async function endBetaRelease(configId: ConfigIdParams): Promise<void> {
  await apiSend('DELETE', BETA_API, { ...configId })
}
