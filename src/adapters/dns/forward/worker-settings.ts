import type { SpecialUseSettings } from '../../../core/dns/forward/special-use-names.ts'
import type { LoopSecrets } from '../../../core/dns/forward/loop-probe.ts'
import type { UpstreamAddress } from '../../../core/dns/forward/upstream.ts'

/**
 * Forwarding settings of one DNS worker. Each limit is this worker's share of the server-wide
 * limit. Must be structured-cloneable.
 */
export interface WorkerForwardSettings {
  /** Default upstream servers, for names that match no zone rule. */
  readonly upstreams: readonly UpstreamAddress[]
  /** Path of a resolv.conf file with additional default upstreams. Reloaded when it changes. */
  readonly resolvConf: string | undefined
  /**
   * Maps a domain suffix, such as `corp.example.`, to the upstream servers for that domain and its
   * subdomains.
   */
  readonly zones: ReadonlyMap<string, readonly UpstreamAddress[]>
  /** Upstream servers whose AD bit is trusted. */
  readonly trusted: readonly UpstreamAddress[]
  /** Client networks, in CIDR notation, whose queries may be forwarded. */
  readonly allow: readonly string[]
  readonly cacheBytes: number
  readonly staleMs: number
  /** Maximum TTL of cached answers, in seconds. */
  readonly ttlMax: number
  readonly negativeTtlMax: number
  readonly inFlightMax: number
  readonly perClientMax: number
  /** Whether to randomize the case of query names (DNS 0x20). */
  readonly isMixed: boolean
  readonly reserved: SpecialUseSettings
  readonly loop: LoopSecrets
}

/**
 * Message from a DNS worker that a forwarding loop was detected or has ended. There is a loop if
 * the upstream is this server itself or forwards queries back to it.
 */
export interface UpstreamLoopEvent {
  readonly kind: 'upstream_loop'
  readonly upstream: string
  readonly how: 'is_own' | 'loops' | 'loops_no_more'
}

/** A lookup that no upstream server answered. */
export interface ForwardFailureEvent {
  readonly kind: 'forward_failed'
  readonly name: string
  readonly upstreams: string
  /** The number of failed lookups since the worker's last event, including this lookup. */
  readonly failures: number
}
