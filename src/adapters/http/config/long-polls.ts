/**
 * The config long poll of Nacos 1.x. A client sends the MD5 of each config that it holds. If one is
 * outdated, the response names it at once. Otherwise the request waits in `ConfigListeners` until
 * `notifyChange` or the timeout ends it. The client fetches the contents separately.
 */
import { SEEN_MD5_HEADER } from '../../../core/config/state.ts'
import { truncateClientText } from '../../../core/nacos/body.ts'
import {
  encodeChangedConfigs,
  parseListenedConfigs,
  type ListenedConfig,
} from '../../../core/nacos/config-listeners.ts'
import { optionalParam, parseFlag } from '../../../core/nacos/params.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { ListenConfigs } from '../../../engine/auth/actions.ts'
import type { ConfigWatchList, ConfigListeners } from '../../../engine/config/listeners.ts'
import { parseCompactDuration } from '../../../kernel/duration.ts'
import { millis, type Millis } from '../../../kernel/brand.ts'
import { endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { ApiRequest } from '../messages/request.ts'
import type { HttpDeps } from '../dependencies.ts'
import { rawJsonReply, type HttpReply } from '../messages/send.ts'

/**
 * Safety margin by which the server responds to a long poll before the client's timeout expires.
 */
const TIMEOUT_MARGIN_MS = 500
/** Maximum delay before responding to a denied long poll. */
const DENIAL_DELAY_MAX_MS = 10_000
const HOLD_MIN_MS = 10_000
/**
 * Maximum duration of a long poll. A client with a longer timeout gets its response earlier, which
 * is harmless.
 */
const HOLD_MAX_MS = 600_000

/** A parsed long poll. Its request stays open until a config changes or the poll times out. */
interface LongPollRequest extends ConfigWatchList<ListenedConfig> {
  /**
   * How long to keep the request open while waiting for a config change. Undefined if the client
   * does not long-poll; such a client gets the result immediately, in response headers.
   */
  readonly holdMs: Millis | undefined
  readonly request: ApiRequest
}

/**
 * Returns the long-poll endpoint, which reports the configs that have changed or waits until one
 * does.
 */
export function longPollEndpoint(
  { watches, limits, access }: HttpDeps,
  path: `/${string}`,
): AnyEndpoint {
  return endpoint({
    route: `POST ${path}`,
    bytesMax: limits.bodyBytesMax,
    admit: (bytes) => watches.checkListSize(bytes),
    parse: parseLongPoll,
    access: ({ watched }) => ({
      action: 'listen_configs',
      configs: watched.map(({ ref }) => ref),
    }),
    // Java 1.x clients retry immediately after a denial, so delay the response.
    async delayDenial({ holdMs = 0, request }, error) {
      if (holdMs === 0) return false
      return new Promise((resolve) => {
        const ms = millis(Math.min(holdMs, DENIAL_DELAY_MAX_MS))
        const waiting = access.delayedDenials.wait(error, ms, resolve)
        request.hold(() => waiting[Symbol.dispose]())
      })
    },
    handle(poll, grant) {
      const changed = watches.changed(grant, poll)
      watches.recordPoll(poll, changed)
      if (poll.holdMs === undefined) return probeReply(changed)
      if (changed.length > 0 || poll.holdMs === 0) return changedReply(changed)
      return waitForChange(watches, poll, poll.holdMs, grant)
    },
  })
}

function parseLongPoll(request: ApiRequest): LongPollRequest {
  const seenMd5 = /^"(.{0,32})"$/.exec(request.header(SEEN_MD5_HEADER))?.[1]
  const reader = {
    address: request.address,
    tag: request.header('vipserver-tag'),
    isTagRequired: false,
    ...(request.agent === '' ? {} : { program: truncateClientText(request.agent) }),
    ...(seenMd5 === undefined ? {} : { seenMd5 }),
  }
  const watched = parseListenedConfigs(optionalParam(request.params, 'Listening-Configs'))
  return { reader, watched, holdMs: parseHoldTime(request), request }
}

function parseHoldTime(request: ApiRequest): Millis | undefined {
  const timeout = request.header('long-pulling-timeout')
  if (timeout === '') return undefined
  if (parseFlag(request.header('long-pulling-timeout-no-hangup'), false)) return millis(0)
  const ms = parseCompactDuration(timeout, 1) ?? 0
  return millis(Math.min(Math.max(ms - TIMEOUT_MARGIN_MS, HOLD_MIN_MS), HOLD_MAX_MS))
}

function waitForChange(
  watches: ConfigListeners,
  { reader, watched, request }: LongPollRequest,
  holdMs: Millis,
  grant: Grant<ListenConfigs>,
): Promise<HttpReply> {
  return new Promise((resolve) => {
    const waiting = watches.wait(grant, { reader, watched }, holdMs, (changed) => {
      resolve(changedReply(changed === undefined ? [] : [changed]))
    })
    request.hold(() => waiting[Symbol.dispose]())
  })
}

const UNCACHED = { 'cache-control': 'no-cache,no-store' }

function changedReply(changed: readonly ListenedConfig[]): HttpReply {
  return { ...rawJsonReply(encodeChangedConfigs(changed)), headers: UNCACHED }
}

/**
 * Maximum number of changed configs reported in response headers. With the longest names they take
 * 60 KB.
 */
const PROBED_MAX = 32

/**
 * Builds the response for a client that does not long-poll. The changed configs go in headers, in
 * both the legacy and the current format. Any beyond `PROBED_MAX` are reported on a later request.
 */
function probeReply(changed: readonly ListenedConfig[]): HttpReply {
  const reported = changed.slice(0, PROBED_MAX)
  const legacy = reported.map(({ ref: { dataId, group }, tenant }) => {
    return `${dataId}:${group}${tenant === '' ? '' : `:${tenant}`};`
  })
  const headers = {
    'probe-modify-response': legacy.join(''),
    'probe-modify-response-new': encodeChangedConfigs(reported).trimEnd(),
  }
  return { ...rawJsonReply(''), headers }
}
