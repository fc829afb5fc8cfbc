/**
 * Tells the operator about clients that are refused a service because they are not nearby, or whose
 * queries the rate limit drops. A site with routed IPv6 or public addresses would otherwise only
 * see failing lookups. A DNS thread reports the client's network, and the main thread remembers the
 * latest few.
 */
import { formatIPv6, ipv4ToBytes } from '../../../kernel/ip.ts'
import type { AddressSet } from '../message/address-set.ts'
import type { DnsClient } from '../message/client.ts'

/** A flood of such queries, which may have forged sources, must not load the main thread. */
const REPORTS_PER_SECOND = 16
const NETWORKS_MAX = 10
/** How long a network is listed after its last refusal. */
const MEMORY_MS = 600_000
const V6_NETWORK_BYTES = 8

export interface RefusedClient {
  readonly address: string
  /** The client's /24 or /64 in CIDR notation. */
  readonly network: string
}

/** Returns a function for a DNS thread that reports refused clients at a limited rate. */
export function limitRefusalReports(
  report: (client: RefusedClient) => void,
  now: () => number,
): (client: DnsClient) => void {
  let second = 0
  let count = 0
  return (client) => {
    const current = Math.floor(now() / 1_000)
    if (current !== second) count = 0
    second = current
    // The status advises to allow a listed network, which would admit every client of a proxy.
    const isKnown = (client.isV6 || client.v4 >= 0) && !client.isUnnamed
    if (isKnown && count++ < REPORTS_PER_SECOND) report(describeClient(client))
  }
}

function describeClient({ isV6, v4, v6 }: DnsClient): RefusedClient {
  if (isV6) {
    const prefix = v6.slice().fill(0, V6_NETWORK_BYTES)
    return { address: formatIPv6(v6), network: `${formatIPv6(prefix)}/64` }
  }
  const octets = ipv4ToBytes(v4)
  return { address: octets.join('.'), network: `${octets.slice(0, 3).join('.')}.0/24` }
}

/** The networks that were refused lately. */
export class RefusedNetworks {
  /** The last refusal by network, the oldest first. */
  readonly #latest = new Map<string, { readonly address: string; readonly at: number }>()

  record({ address, network }: RefusedClient, now: number): void {
    this.#latest.delete(network)
    this.#latest.set(network, { address, at: now })
    const [oldest] = this.#latest.keys()
    if (oldest !== undefined && this.#latest.size > NETWORKS_MAX) this.#latest.delete(oldest)
  }

  /** Omits a network whose last refused client has been admitted since. */
  list(admitted: AddressSet, now: number): readonly string[] {
    return [...this.#latest]
      .filter(([, { address, at }]) => now - at < MEMORY_MS && !admitted.hasAddress(address))
      .map(([network]) => network)
      .toSorted()
  }

  clear(): void {
    this.#latest.clear()
  }
}
