import { PEER_RANGE } from '../table/layout.ts'
import { ipv4ToNumber, parseNonIPv4Host, pushAddress } from './address.ts'
import type { BlockBuilder } from './block-builder.ts'
import type { WeightedAddress } from './record-targets.ts'

/** Returns true if the addresses differ in their weight or in their part of a split. */
export function isUneven(addresses: readonly WeightedAddress[]): boolean {
  const [first] = addresses
  return first !== undefined && addresses.some((address) => compareShares(address, first) !== 0)
}

/**
 * Writes the table from which A or AAAA answers are drawn, and returns its offset. It holds the
 * running totals of the weights, followed by the addresses. `SECTION` describes their order.
 * If `hasPeerRanges`, one `PEER_RANGE` for each address precedes the table.
 */
export function buildAddressTable(
  builder: BlockBuilder,
  addresses: readonly WeightedAddress[],
  hasPeerRanges: boolean,
): number {
  const sorted = addresses.length < 2 ? addresses : sortAddresses(addresses)
  builder.align()
  if (hasPeerRanges) buildPeerRanges(builder, sorted)
  const table = builder.skip(sorted.length * 8)
  let at = table
  let sum = 0
  for (const { weight } of sorted) {
    sum += weight
    builder.setFloat64(at, sum)
    at += 8
  }
  for (const { host } of sorted) pushAddress(builder, host)
  return table
}

function sortAddresses(addresses: readonly WeightedAddress[]): readonly WeightedAddress[] {
  return addresses
    .map((address) => ({ address, value: sortKeyOf(address.host) }))
    .sort((a, b) => compareShares(a.address, b.address) || (a.value < b.value ? -1 : 1))
    .map(({ address }) => address)
}

/** Returns a key that sorts the addresses of one family by their numeric value. */
function sortKeyOf(host: string): number | string {
  const v4 = ipv4ToNumber(host)
  if (v4 >= 0) return v4
  const parsed = parseNonIPv4Host(host)
  return parsed.family === 6 ? parsed.octets.toHex() : host
}

/** Returns 0 if two addresses are peers. */
function compareShares(a: WeightedAddress, b: WeightedAddress): number {
  return a.part - b.part || a.weight - b.weight
}

function buildPeerRanges(builder: BlockBuilder, sorted: readonly WeightedAddress[]): void {
  const ranges = builder.skip(sorted.length * PEER_RANGE.SIZE)
  let from = 0
  for (const [i, address] of sorted.entries()) {
    const next = sorted[i + 1]
    if (next !== undefined && compareShares(address, next) === 0) continue
    for (let peer = from; peer <= i; peer++) {
      builder.setInt32(ranges + peer * PEER_RANGE.SIZE + PEER_RANGE.FROM, from)
      builder.setInt32(ranges + peer * PEER_RANGE.SIZE + PEER_RANGE.TO, i + 1)
    }
    from = i + 1
  }
}
