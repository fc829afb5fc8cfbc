/**
 * Turns the SRV answer for a name into a list that a proxy can use as it is:
 *
 * 1. Only the best priority stays, because nginx's `backup` does not work with `hash`.
 * 2. Each target becomes addresses, so that the proxy can reload without DNS.
 * 3. The weights become small integers.
 * 4. The list is sorted, so that the order of the records cannot cause a reload.
 *
 * A list holds only numbers and parsed IP addresses. No text of a response can reach a file.
 */

import { formatAddress } from '../../../kernel/address.ts'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'
import type { Ask, DnsAnswer, DnsRecord, NoAnswer } from './dns-connection.ts'
import { addressesOf, type HostAddresses } from './host-addresses.ts'
import { toSmallWeights } from './small-weights.ts'

const LOOKUP_CONCURRENCY = 8
/** RFC 2782 gives a weight of 0 "a very small chance". Here it is 1% of the largest weight. */
const ZERO_WEIGHT_FRACTION = 0.01

export interface Upstream {
  readonly address: string
  readonly port: number
  readonly weight: number
}

export interface UpstreamList {
  readonly upstreams: readonly Upstream[]
  /** What the operator should know about the list, such as that it is empty. */
  readonly warnings: readonly string[]
}

export async function readList(
  name: string,
  ask: Ask,
  hosts: HostAddresses,
): Promise<UpstreamList | NoAnswer> {
  const answer = await ask(name, 'SRV')
  if ('problem' in answer) return answer
  const records = withBestPriority(answer.records)
  if (records.length === 0) {
    const why = answer.isUnknown ? 'does not exist' : 'has no instance in DNS'
    return { upstreams: [], warnings: [`${name} ${why}, so its list is empty`] }
  }
  const addresses = await findAddresses(records, answer, (host) => hosts.find(host, ask))
  const upstreams = toUpstreams(records, addresses)
  const missing = [...addresses].filter(([, found]) => (found ?? []).length === 0)
  const isUncertain = missing.some(([, found]) => found === undefined)
  if (upstreams.length === 0 && isUncertain) return { problem: 'its hosts cannot be looked up' }
  const warnings = missing.map(([host, found]) => {
    const why = found === undefined ? 'cannot be looked up' : 'does not exist'
    return `the host ${JSON.stringify(host)} of ${name} ${why}, and is left out`
  })
  return { upstreams, warnings }
}

/** Also drops the records that name no server. nginx would reject a whole file for port 0. */
function withBestPriority(records: readonly DnsRecord[]): readonly DnsRecord[] {
  const usable = records.filter(({ data, port }) => data !== '' && data !== '.' && port > 0)
  const best = usable.reduce((min, { priority }) => Math.min(min, priority), Infinity)
  return usable.filter(({ priority }) => priority === best)
}

type AddressesByHost = ReadonlyMap<string, readonly string[] | undefined>

async function findAddresses(
  records: readonly DnsRecord[],
  answer: DnsAnswer,
  lookUp: (host: string) => Promise<readonly string[] | undefined>,
): Promise<AddressesByHost> {
  const included = Map.groupBy(answer.addresses, ({ name }) => name)
  const found = new Map<string, readonly string[] | undefined>()
  const targets = [...new Set(records.map(({ data }) => data))]
  await forEachConcurrent(targets, LOOKUP_CONCURRENCY, async (target) => {
    const own = included.get(target)
    found.set(target, own === undefined ? await lookUp(target) : addressesOf(own))
  })
  return found
}

/** A host's weight is divided among its addresses. Records for one address and port add up. */
function toUpstreams(records: readonly DnsRecord[], byHost: AddressesByHost): readonly Upstream[] {
  const largest = records.reduce((max, { weight }) => Math.max(max, weight), 1)
  const byEndpoint = new Map<string, Upstream>()
  for (const { data: host, port, weight } of records) {
    const addresses = byHost.get(host) ?? []
    const share = (weight || largest * ZERO_WEIGHT_FRACTION) / addresses.length
    for (const address of addresses) {
      const endpoint = formatAddress(address, port)
      const earlier = byEndpoint.get(endpoint)?.weight ?? 0
      byEndpoint.set(endpoint, { address, port, weight: earlier + share })
    }
  }
  const sorted = [...byEndpoint].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, each]) => each)
  const weights = toSmallWeights(sorted.map(({ weight }) => weight))
  return sorted.map(({ address, port }, index) => ({ address, port, weight: weights[index] ?? 1 }))
}
