import type { ReleaseChannel } from '../../../core/config/state.ts'
import { optionalParam, type RequestParams } from '../../../core/nacos/params.ts'
import { parseConfigRef } from '../../../core/nacos/parse-config.ts'
import type { ConfigStore, ServedConfig as Found } from '../../../engine/config/store.ts'
import type { HttpDeps } from '../dependencies.ts'
import { endpoint, mapMaybePromise, type AnyEndpoint } from '../endpoint.ts'
import type { HttpReply } from '../messages/send.ts'
import { readsConfig } from '../auth-actions.ts'
import type { ConfigApiVersion } from './api-version.ts'

type ToReply = (served: Found | undefined) => HttpReply

/** Returns the endpoint that reads the config release that applies to the requesting client. */
export function readConfigEndpoint(
  { configs, watches }: Pick<HttpDeps, 'configs' | 'watches'>,
  path: `/${string}`,
  { dialect }: ConfigApiVersion,
  toReply: ToReply,
): AnyEndpoint {
  return endpoint({
    route: `GET ${path}`,
    parse(request) {
      const tagParam = optionalParam(request.params, 'tag')
      const tag = tagParam || request.header('vipserver-tag')
      const { address, agent: program } = request
      const reader = { address, tag, isTagRequired: tagParam !== '', program }
      return { config: parseConfigRef(request.params, dialect), reader }
    },
    access: readsConfig,
    handle: ({ config, reader }, grant) =>
      mapMaybePromise(configs.read(grant, reader), (served) => {
        if (served !== undefined) watches.recordHttpFetch(reader, config)
        return toReply(served)
      }),
  })
}

/**
 * Returns an endpoint that reads a config's formal, beta or tagged release. `channelOf` chooses
 * among them from the request parameters. The caller's address and tag do not affect the choice.
 */
export function readReleaseEndpoint(
  configs: ConfigStore,
  path: `/${string}`,
  { dialect }: ConfigApiVersion,
  channelOf: (params: RequestParams) => ReleaseChannel,
  toReply: ToReply,
): AnyEndpoint {
  return endpoint({
    route: `GET ${path}`,
    parse: ({ params }) => ({
      config: parseConfigRef(params, dialect),
      channel: channelOf(params),
    }),
    access: readsConfig,
    handle: ({ channel }, grant) => mapMaybePromise(configs.readChannel(grant, channel), toReply),
  })
}

type Headers = Readonly<Record<string, string>>

/** The headers of releases that clients have read. A release belongs to exactly one channel. */
const HEADERS = new WeakMap<Found['release'], Headers>()

/** Returns the response headers that describe a config's content in v1 and v2. */
export function contentHeaders(served: Found): Headers {
  return HEADERS.getOrInsertComputed(served.release, () => formatHeaders(served))
}

function formatHeaders({ channel, release }: Found): Headers {
  return {
    'cache-control': 'no-cache,no-store',
    'config-type': release.type,
    'content-md5': release.md5,
    'last-modified': new Date(release.at).toUTCString(),
    'encrypted-data-key': release.encryptedDataKey,
    ...channelHeaders(channel),
  }
}

/**
 * Returns the headers that identify a tag or beta release. Nacos 1.x and 2.x use different names
 * for the tag header.
 */
function channelHeaders(channel: ReleaseChannel): Readonly<Record<string, string>> {
  if (channel.kind === 'tag') return { tag: channel.tag, 'vipserver-tag': channel.tag }
  return channel.kind === 'beta' ? { isbeta: 'true' } : {}
}
