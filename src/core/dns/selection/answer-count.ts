import { SECTION_FLAG, SERVICE } from '../table/layout.ts'
import type { DnsClient } from '../message/client.ts'
import type { Selectors } from './selectors.ts'
import { ECS_STATE, type ClientSubnet } from '../locality/client-subnet.ts'

/** Maximum number of addresses in an answer when `dns.answers` is `auto`. */
const AUTO_MAX = 8
/**
 * Maximum number of instance addresses compared with the client's address to predict whether the
 * client would re-sort them. Bounds the work for huge services.
 */
const COMPARED_MAX = 512

/** The possible reasons for the number of records in an answer. */
export const COUNT_CAUSES = [
  'asked',
  'setting',
  'only_one',
  'weights_differ',
  'same_network',
  'up_to_8',
] as const
const CAUSE = { REQUESTED: 0, SETTING: 1, ONLY_ONE: 2, WEIGHTS: 3, NETWORK: 4, MANY: 5 } as const

/**
 * Decides how many address records an answer contains. Returning one weighted random address makes
 * traffic follow the instance weights for any client. In `auto` mode, several are returned only if
 * the weights are equal and the client would not re-sort them (RFC 6724 rule 9).
 */
export class AnswerCount {
  /** True if the last decision was to return all addresses. */
  isAll = false
  /** The reason for the last decision, as an index into `COUNT_CAUSES`. */
  cause: number = CAUSE.REQUESTED
  readonly #table: DataView
  readonly #client: DnsClient
  readonly #selectors: Selectors
  /** The /16 prefixes of this host's IPv4 addresses, used as the network of loopback clients. */
  readonly #localNets: readonly number[]
  /** Undefined on the fast path, which takes no query with EDNS Client Subnet. */
  readonly #subnet: ClientSubnet | undefined

  constructor(
    table: DataView,
    client: DnsClient,
    selectors: Selectors,
    localNets: readonly number[],
    subnet?: ClientSubnet,
  ) {
    this.#table = table
    this.#client = client
    this.#selectors = selectors
    this.#localNets = localNets
    this.#subnet = subnet
  }

  /**
   * Returns how many of a service's `size` addresses to include in the answer. The addresses start
   * at table offset `addresses` and are `octets` long each. `flags` holds their `SECTION_FLAG`
   * bits.
   */
  decide(block: number, flags: number, addresses: number, size: number, octets: 4 | 16): number {
    const requested = this.#selectors.answers
    const answers =
      requested === 0 ? this.#table.getInt32(block + SERVICE.ANSWERS, true) : requested
    this.isAll = answers < 0
    if (answers !== 0) {
      this.cause = requested === 0 ? CAUSE.SETTING : CAUSE.REQUESTED
      return answers < 0 ? size : Math.min(answers, size)
    }
    const uneven = octets === 4 ? SECTION_FLAG.A_UNEQUAL : SECTION_FLAG.AAAA_UNEQUAL
    if (size === 1 || flags & uneven) {
      this.cause = size === 1 ? CAUSE.ONLY_ONE : CAUSE.WEIGHTS
      return 1
    }
    const isSorted =
      (octets === 4 ? this.#wouldSortV4(addresses, size) : this.#wouldSortV6(addresses, size)) ||
      this.#wouldSubnetSort(block, addresses, size, octets)
    this.cause = isSorted ? CAUSE.NETWORK : CAUSE.MANY
    return isSorted ? 1 : Math.min(AUTO_MAX, size)
  }

  /**
   * Returns true if the client might re-sort these IPv4 addresses. glibc sorts by common prefix
   * within the client's subnet, assumed to be at most a /16.
   */
  #wouldSortV4(addresses: number, size: number): boolean {
    const { v4, isLoopback } = this.#client
    if (!isLoopback) return v4 >= 0 && this.#hasTwoIn(v4 >>> 16, addresses, size)
    for (const net of this.#localNets) if (this.#hasTwoIn(net, addresses, size)) return true
    return false
  }

  /**
   * Returns true if the client behind a trusted resolver might re-sort the addresses. An answer
   * with a TTL never depends on the subnet, because the resolver shares it among its clients.
   */
  #wouldSubnetSort(block: number, addresses: number, size: number, octets: 4 | 16): boolean {
    const subnet = this.#subnet
    if (subnet?.state !== ECS_STATE.USED) return false
    if (this.#table.getInt32(block + SERVICE.TTL, true) !== 0) return false
    // The order of IPv6 addresses depends on bits that a subnet omits.
    if (octets === 16) return true
    if (subnet.isV6) return false
    return subnet.source < 16 || this.#hasTwoIn((subnet.words[0] ?? 0) >>> 16, addresses, size)
  }

  #hasTwoIn(net: number, addresses: number, size: number): boolean {
    let matches = 0
    for (let i = 0; i < size && i < COMPARED_MAX; i++) {
      if (this.#table.getUint16(addresses + i * 4) === net && ++matches === 2) return true
    }
    return false
  }

  /**
   * Returns true if the client might re-sort these IPv6 addresses. Clients sort by the length of
   * the prefix shared with their own address, so the order survives only if that length is the same
   * for all.
   */
  #wouldSortV6(addresses: number, size: number): boolean {
    if (!this.#client.isV6 || this.#client.isLoopback) return true
    const first = this.#commonPrefixBits(addresses)
    for (let i = 1; i < size && i < COMPARED_MAX; i++) {
      if (this.#commonPrefixBits(addresses + i * 16) !== first) return true
    }
    return false
  }

  /**
   * Returns the number of leading bits that the IPv6 address at this table offset shares with the
   * client's.
   */
  #commonPrefixBits(address: number): number {
    for (let i = 0; i < 16; i++) {
      const differing = this.#table.getUint8(address + i) ^ (this.#client.v6[i] ?? 0)
      if (differing !== 0) return i * 8 + Math.clz32(differing) - 24
    }
    return 128
  }
}
