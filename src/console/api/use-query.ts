import { useEffect, useRef, useState } from 'preact/hooks'
import type { ChangeJson } from '../../api/history.ts'
import { callRoute, ApiRequestError, buildApiUrl } from './client.ts'
import { onLiveEvent } from './live.ts'
import type { Params, Responses } from './routes.ts'
import { Staleness } from './staleness.ts'
import { usePolling } from './use-polling.ts'
import type { Callable, Exact } from '../../api/sent-params.ts'

/** When a query is repeated: after the changes that pass a test, at an interval in ms, or never. */
type Refresh = ((change: ChangeJson) => boolean) | number | 'once'

const POLL_MS = 2_000

/** Minimum delay before a refetch, so that a burst of changes causes one request. */
const DEBOUNCE_MS = 400
/**
 * The delay before a refetch is this multiple of the recent requests' duration, so that slow
 * queries repeat less often and each window's server load is bounded.
 */
const BACKOFF_FACTOR = 20
/**
 * Assumed network latency, subtracted from a request's duration before the refetch delay is
 * computed.
 */
const LATENCY_MS = 100
const BACKOFF_MS_MAX = 30_000
/**
 * A list that takes 20 ms gets no backoff, but under constant changes it would still take 5% of a
 * core for each open window. So two requests are also at least this multiple of their duration
 * apart.
 */
const PAUSE_FACTOR = 70
/** The longest such pause. It is below the 2 s after which the console says that it is updating. */
const PAUSE_MS_MAX = 1_500
/**
 * HTTP statuses that discard the cached response, because the resource is deleted or now forbidden.
 */
const DISCARD_STATUSES: ReadonlySet<number> = new Set([403, 404])

/**
 * The state of a `useQuery` request. The previous value stays available until a newer one arrives.
 */
export interface QueryState<Data> {
  readonly value: Data | undefined
  readonly refusal: ApiRequestError | undefined
  /** True if `value` belongs to the previous URL and the current request is still pending. */
  readonly isEarlier: boolean
  /** Repeats the request now. */
  readonly refetch: () => void
  /**
   * Replaces `value` without sending a request, for example with data that a write request
   * returned.
   */
  readonly setValue: (value: Data) => void
}

interface CachedResponse<Data> {
  /** The URL that was requested. */
  readonly url: string
  readonly value: Data
}

/** Mutable query state whose changes do not trigger a render. */
interface QueryRef {
  isRelevant: (change: ChangeJson) => boolean
  /**
   * A counter that numbers the requests. A response is ignored if that of a later request is
   * already shown.
   */
  count: number
  /** The number of the latest request whose outcome is shown. */
  shown: number
  tookMs: number
  tookMsBefore: number
  /** When the latest request was sent. */
  sentAt: number
  readonly staleness: Staleness
}

/**
 * Fetches a route, and refetches as `refresh` says, or when events may have been missed.
 * Sends no request if the route is undefined.
 */
export function useQuery<Route extends Extract<keyof Responses, `GET ${string}`>, Sent = object>(
  route: Callable<Route, Sent, Params<Route>> | undefined,
  params?: Exact<Sent, Params<Route>>,
  refresh: Refresh = POLL_MS,
): QueryState<Responses[Route]> {
  const isRelevant = typeof refresh === 'function' ? refresh : () => false
  const url = route === undefined ? undefined : buildApiUrl(route, params)
  const [cached, setCached] = useState<CachedResponse<Responses[Route]>>()
  const [refusal, setRefusal] = useState<ApiRequestError>()
  const latest = useRef(createQueryRef())
  latest.current.isRelevant = isRelevant

  const refetch = (): void => {
    if (route === undefined || url === undefined) return
    const sequence = ++latest.current.count
    const started = performance.now()
    latest.current.sentAt = started
    const accept = (): boolean => {
      if (sequence <= latest.current.shown) return false
      latest.current.shown = sequence
      latest.current.staleness.onResponse(started)
      return true
    }
    callRoute(route, params).then(
      (data) => {
        latest.current.tookMsBefore = latest.current.tookMs
        latest.current.tookMs = performance.now() - started
        if (!accept()) return
        setCached({ url, value: data })
        setRefusal(undefined)
      },
      (error: unknown) => {
        if (!accept()) return
        const failure =
          error instanceof ApiRequestError ? error : new ApiRequestError(0, String(error))
        setRefusal(failure)
        setCached((now) =>
          now?.url === url && !DISCARD_STATUSES.has(failure.status) ? now : undefined,
        )
      },
    )
  }

  useEffect(() => {
    if (url === undefined) {
      setCached(undefined)
      return undefined
    }
    refetch()
    const stop = refetchOnEvents(latest.current, refetch)
    return () => {
      stop()
      latest.current.shown = latest.current.count
    }
  }, [url])

  // The server counts and logs each denial.
  usePolling(refetch, typeof refresh === 'number' && refusal?.status !== 403 ? refresh : undefined)

  const put = (next: Responses[Route]): void => {
    latest.current.shown = latest.current.count
    latest.current.staleness.onResponse(performance.now())
    if (url !== undefined) setCached({ url, value: next })
  }
  const isEarlier = cached !== undefined && cached.url !== url
  return { value: cached?.value, refusal, isEarlier, refetch, setValue: put }
}

function createQueryRef(): QueryRef {
  const staleness = new Staleness()
  return {
    isRelevant: () => false,
    count: 0,
    shown: 0,
    tookMs: 0,
    tookMsBefore: 0,
    sentAt: 0,
    staleness,
  }
}

/** Refetches after relevant live events. Returns a function that unsubscribes. */
function refetchOnEvents(latest: QueryRef, refetch: () => void): () => void {
  let timer: ReturnType<typeof setTimeout> | undefined
  const stop = onLiveEvent((event) => {
    if (typeof event !== 'string' && !latest.isRelevant(event)) return
    latest.staleness.onChange()
    const isResumed = event === 'back'
    // The displayed data is stale after a gap, so skip the backoff.
    if (isResumed) clearTimeout(timer)
    else if (timer !== undefined) return
    timer = setTimeout(
      () => {
        timer = undefined
        refetch()
      },
      isResumed ? DEBOUNCE_MS : refetchDelay(latest),
    )
  })
  return () => {
    stop()
    clearTimeout(timer)
    latest.staleness.clear()
  }
}

function refetchDelay({ tookMs, tookMsBefore, sentAt }: QueryRef): number {
  // One slow response is the network's doing. A query that costs the server much is always slow.
  const usualMs = Math.min(tookMs, tookMsBefore)
  const backoffMs = (usualMs - LATENCY_MS) * BACKOFF_FACTOR
  // The pause counts from the last request, so a change after a quiet time does not wait for it.
  const pauseLeftMs = sentAt + Math.min(PAUSE_MS_MAX, usualMs * PAUSE_FACTOR) - performance.now()
  return Math.min(BACKOFF_MS_MAX, Math.max(DEBOUNCE_MS, backoffMs, pauseLeftMs))
}
