import { INTERNAL_NETWORKS } from '../../../core/dns/message/private-networks.ts'
import { readNetwork } from '../../settings/network.ts'
import type { Settings } from '../../settings/settings.ts'

/** The shortest prefixes that one site can own. Anything wider is a large part of the Internet. */
const SITE_BITS_MIN = { v4: 8, v6: 16 } as const

/** Who is inside the site, and what follows from that. All networks are in CIDR notation. */
export interface SiteNetworks {
  /** The clients that see the services, and the records outside zones. */
  readonly nearby: readonly string[]
  /** The clients whose queries may be forwarded. They are all nearby. */
  readonly mayForward: readonly string[]
  /** The clients whose responses are not rate limited. */
  readonly rateExempt: readonly string[]
}

/**
 * Decides who is inside the site. With the default settings, the three lists are the same: the
 * internal networks, and those to which the host is `attached`.
 *
 * `dns.recursion_allow` replaces the list for forwarding. Its networks are nearby, beside the
 * internal ones, so an attached public network counts only while that setting includes it.
 * `dns.rrl_exempt` replaces the list for the rate limit.
 */
export function findSiteNetworks(
  { recursionAllow, rrlExempt }: Pick<Settings['dns'], 'recursionAllow' | 'rrlExempt'>,
  attached: readonly string[],
): SiteNetworks {
  const mayForward = recursionAllow.flatMap((net) => (net === 'attached' ? attached : net))
  const nearby = [...new Set([...INTERNAL_NETWORKS, ...mayForward])]
  // A server that admits 0.0.0.0/0 needs the limit most, because it would amplify attacks.
  const own = nearby.filter((net) => INTERNAL_NETWORKS.includes(net) || canBelongToSite(net))
  const rateExempt = rrlExempt.flatMap((net) => (net === 'nearby' ? own : net))
  return { nearby, mayForward, rateExempt }
}

function canBelongToSite(cidr: string): boolean {
  const { octets = [], bits = 0 } = readNetwork(cidr) ?? {}
  return bits >= (octets.length === 4 ? SITE_BITS_MIN.v4 : SITE_BITS_MIN.v6)
}
