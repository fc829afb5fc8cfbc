import { AddressSet } from '../../core/dns/message/address-set.ts'
import { parseIPv4, parseIPv6 } from '../../kernel/ip.ts'
import { FORBIDDEN } from '../../core/health/opinions.ts'
import type { EngineClock } from '../../engine/ports.ts'
import { canonicalHost } from '../../kernel/address.ts'

export interface ProbeEgressSettings {
  /** Networks, such as `10.0.0.0/8`, in which instances may be health-checked. */
  readonly networks: readonly string[]
  /** Networks that are never health-checked, even if `networks` includes them. */
  readonly exceptNetworks: readonly string[]
  /** Maximum health checks per second for all instances on one IP address. */
  readonly perHostMax: number
}

/**
 * The unspecified addresses, which the OS routes to the local host. Health checks may never connect
 * to them, even if loopback addresses are allowed.
 */
const UNSPECIFIED: ReadonlySet<string> = new Set(['0.0.0.0', '::'])

/**
 * Decides which addresses health checks may connect to, and how often. Clients choose those
 * addresses, so without this policy they could use the server to reach restricted networks or flood
 * a host.
 */
export class ProbeEgressPolicy {
  readonly #allowed: AddressSet
  readonly #except: AddressSet
  readonly #perHostMax: number
  readonly #clock: Pick<EngineClock, 'now'>
  /** Number of checks in the current second, by address. */
  #counts = new Map<string, number>()
  #second = 0

  constructor(settings: ProbeEgressSettings, clock: Pick<EngineClock, 'now'>) {
    this.#allowed = new AddressSet(settings.networks)
    this.#except = new AddressSet(settings.exceptNetworks)
    this.#perHostMax = settings.perHostMax
    this.#clock = clock
  }

  /**
   * Returns why a health check may not connect to the IP address `literal`, or undefined if it may.
   * An allowed check counts against that address's rate limit.
   */
  denialReason(literal: string): string | undefined {
    const address = canonicalHost(literal)
    if (!this.isAllowed(address)) return FORBIDDEN
    const second = Math.floor(this.#clock.now() / 1_000)
    if (second !== this.#second) this.#counts.clear()
    this.#second = second
    const count = (this.#counts.get(address) ?? 0) + 1
    if (count > this.#perHostMax) return 'too_many_on_host'
    this.#counts.set(address, count)
    return undefined
  }

  /** Returns true if the networks permit checks of a canonical IP address. */
  isAllowed(address: string): boolean {
    // The zone ID of a link-local address names a local interface, which no network list covers.
    if (address.includes('%')) return false
    const target = unwrapNat64(address)
    if (UNSPECIFIED.has(target) || contains(this.#except, address)) return false
    return contains(this.#allowed, target) && !contains(this.#except, target)
  }
}

const NO_IPV6 = new Uint8Array(0)

/** Node's BlockList would allocate a native object for each test, which burdens the collector. */
function contains(networks: AddressSet, address: string): boolean {
  const v6 = address.includes(':') ? parseIPv6(address) : undefined
  return networks.has({ v4: parseIPv4(address) ?? -1, isV6: v6 !== undefined, v6: v6 ?? NO_IPV6 })
}

/** NAT64 prefixes, which a router may translate to IPv4 (RFC 6052, RFC 8215). */
const NAT64 = new AddressSet(['64:ff9b::/96', '64:ff9b:1::/48'])

/**
 * Returns the IPv4 address in the last four bytes of a NAT64 address. Other addresses are returned
 * unchanged.
 */
function unwrapNat64(address: string): string {
  return contains(NAT64, address)
    ? (parseIPv6(address)?.subarray(12).join('.') ?? address)
    : address
}
