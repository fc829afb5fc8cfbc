import type { SpecialUseSettings } from '../../../core/dns/forward/special-use-names.ts'
import type { LoopSecrets } from '../../../core/dns/forward/loop-probe.ts'
import type { RouteSettings } from '../../../core/dns/forward/routes.ts'
import type { CaseRandomization } from '../../../core/dns/forward/upstream.ts'

/**
 * Forwarding settings of one DNS worker. Each limit is this worker's share of the server-wide
 * limit. Must be structured-cloneable.
 */
export interface WorkerForwardSettings {
  readonly routing: ForwardRouting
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
  readonly randomizesCase: CaseRandomization
  readonly reserved: SpecialUseSettings
  readonly loop: LoopSecrets
}

/** The forwarding settings that can change while the server runs. */
export interface ForwardRouting {
  /** True if the settings name an upstream server or a resolv.conf, even an empty one. */
  readonly isEnabled: boolean
  readonly routes: readonly RouteSettings[]
  /** The input of `ForwardedDomains`. */
  readonly domains: readonly string[]
}
