import { PEER_RANGE, SECTION, SECTION_FLAG } from '../table/layout.ts'

/**
 * glibc sorts only the IPv4 addresses in the client's own subnet. A query does not show the size of
 * that subnet, so Cairn assumes that it is at most a /16.
 */
const SUBNET_BITS_MIN = 16

/**
 * Reads a section's table of IPv4 or IPv6 addresses, and finds those that a client treats alike.
 *
 * A client prefers the address that shares the longest prefix with its own (RFC 6724 §6, rule 9).
 * That length is the address's rank. The table keeps peers together, and sorts them by value. Peers
 * of one rank lie in one network, so they are adjacent, and binary search finds them.
 *
 * A client's address is passed as big-endian 32-bit words. One instance is reused for all queries.
 */
export class AddressTable {
  size = 0
  octets: 4 | 16 = 4
  /** Table offset of the cumulative weights. */
  weightSums = 0
  /** True if the addresses may differ in their weight or in their part of a split. */
  isUneven = false
  readonly #table: DataView
  #addresses = 0
  /**
   * The result of `findAlike` is the range from `#from` to before `#to`, without the gap from
   * `#gapFrom` to before `#gapTo`. The gap is the client's /16, if the result lies outside it.
   */
  #from = 0
  #to = 0
  #gapFrom = 0
  #gapTo = 0

  constructor(table: DataView) {
    this.#table = table
  }

  /** Selects the addresses of one family in a section of the service at `block`. */
  open(block: number, section: number, octets: 4 | 16): void {
    const table = this.#table
    const isV4 = octets === 4
    const offset = table.getInt32(section + (isV4 ? SECTION.A_TABLE : SECTION.AAAA_TABLE), true)
    const uneven = isV4 ? SECTION_FLAG.A_UNEQUAL : SECTION_FLAG.AAAA_UNEQUAL
    this.octets = octets
    this.size = table.getInt32(section + (isV4 ? SECTION.A_COUNT : SECTION.AAAA_COUNT), true)
    this.weightSums = block + offset
    this.isUneven = (table.getInt32(section + SECTION.FLAGS, true) & uneven) !== 0
    this.#addresses = this.weightSums + this.size * 8
  }

  /** Returns the table offset of the address with this index. */
  offsetOf(index: number): number {
    return this.#addresses + index * this.octets
  }

  /** Returns true if an IPv4 address has these first 16 bits. The table must not be uneven. */
  hasAnyIn(net: number): boolean {
    const first = this.#findNet(net, 0, this.size)
    return first < this.size && this.#table.getUint16(this.offsetOf(first)) === net
  }

  /** Returns true if all IPv6 addresses have one rank. The table must not be uneven. */
  hasOneRank(client: Int32Array): boolean {
    return this.#rankOf(0, client) === this.#rankOf(this.size - 1, client)
  }

  /** Finds the peers of an address that have its rank. Returns their number, including itself. */
  findAlike(index: number, client: Int32Array): number {
    const range = this.weightSums - (this.size - index) * PEER_RANGE.SIZE
    const from = this.isUneven ? this.#table.getInt32(range + PEER_RANGE.FROM, true) : 0
    const to = this.isUneven ? this.#table.getInt32(range + PEER_RANGE.TO, true) : this.size
    const rank = this.#rankOf(index, client)
    if (this.octets === 4 && rank < SUBNET_BITS_MIN) {
      const net = (client[0] ?? 0) >>> SUBNET_BITS_MIN
      this.#from = from
      this.#to = to
      this.#gapFrom = this.#findNet(net, from, to)
      this.#gapTo = this.#findNet(net + 1, this.#gapFrom, to)
    } else {
      this.#from = this.#findLastOfRank(rank, client, index, from - 1)
      this.#to = this.#findLastOfRank(rank, client, index, to) + 1
      this.#gapFrom = this.#gapTo = this.#to
    }
    return this.#to - this.#from - (this.#gapTo - this.#gapFrom)
  }

  /** Returns the index of the address at a position in the result of `findAlike`. */
  alikeAt(position: number): number {
    const index = this.#from + position
    return index < this.#gapFrom ? index : index + this.#gapTo - this.#gapFrom
  }

  /** Returns the first index after `index` that is not in the result of `findAlike`. */
  skipAlike(index: number): number {
    return index < this.#gapFrom ? this.#gapFrom : this.#to
  }

  #rankOf(index: number, client: Int32Array): number {
    const address = this.offsetOf(index)
    for (let at = 0; at < this.octets; at += 4) {
      const differing = this.#table.getInt32(address + at) ^ (client[at >> 2] ?? 0)
      if (differing !== 0) return at * 8 + Math.clz32(differing)
    }
    return this.octets * 8
  }

  /**
   * Returns the last index of a rank on the way from `inside`, which has that rank, to `outside`,
   * which is not searched. The way may lead in either direction.
   */
  #findLastOfRank(rank: number, client: Int32Array, inside: number, outside: number): number {
    let near = inside
    let far = outside
    while (Math.abs(far - near) > 1) {
      const middle = (near + far) >> 1
      if (this.#rankOf(middle, client) === rank) near = middle
      else far = middle
    }
    return near
  }

  /** Returns the index of the first IPv4 address in or after a /16, or `to` if there is none. */
  #findNet(net: number, from: number, to: number): number {
    let low = from
    let high = to
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.#table.getUint16(this.#addresses + middle * 4) < net) low = middle + 1
      else high = middle
    }
    return low
  }
}
