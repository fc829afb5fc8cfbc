import type { ReleaseChannel, Release } from '../../config/state.ts'
import { jsonString } from '../json.ts'
import type { ListenedConfig } from '../config-listeners.ts'
import { declaresTagAsBoolean } from '../user-agent.ts'
import { GRPC_SUCCESS_START, grpcFailure, grpcSuccess, requiredFieldsOf } from './response.ts'

/** Nacos' code for a missing config. It makes the Java client delete its local snapshot. */
const NOT_FOUND = 300

export const CONFIG_MISSING: string = grpcFailure(
  NOT_FOUND,
  'config data not exist',
  requiredFieldsOf('ConfigQueryResponse'),
)

/**
 * Encodes the start of a config query response, which is the same for all clients that get the
 * release. `configQueryEnd` completes it.
 */
export function configQueryStart(release: Release, content: string): string {
  return (
    `${GRPC_SUCCESS_START},"content":${jsonString(content)},` +
    `"encryptedDataKey":${jsonString(release.encryptedDataKey)},` +
    `"contentType":${jsonString(release.type)},"md5":"${release.md5}",` +
    `"lastModified":${Math.trunc(release.at)}`
  )
}

/**
 * Encodes the end of a config query response, which tells the client which release it has got. The
 * field `tag` is left out for clients that would drop the whole response because of it.
 */
export function configQueryEnd(channel: ReleaseChannel, clientVersion: string): string {
  const hasTag = channel.kind === 'tag' && !declaresTagAsBoolean(clientVersion)
  const tag = hasTag ? `,"tag":${jsonString(channel.tag)}` : ''
  return `,"beta":${channel.kind === 'beta'}${tag}}`
}

/**
 * Encodes a batch listen response. Names are echoed verbatim, because Java and Go look up their
 * listeners by them.
 */
export function changedConfigsResponse(changed: readonly ListenedConfig[]): string {
  return grpcSuccess(
    `,"changedConfigs":[${changed.map((config) => `{${nameFields(config)}}`).join(',')}]`,
  )
}

/**
 * Encodes the push that notifies a client of a config change. The client then fetches the content.
 */
export function configChangePush(id: string, listened: ListenedConfig): string {
  return `{"headers":{},"requestId":"${id}",${nameFields(listened)},"module":"config"}`
}

function nameFields({ ref, tenant }: ListenedConfig): string {
  return `"dataId":"${ref.dataId}","group":"${ref.group}","tenant":${jsonString(tenant)}`
}
