import type { Config, ConfigRef } from '../../core/config/state.ts'
import type { BridgeName } from '../../core/registry/ids.ts'
import { CairnError } from '../../kernel/errors.ts'

/**
 * Identifies the configs that are mirrored from a remote registry and may be changed only in that
 * registry.
 */
export interface ConfigSources {
  /**
   * Returns the URL of the registry that a config is mirrored from, or undefined if it is no longer
   * mirrored and may be edited locally.
   */
  mirrorSourceOf(bridge: BridgeName, config: ConfigRef): string | undefined
}

/**
 * Protects a config that is mirrored from a remote registry against local writes. Returns false
 * (proceed) if the config is not mirrored or the writer is its own `bridge`. Returns true (skip the
 * write) if the content already has this `md5`, since applications republish the same content at
 * each start. Otherwise throws `conflict`.
 */
export function checkMirroredWrite(
  existing: Config | undefined,
  sources: ConfigSources,
  bridge: BridgeName | undefined,
  md5?: string,
): boolean {
  const from = existing?.copiedFrom
  if (existing === undefined || from === undefined || from === bridge) return false
  const url = sources.mirrorSourceOf(from, existing.ref)
  if (url === undefined) return false
  if (md5 !== undefined && existing.formal?.md5 === md5) return true
  const problem = `${existing.ref.dataId} is mirrored from a remote registry by bridge.${from}`
  const message = `${problem}: change it at ${url}`
  throw new CairnError('conflict', message, { reason: 'mirrored', values: [url] })
}
