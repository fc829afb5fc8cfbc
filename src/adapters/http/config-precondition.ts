import { revisionOf } from '../../core/config/revision.ts'
import { releaseOf, type ReleaseChannel } from '../../core/config/state.ts'
import { optionalParam, type RequestParams } from '../../core/nacos/params.ts'
import type { ConfigCheck } from '../../engine/config/store.ts'
import { parsePrecondition } from './precondition.ts'

/**
 * Parses the parameter `expected` of a write to one release of a config. It can name the config's
 * `revision`, and the version `number` of that release, which is null if it must not exist.
 * Returns undefined without the parameter, so that ordinary writes compute no revision.
 */
export function parseConfigPrecondition(
  params: RequestParams,
  channel: ReleaseChannel,
): ConfigCheck | undefined {
  if (optionalParam(params, 'expected') === '') return undefined
  const check = parsePrecondition(params)
  return (config) =>
    check({ revision: revisionOf(config), number: releaseOf(config, channel)?.number || null })
}
