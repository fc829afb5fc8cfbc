import { grpcFailure, grpcSuccess } from '../../../core/nacos/grpc/response.ts'
import {
  fuzzyChangePush,
  CONFIG_FUZZY,
  FUZZY_NAMES_MAX,
  NAMING_FUZZY,
  parseFuzzy,
  fuzzySyncPush,
  type FuzzyRequest,
  type FuzzyProtocol,
} from '../../../core/nacos/grpc/fuzzy.ts'
import { parseTenant } from '../../../core/nacos/parse-config.ts'
import type { NamespaceId } from '../../../core/registry/ids.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { ReadConfigs, ReadServices } from '../../../engine/auth/actions.ts'
import type {
  FuzzyWatch,
  FuzzyWatchUpdate,
  FuzzyWatches,
} from '../../../engine/push/fuzzy-watches.ts'
import type { GrpcConnection } from '../connection.ts'
import { formatResult, grpcEndpoint, type AnyGrpcEndpoint } from '../endpoint.ts'
import type { GrpcDeps } from '../dependencies.ts'
import { encodeGrpcFrame } from '../frame.ts'
import { nextPushId, type Push } from '../push.ts'

/** As in Nacos, the watch runs despite this response, which clients pass to the application. */
const TRUNCATED = grpcFailure(50_311, `the pattern matches more than ${FUZZY_NAMES_MAX} names`)

/**
 * Returns the fuzzy watch endpoints, which let clients watch service or config names by pattern.
 */
export function fuzzyEndpoints(deps: GrpcDeps): readonly AnyGrpcEndpoint[] {
  return [
    fuzzyWatch(deps, NAMING_FUZZY, deps.serviceNames, (namespace) => {
      return { action: 'list', namespace, group: undefined }
    }),
    fuzzyWatch(deps, CONFIG_FUZZY, deps.configNames, (namespace) => {
      return { action: 'list_configs', namespace }
    }),
  ]
}

/**
 * Builds an endpoint that watches service or config names by pattern. If a connection sends the
 * same pattern again, the new watch replaces the old one.
 */
function fuzzyWatch<W extends ReadServices | ReadConfigs>(
  { clock }: GrpcDeps,
  variant: FuzzyProtocol,
  names: FuzzyWatches<W>,
  access: (namespace: NamespaceId) => W,
): AnyGrpcEndpoint {
  const begin = (grant: Grant<W>, request: FuzzyRequest, connection: GrpcConnection): FuzzyWatch =>
    names.watch(grant, {
      ...request,
      push: (changes, end) => {
        connection.push(pushOf(variant, request.pattern.text, changes), clock.now(), end)
      },
    })
  return grpcEndpoint({
    type: `${variant.kind}FuzzyWatchRequest`,
    response: `${variant.kind}FuzzyWatchResponse`,
    parse: ({ body }) => parseFuzzy(body),
    access: ({ pattern }) => access(parseTenant(pattern.namespace)),
    handle(request, grant, connection) {
      const watch = request.isWatch ? begin(grant, request, connection) : undefined
      connection.setWatch(`${variant.kind} ${request.pattern.text}`, watch)
      if (request.isWatch) connection.retainGrant(grant)
      return formatResult(watch?.isTruncated ?? false, (isTruncated) =>
        isTruncated ? TRUNCATED : grpcSuccess(),
      )
    },
  })
}

function pushOf(
  variant: FuzzyProtocol,
  pattern: string,
  { changes, isFirst }: FuzzyWatchUpdate,
): Push {
  const id = nextPushId()
  const [[key, exists] = ['', false]] = changes
  if (changes.size === 1 && !isFirst) {
    const body = fuzzyChangePush(variant, id, key, exists)
    return { id, frame: encodeGrpcFrame(`${variant.kind}FuzzyWatchChangeNotifyRequest`, body) }
  }
  const body = fuzzySyncPush(variant, id, pattern, { changes, isFirst, isLast: changes.size === 0 })
  return { id, frame: encodeGrpcFrame(`${variant.kind}FuzzyWatchSyncRequest`, body) }
}
