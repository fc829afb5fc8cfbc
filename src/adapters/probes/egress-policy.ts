import { BlockList, isIPv6 } from 'node:net'
import { parseIPv6 } from '../../kernel/ip.ts'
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
  readonly #allowed: NetworkSet
  readonly #except: NetworkSet
  readonly #perHostMax: number
  readonly #clock: Pick<EngineClock, 'now'>
  /** Number of checks in the current second, by address. */
  #counts = new Map<string, number>()
  #second = 0

  constructor(settings: ProbeEgressSettings, clock: Pick<EngineClock, 'now'>) {
    this.#allowed = new NetworkSet(settings.networks)
    this.#except = new NetworkSet(settings.exceptNetworks)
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
    if (UNSPECIFIED.has(target) || this.#except.has(address)) return false
    return this.#allowed.has(target) && !this.#except.has(target)
  }
}

/**
 * A set of IP networks. Each family has its own list, because Node's BlockList treats `::/0` as
 * covering IPv4 too.
 */
class NetworkSet {
  readonly #v4 = new BlockList()
  readonly #v6 = new BlockList()

  constructor(networks: readonly string[]) {
    for (const network of networks) {
      const [address = '', bits] = network.split('/')
      if (isIPv6(address)) this.#v6.addSubnet(address, Number(bits ?? 128), 'ipv6')
      else this.#v4.addSubnet(address, Number(bits ?? 32), 'ipv4')
    }
  }

  has(address: string): boolean {
    return isIPv6(address) ? this.#v6.check(address, 'ipv6') : this.#v4.check(address, 'ipv4')
  }
}

/** NAT64 prefixes, which a router may translate to IPv4 (RFC 6052, RFC 8215). */
const NAT64 = new NetworkSet(['64:ff9b::/96', '64:ff9b:1::/48'])

/**
 * Returns the IPv4 address in the last four bytes of a NAT64 address. Other addresses are returned
 * unchanged.
 */
function unwrapNat64(address: string): string {
  return NAT64.has(address) ? (parseIPv6(address)?.subarray(12).join('.') ?? address) : address
}
