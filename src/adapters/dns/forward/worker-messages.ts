import type { ForwardedAnswer } from '../../../core/dns/explain/forwarded-answer.ts'
import type { RouteState } from '../../../core/dns/forward/route-state.ts'

/**
 * Request from the main thread for a worker's forwarding state, optionally with a query to resolve
 * or a domain to flush. Structured-cloneable.
 */
export interface ForwardStatusRequest {
  readonly kind: 'forward_inquiry'
  /** Request ID, echoed in the reply. */
  readonly id: number
  /** A wire-format DNS query and its client address. Absent if only the state is requested. */
  readonly question?: { readonly packet: Uint8Array; readonly client: string } | undefined
  /** The domain to drop from the cache. */
  readonly flush?: string
}

/** A worker's reply to a `ForwardStatusRequest`. */
export interface ForwardStatusReply {
  readonly kind: 'forward_news'
  readonly id: number
  readonly answer?: ForwardedAnswer | undefined
  /** The number of dropped cache entries. */
  readonly flushed?: number | undefined
  readonly state: readonly RouteState[]
  readonly failure?: string | undefined
}

/** A worker's report for the log. */
export type ForwardEvent =
  /** The upstream is this server itself, forwards queries back to it, or has stopped doing so. */
  | {
      readonly kind: 'loop'
      readonly upstream: string
      readonly how: 'is_own' | 'loops' | 'loops_no_more'
    }
  /** No upstream answered `name`. `failures` counts the failed lookups since the last report. */
  | {
      readonly kind: 'failure'
      readonly name: string
      readonly upstreams: string
      readonly failures: number
    }
  /** The forwarder threw an exception. `failures` counts the exceptions since the last report. */
  | { readonly kind: 'bug'; readonly message: string; readonly failures: number }
