import { ECS_STATE, type ClientSubnet } from '../locality/client-subnet.ts'
import { AddressSet } from '../message/address-set.ts'
import type { DnsClient } from '../message/client.ts'
import type { AddressTable } from './address-table.ts'

/** The header flag Recursion Desired, which every C library sets. */
const RD = 0x0100
/** The first ten bits of a link-local IPv6 address. */
const LINK_LOCAL = 0xfe80 >> 6

/**
 * What a server knows of the hosts that query it. A thread's responders share one such object. Its
 * owner replaces a whole list to change it, which the next query notices.
 */
export interface KnownAskers {
  /**
   * The /16 prefixes of this host's IPv4 addresses. A client that queries over loopback is treated
   * as being in these networks.
   */
  localNets: readonly number[]
  /** The addresses and networks of other name servers, which may ask on behalf of their clients. */
  nameServers: readonly string[]
}

export interface AskerDeps {
  readonly known: KnownAskers
  /** The sender of the current query. */
  readonly client: DnsClient
  /** The current query's header flags and DO bit. */
  readonly query: { readonly flags: number; readonly wantsDnssec: boolean }
  readonly subnet: ClientSubnet
}

/**
 * Finds out whose C library will sort the answer to the current query. That is the sender, unless
 * the sender is a resolver. A resolver may name its client in an EDNS Client Subnet.
 *
 * The subnet counts only for an answer with the TTL 0, because a resolver shares any other answer
 * among its clients. The methods take that fact as `isCacheable`.
 *
 * dnsmasq and CoreDNS send the same flags as their clients. If Cairn does not know such a
 * forwarder, it takes the forwarder for a client. `cairn doctor` notices that.
 */
export class Asker {
  /** The result of `readAddress`, as big-endian 32-bit words. */
  readonly address: Int32Array = new Int32Array(4)
  readonly #known: KnownAskers
  readonly #sender: DnsClient
  readonly #query: AskerDeps['query']
  readonly #subnet: ClientSubnet
  /** The list from which `#nameServers` was built. */
  #nameServerList: readonly string[] | undefined
  #nameServers = new AddressSet([])

  constructor({ known, client, query, subnet }: AskerDeps) {
    this.#known = known
    this.#sender = client
    this.#query = query
    this.#subnet = subnet
  }

  /**
   * Returns the host on which the program that asks runs, or undefined if a resolver hides it.
   * Any resolver may name its client, because that only selects a spare, which reveals nothing new.
   */
  findClient(isCacheable: boolean): DnsClient | undefined {
    const sender = this.#sender
    const subnet = this.#subnet
    if (subnet.state === ECS_STATE.ABSENT) return this.#isResolver() ? undefined : sender
    if (isCacheable || !subnet.namesHost) return undefined
    // A program on the resolver's own host has the resolver's address.
    if (subnet.host.isLoopback) return sender.isLoopback ? undefined : sender
    // In a chain of resolvers, the last one names the one before it.
    return this.#isNameServer(subnet.host) ? undefined : subnet.host
  }

  /**
   * Copies a host's address to `address`. Returns false if that is not the address from which the
   * host connects to addresses of `octets` octets.
   */
  readAddress({ v4, isV6, v6 }: DnsClient, octets: 4 | 16): boolean {
    const { address } = this
    if (octets === 4) {
      address[0] = v4
      // 0.0.0.0 stands for a client that its proxy has not named.
      return v4 > 0
    }
    if (!isV6) return false
    for (let at = 0; at < 16; at += 4) {
      address[at >> 2] =
        ((v6[at] ?? 0) << 24) |
        ((v6[at + 1] ?? 0) << 16) |
        ((v6[at + 2] ?? 0) << 8) |
        (v6[at + 3] ?? 0)
    }
    // The first word is 0 in ::1 and in IPv4-mapped addresses.
    const first = address[0] ?? 0
    return first !== 0 && first >>> 22 !== LINK_LOCAL
  }

  /**
   * Returns false if nobody sorts an answer that is drawn from these addresses, which must not be
   * uneven. A resolver's own address stands for its clients, in addition to the subnet it names.
   */
  mightSort(addresses: AddressTable, isCacheable: boolean): boolean {
    if (this.#mightHostSort(this.#sender, addresses)) return true
    const subnet = this.#subnet
    if (subnet.state === ECS_STATE.ABSENT || isCacheable) return false
    if (subnet.namesHost) {
      return !subnet.host.isLoopback && this.#mightHostSort(subnet.host, addresses)
    }
    if (subnet.state !== ECS_STATE.USED) return false
    // The order of IPv6 addresses depends on bits that a subnet omits.
    if (addresses.octets === 16 || subnet.isV6 || subnet.source < 16) return true
    return addresses.hasAnyIn((subnet.words[0] ?? 0) >>> 16)
  }

  #mightHostSort(host: DnsClient, addresses: AddressTable): boolean {
    if (addresses.octets === 16) {
      return !this.readAddress(host, 16) || !addresses.hasOneRank(this.address)
    }
    if (!host.isLoopback) return host.v4 <= 0 || addresses.hasAnyIn(host.v4 >>> 16)
    for (const net of this.#known.localNets) if (addresses.hasAnyIn(net)) return true
    return false
  }

  /** Unbound and BIND always set DO. An asker on loopback may be a resolver for other hosts. */
  #isResolver(): boolean {
    const { flags, wantsDnssec } = this.#query
    const sender = this.#sender
    return wantsDnssec || (flags & RD) === 0 || sender.isLoopback || this.#isNameServer(sender)
  }

  #isNameServer(host: DnsClient): boolean {
    const { nameServers } = this.#known
    if (nameServers !== this.#nameServerList) {
      this.#nameServerList = nameServers
      this.#nameServers = new AddressSet(nameServers)
    }
    return this.#nameServers.has(host)
  }
}
