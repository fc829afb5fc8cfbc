import type { ConfigResponse } from '../../../api/configs.ts'
import { callRoute, ApiRequestError } from '../../api/client.ts'
import { configsTexts } from './texts.ts'

/** Identifies a config, in the form of request parameters. */
export interface ConfigIdParams {
  readonly namespaceId: string
  readonly groupName: string
  readonly dataId: string
}

/** Nacos' result code for a resource conflict. */
const CONFLICT = 20005

/** The clients of a gray release: those at some addresses (beta), or those with a tag. */
export type GrayTarget =
  | { readonly addresses: readonly string[]; readonly tag?: undefined }
  | { readonly addresses?: undefined; readonly tag: string }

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
  /** The clients of a gray release. Absent for the formal release. */
  readonly target?: GrayTarget
}

export function fetchConfig(configId: ConfigIdParams): Promise<ConfigResponse> {
  return callRoute('GET /config', { ...configId })
}

/** Publishes a config. Rejects with 409 if another user has published in the meantime. */
export async function postConfig(
  configId: ConfigIdParams,
  input: ConfigPublishForm,
): Promise<void> {
  const { content, type, encryptedDataKey, about, message, expectedMd5, target } = input
  const { addresses, tag } = target ?? {}
  const params = {
    ...configId,
    tag,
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
  const headers = {
    ...(expectedMd5 === '' ? { 'if-none-match': '*' } : { casmd5: expectedMd5 }),
    ...(addresses === undefined ? {} : { betaips: addresses.join(',') }),
  }
  await callRoute('POST /nacos/v3/admin/cs/config', params, { headers }).catch((error: unknown) => {
    // Nacos reports a failed compare-and-set with status 500.
    const isStale =
      error instanceof ApiRequestError && error.status === 500 && error.nacosCode === CONFLICT
    throw isStale ? new ApiRequestError(409, configsTexts().changedSince) : error
  })
}

export async function sendConfigDelete(configId: ConfigIdParams): Promise<void> {
  await callRoute('DELETE /nacos/v3/admin/cs/config', { ...configId })
}

export async function sendGrayStop(configId: ConfigIdParams, { tag }: GrayTarget): Promise<void> {
  await callRoute(
    tag === undefined
      ? 'DELETE /nacos/v3/admin/cs/config/beta'
      : 'DELETE /nacos/v3/admin/cs/config',
    { ...configId, tag },
  )
}
