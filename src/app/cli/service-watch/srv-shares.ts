/** The steps from SRV records to weighted addresses, for a watched name and for its hosts. */
import { parseIpAddress } from '../../../kernel/address.ts'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'
import type { DnsAnswer, DnsRecord } from './dns-connection.ts'

const LOOKUP_CONCURRENCY = 8
/** RFC 2782 gives a weight of 0 "a very small chance". Here it is 1% of the largest weight. */
const ZERO_WEIGHT_FRACTION = 0.01

/** The fraction of a host's traffic that each of its addresses gets. Empty if it has none. */
export type AddressShares = ReadonlyMap<string, number>

/** The value is undefined if nobody could tell the host's addresses. */
type SharesByHost = ReadonlyMap<string, AddressShares | undefined>

export interface Endpoint {
  readonly address: string
  readonly port: number
  readonly weight: number
}

/** Also drops the records that name no server. nginx would reject a whole file for port 0. */
export function withBestPriority(records: readonly DnsRecord[]): readonly DnsRecord[] {
  const usable = records.filter(({ data, port }) => data !== '' && data !== '.' && port > 0)
  const best = usable.reduce((min, { priority }) => Math.min(min, priority), Infinity)
  return usable.filter(({ priority }) => priority === best)
}

/** Takes each target's addresses from the answer, or else from `lookUp`. */
export async function findAddresses(
  records: readonly DnsRecord[],
  answer: DnsAnswer,
  lookUp: (host: string) => Promise<AddressShares | undefined>,
): Promise<SharesByHost> {
  const included = Map.groupBy(answer.addresses, ({ name }) => name)
  const found = new Map<string, AddressShares | undefined>()
  const targets = [...new Set(records.map(({ data }) => data))]
  await forEachConcurrent(targets, LOOKUP_CONCURRENCY, async (target) => {
    const own = included.get(target)
    found.set(target, own === undefined ? await lookUp(target) : equalShares(own))
  })
  return found
}

/**
 * Divides each record's weight among its host's addresses. The result has a fixed order, because
 * the rounding of a later sum must not depend on the random order of the records.
 */
export function divideWeights(records: readonly DnsRecord[], byHost: SharesByHost): Endpoint[] {
  const largest = records.reduce((max, { weight }) => Math.max(max, weight), 1)
  const endpoints = records.flatMap(({ data: host, port, weight }) =>
    Array.from(byHost.get(host) ?? [], ([address, share]) => {
      return { address, port, weight: (weight || largest * ZERO_WEIGHT_FRACTION) * share }
    }),
  )
  return endpoints.toSorted((a, b) => a.weight - b.weight)
}

/** Gives each valid address among some records the same share. */
export function equalShares(records: readonly Pick<DnsRecord, 'data'>[]): AddressShares {
  const addresses = new Set(records.flatMap(({ data }) => parseIpAddress(data) ?? []))
  return toShares(Array.from(addresses, (address) => ({ address, weight: 1 })))
}

/** A host that has an IPv4 address gets no IPv6 address, to which the proxy may have no route. */
export function toShares(all: readonly Omit<Endpoint, 'port'>[]): AddressShares {
  const ipv4 = all.filter(({ address }) => !address.includes(':'))
  const used = ipv4.length > 0 ? ipv4 : all
  const total = used.reduce((sum, { weight }) => sum + weight, 0)
  const shares = new Map<string, number>()
  for (const { address, weight } of used)
    shares.set(address, (shares.get(address) ?? 0) + weight / total)
  return shares
}
