import { setTimeout as sleep } from 'node:timers/promises'
import { asString } from '../../kernel/json.ts'
import { CairnError, errorMessage } from '../../kernel/errors.ts'
import { md5 } from '../../kernel/hash.ts'
import type { RemoteConfigName } from './nacos-forms.ts'
import type { RawConfig } from './nacos-responses.ts'

/**
 * Maximum number of attempts to read a config's ciphertext over gRPC. Nacos serves these reads from
 * a cache that briefly lags its database.
 */
const CACHE_ATTEMPTS = 4
const CACHE_RETRY_MS = 250

/**
 * Reads a config's stored content over gRPC, the only Nacos API that returns an encrypted config as
 * ciphertext in every version.
 */
export type QueryContent = (name: RemoteConfigName) => Promise<string | undefined>

/** Returns whether the encryption plugin of Nacos handles configs with this data id. */
export function isCipherId(dataId: string): boolean {
  return dataId.startsWith('cipher-')
}

/**
 * Returns the details of a config with its content as the server stores it. The HTTP API of Nacos
 * decrypts a `cipher-` config, but leaves the `md5` and `encryptedDataKey` of the ciphertext in the
 * response. Rejects if the ciphertext cannot be read, so the plain text is never copied.
 */
export async function withStoredContent(
  name: RemoteConfigName,
  details: RawConfig,
  query: QueryContent | undefined,
): Promise<RawConfig> {
  const isStored = (content: string): boolean => md5(content) === details.md5
  if (!isCipherId(name.dataId) || isStored(asString(details.content))) return details
  if (query === undefined)
    throw new CairnError('conflict', 'Nacos returned plain text instead of the encrypted config')
  for (let attempt = 1; attempt <= CACHE_ATTEMPTS; attempt++) {
    if (attempt > 1) await sleep(CACHE_RETRY_MS)
    const content = await query(name).catch(explainQueryFailure)
    if (content !== undefined && isStored(content)) return { ...details, content }
  }
  throw new CairnError(
    'conflict',
    'the config is encrypted, and Nacos returns a version other than the published one: ' +
      'stop its beta release if it has one, and try again',
  )
}

/**
 * Throws an error explaining that an encrypted config could not be read over gRPC. The error code
 * is `internal` so that the import continues with the other configs over HTTP. The code
 * `unavailable` would abort it.
 */
function explainQueryFailure(error: unknown): never {
  const message =
    `cannot read the encrypted config's ciphertext over gRPC: ${errorMessage(error)} ` +
    '(this host needs access to the gRPC port of Nacos, the HTTP port plus 1000)'
  throw new CairnError('internal', message, { cause: error })
}

/**
 * Wraps `query` so that, after one timeout or connection failure, all later calls fail immediately.
 * An unreachable gRPC port then costs one timeout instead of one per config.
 */
export function failFast(query: QueryContent): QueryContent {
  let failure: CairnError | undefined
  return async (name) => {
    if (failure !== undefined) throw failure
    try {
      return await query(name)
    } catch (error) {
      if (error instanceof CairnError && ['unavailable', 'timeout'].includes(error.code)) {
        failure = error
      }
      throw error
    }
  }
}
