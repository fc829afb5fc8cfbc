import type { ConfigAbout, ConfigResponse } from '../../../api/configs.ts'
import { callRoute, isStaleWrite, ApiRequestError } from '../../api/client.ts'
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
  /** True if the user has agreed that plain text replaces encrypted content. */
  readonly allowsPlainText?: boolean
  /** All details that the config is to have. */
  readonly about: ConfigAbout | undefined
  /** The change message shown in the history. */
  readonly message: string
  readonly expected: Expectation
  /**
   * The MD5 that the release must still have, or '' if it must not exist. A cluster member of an
   * earlier release ignores `expected`, and checks only this.
   */
  readonly expectedMd5: string
  /** The clients of a gray release. Absent for the formal release. */
  readonly target?: GrayTarget
}

/** What the user has seen of a config. The server refuses a write if that is no longer true. */
export interface Expectation {
  /** Covers the content, the format and the details. */
  readonly revision?: string | undefined
  /** The version number of the gray release that the write replaces, or null for none. */
  readonly number?: number | null
}

/** Returns a config's data ID, with its group unless that is the default one. */
export function configLabel(group: string, name: string): string {
  return group === 'DEFAULT_GROUP' ? name : `${group}/${name}`
}

export function fetchConfig(configId: ConfigIdParams): Promise<ConfigResponse> {
  return callRoute('GET /config', { ...configId })
}

/** Returns the error for a write that was refused because somebody else has changed the config. */
export function changedSinceError(): ApiRequestError {
  return new ApiRequestError(409, configsTexts().changedSince, { reason: 'stale_write' })
}

function rewordStaleWrite(error: unknown): never {
  // Nacos reports a failed compare-and-set with status 500.
  const isStaleMd5 =
    error instanceof ApiRequestError && error.status === 500 && error.nacosCode === CONFLICT
  throw isStaleMd5 || isStaleWrite(error) ? changedSinceError() : error
}

/**
 * Publishes a config. The details of a gray release apply when it is promoted. Rejects with a stale
 * write if another user has changed the config in the meantime.
 */
export async function postConfig(
  configId: ConfigIdParams,
  input: ConfigPublishForm,
): Promise<void> {
  const { content, type, encryptedDataKey, about, message, expected, expectedMd5, target } = input
  const { addresses, tag } = target ?? {}
  const params = {
    ...configId,
    tag,
    content,
    type,
    encryptedDataKey,
    force: input.allowsPlainText || undefined,
    changeMessage: message,
    desc: about?.description,
    use: about?.use,
    effect: about?.effect,
    schema: about?.schema,
    appName: about?.app,
    configTags: about?.labels.join(','),
    promoteDetails: target && about && true,
    expected: JSON.stringify(expected),
  }
  const headers = {
    ...(expectedMd5 === '' ? { 'if-none-match': '*' } : { casmd5: expectedMd5 }),
    ...(addresses === undefined ? {} : { betaips: addresses.join(',') }),
  }
  await callRoute('POST /nacos/v3/admin/cs/config', params, { headers }).catch(rewordStaleWrite)
}

/** Deletes a config's formal release, unless the config no longer has this revision. */
export async function sendConfigDelete(configId: ConfigIdParams, revision: string): Promise<void> {
  const params = { ...configId, expected: JSON.stringify({ revision }) }
  await callRoute('DELETE /nacos/v3/admin/cs/config', params).catch(rewordStaleWrite)
}

export async function sendGrayStop(
  configId: ConfigIdParams,
  { tag }: GrayTarget,
  expected: Expectation,
): Promise<void> {
  await callRoute(
    tag === undefined
      ? 'DELETE /nacos/v3/admin/cs/config/beta'
      : 'DELETE /nacos/v3/admin/cs/config',
    { ...configId, tag, expected: JSON.stringify(expected) },
  ).catch(rewordStaleWrite)
}
