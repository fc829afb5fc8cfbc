import { md5 } from '../../kernel/hash.ts'
import { detailsOf } from './details.ts'
import type { Config } from './state.ts'

/**
 * Returns a digest of everything that a publication or a deletion can overwrite: the formal
 * release's content, format and data key, and the config's details. Returns '' if the config does
 * not exist.
 *
 * A write that names the revision which its author has seen overwrites nothing else. Nacos' MD5
 * cannot ensure that, because it covers only the content. Nor can a version number, because an edit
 * of details creates no version.
 */
export function revisionOf(config: Config | undefined): string {
  if (config === undefined) return ''
  const { formal } = config
  return md5(
    JSON.stringify([formal?.md5, formal?.type, formal?.encryptedDataKey, detailsOf(config)]),
  )
}
