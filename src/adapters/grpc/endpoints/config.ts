import { configPath } from '../../../core/config/keys.ts'
import type { ConfigRef, ConfigReader } from '../../../core/config/state.ts'
import { grpcFailure, grpcSuccess } from '../../../core/nacos/grpc/response.ts'
import {
  changedConfigsResponse,
  configChangePush,
  CONFIG_MISSING,
  configQueryEnd,
  configQueryStart,
} from '../../../core/nacos/grpc/encode-config.ts'
import {
  parseGrpcConfigRef,
  parseListen,
  parsePublish,
  parseReader,
  parseTag,
} from '../../../core/nacos/grpc/parse-config.ts'
import type { ListenedConfig } from '../../../core/nacos/config-listeners.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { ListenConfigs, ReadConfig, WriteConfig } from '../../../engine/auth/actions.ts'
import type { PushCallback } from '../../../engine/push-delivery.ts'
import { encloseBody, SharedBodies } from '../../responses/shared-body.ts'
import type { GrpcConnection } from '../connection.ts'
import { grpcEndpoint, formatResult, type AnyGrpcEndpoint, type GrpcRequest } from '../endpoint.ts'
import type { GrpcDeps } from '../dependencies.ts'
import { encodeGrpcFrame } from '../frame.ts'
import { nextPushId } from '../push.ts'

interface HasConfig {
  readonly config: ConfigRef
}

const reads = ({ config }: HasConfig): ReadConfig => ({ action: 'read_config', config })
const writes = ({ config }: HasConfig): WriteConfig => ({ action: 'write_config', config })

const STALE = grpcFailure(500, 'Cas publish fail, server md5 may have changed.')

export function grpcConfigEndpoints(deps: GrpcDeps): readonly AnyGrpcEndpoint[] {
  return [query(deps), publish(deps), remove(deps), listen(deps)]
}

/**
 * Extracts the client attributes, such as IP address and tag, that decide whether the client gets
 * the formal, beta or a tagged release of a config. A header overrides the connection's label.
 */
function readerOf(request: GrpcRequest): ConfigReader {
  const { body, headers, address, socketAddress = address, connectionTag } = request
  const reader = parseReader(body, address, headers.get('vipserver-tag') || connectionTag)
  return socketAddress === address ? reader : { ...reader, socketAddress }
}

function watchNameOf(config: ConfigRef): string {
  return `config ${configPath(config)}`
}

function query({ configs, watches }: GrpcDeps): AnyGrpcEndpoint {
  const bodies = new SharedBodies()
  return grpcEndpoint({
    type: 'ConfigQueryRequest',
    response: 'ConfigQueryResponse',
    parse: (request) => ({ config: parseGrpcConfigRef(request.body), reader: readerOf(request) }),
    access: reads,
    handle: ({ config, reader }, grant, connection) =>
      formatResult(configs.read(grant, reader), (result) => {
        const listener = connection.getWatch(watchNameOf(config))
        watches.recordFetch(listener, reader, result?.release.md5 ?? '')
        if (result === undefined) return CONFIG_MISSING
        const { release, channel, content } = result
        const start = bodies.get(release, () => configQueryStart(release, content))
        return encloseBody('', start, configQueryEnd(channel, connection.clientInfo.agent))
      }),
  })
}

function publish({ configs }: GrpcDeps): AnyGrpcEndpoint {
  return grpcEndpoint({
    type: 'ConfigPublishRequest',
    response: 'ConfigPublishResponse',
    parse: ({ body }) => parsePublish(body),
    access: writes,
    handle: ({ publication, author }, grant) =>
      formatResult(configs.publish(grant, publication, author), (outcome) => {
        return outcome === 'stale' ? STALE : grpcSuccess()
      }),
  })
}

/**
 * Returns the endpoint that deletes a config, or its tagged release if the request names a tag. The
 * request also succeeds if there is nothing to delete.
 */
function remove({ configs }: GrpcDeps): AnyGrpcEndpoint {
  return grpcEndpoint({
    type: 'ConfigRemoveRequest',
    response: 'ConfigRemoveResponse',
    parse: ({ body }) => ({
      config: parseGrpcConfigRef(body),
      channel: parseTag(body),
    }),
    access: writes,
    handle: ({ channel }, grant) => {
      return formatResult(configs.remove(grant, channel, ''), () => grpcSuccess())
    },
  })
}

/**
 * Returns the endpoint with which a client starts or stops listening for changes to a batch of
 * configs.
 */
function listen(deps: GrpcDeps): AnyGrpcEndpoint {
  return grpcEndpoint({
    type: 'ConfigBatchListenRequest',
    response: 'ConfigChangeBatchListenResponse',
    parse: (request) => ({ ...parseListen(request.body), reader: readerOf(request) }),
    access: ({ watched }) => ({
      action: 'listen_configs',
      configs: watched.map(({ ref }) => ref),
    }),
    handle({ watched, reader, isWatch }, grant, connection) {
      for (const listened of watched) {
        const watch = isWatch
          ? watchConfig(deps, connection, { grant, reader, listened })
          : undefined
        connection.setWatch(watchNameOf(listened.ref), watch)
      }
      if (isWatch) connection.retainGrant(grant)
      return changedConfigsResponse(isWatch ? deps.watches.changed(grant, { reader, watched }) : [])
    },
  })
}

interface WatchParams {
  readonly grant: Grant<ListenConfigs>
  readonly reader: ConfigReader
  readonly listened: ListenedConfig
}

function watchConfig(
  { watches, clock }: GrpcDeps,
  connection: GrpcConnection,
  { grant, reader, listened }: WatchParams,
): Disposable {
  const notify = (end: PushCallback): void => {
    const id = nextPushId()
    const frame = encodeGrpcFrame('ConfigChangeNotifyRequest', configChangePush(id, listened))
    connection.push({ id, frame }, clock.now(), end)
  }
  const previous = connection.getWatch(watchNameOf(listened.ref))
  return watches.watch(grant, reader, listened, notify, previous)
}
