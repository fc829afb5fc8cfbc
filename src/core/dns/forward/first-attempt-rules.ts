import type { Rng } from '../../../kernel/rng.ts'
import { RCODE } from '../protocol.ts'
import { TIER_PATIENCE_MS } from './attempt-schedule.ts'
import type { CacheEntry } from './cache-entry.ts'
import { mayBeCut } from './cut-answers.ts'
import type { PendingQuestion } from './forwarded-names.ts'
import { REPLY_READER } from './reply-reader.ts'
import {
  buildUpstreamRequest,
  chooseRequestOptions,
  matchResponse,
  RESPONSE_MATCH,
} from './request.ts'
import type { ResolutionSettings, SentQuery } from './resolution.ts'
import { isSecondOpinion, orderUpstreams } from './upstream.ts'

/**
 * The query with which a `Resolution` would begin. Nearly every lookup ends with a plain response
 * to it, and then needs no `Resolution`. In any other case, one takes over the query.
 */
export interface FirstAttempt extends SentQuery {
  /** A `Resolution` would take no further step before this time. */
  readonly dueAt: number
}

/** Returns the attempt, or undefined if a `Resolution` must make it. */
export function planFirstAttempt(
  { question, route }: PendingQuestion,
  settings: ResolutionSettings,
  rng: Rng,
  now: number,
): FirstAttempt | undefined {
  const upstream = orderUpstreams(route.upstreams, rng)[0]
  if (upstream === undefined || upstream.isDown || question.isParentSide) return undefined
  // A fallback's answer must be weighed against the cache.
  if (upstream.tier !== route.upstreams[0]?.tier) return undefined
  let waitMs = TIER_PATIENCE_MS
  for (const other of route.upstreams)
    if (other.tier === upstream.tier) waitMs = Math.min(waitMs, other.timeoutMs(0))
  const options = chooseRequestOptions(question, upstream, route, settings.randomizesCase, now)
  const request = buildUpstreamRequest(question, options, rng)
  return { upstream, request, sentAt: now, dueAt: now + waitMs }
}

/**
 * Returns the answer in a plain response, which is valid until the next response is read, and
 * credits the upstream. Returns undefined, without any effect, if a `Resolution` must judge it.
 */
export function acceptFirstResponse(
  { question, route }: PendingQuestion,
  { upstream, request, sentAt }: FirstAttempt,
  bytes: Uint8Array,
  settings: ResolutionSettings,
  now: number,
): CacheEntry | undefined {
  const { reply } = REPLY_READER
  if (matchResponse(request, bytes) !== RESPONSE_MATCH.EXACT) return undefined
  if (bytes.length > request.responseBytesMax || !reply.parse(bytes)) return undefined
  if (reply.isTruncated || reply.hasMisplacedOpt) return undefined
  if (mayBeCut(reply, question, bytes.length, request.responseBytesMax)) return undefined
  if (reply.rcode === RCODE.NXDOMAIN && route.upstreams.some(isSecondOpinion)) return undefined
  const entry = REPLY_READER.read(question, route, upstream, settings)
  if (entry === undefined) return undefined
  upstream.recordResponse(now - sentAt)
  if (request.hasEdns) upstream.recordEdnsSuccess()
  upstream.recordSuccess()
  upstream.recordAnswered(question)
  return entry
}
