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
import type { Ask, NoAnswer } from './dns-connection.ts'
import type { HostAddresses } from './host-addresses.ts'
import { toSmallWeights } from './small-weights.ts'
import { divideWeights, findAddresses, withBestPriority, type Endpoint } from './srv-shares.ts'

export interface Upstream {
  readonly address: string
  readonly port: number
  readonly weight: number
}

export interface UpstreamList {
  readonly upstreams: readonly Upstream[]
  /** What the operator should know about the list, such as that it is empty. */
  readonly warnings: readonly string[]
  /** True if the server says that its data may be old. */
  readonly isStale: boolean
}

export async function readList(
  name: string,
  ask: Ask,
  hosts: HostAddresses,
): Promise<UpstreamList | NoAnswer> {
  const answer = await ask(name, 'SRV')
  if ('problem' in answer) return answer
  const { isStale = false } = answer
  const records = withBestPriority(answer.records)
  if (records.length === 0) {
    // A resolver that has lost its rule for Cairn's zone denies every service.
    if (!answer.isAuthoritative) return { problem: 'a server without authority denies the name' }
    const why = answer.isUnknown ? 'does not exist' : 'has no instance in DNS'
    return { upstreams: [], warnings: [`${name} ${why}, so its list is empty`], isStale }
  }
  const addresses = await findAddresses(records, answer, (host) => hosts.find(host, ask))
  const upstreams = toUpstreams(divideWeights(records, addresses))
  const missing = [...addresses].filter(([, found]) => (found?.size ?? 0) === 0)
  const isUncertain = missing.some(([, found]) => found === undefined)
  if (upstreams.length === 0 && isUncertain) return { problem: 'its hosts cannot be looked up' }
  const warnings = missing.map(([host, found]) => {
    const why = found === undefined ? 'cannot be looked up' : 'does not exist'
    return `the host ${JSON.stringify(host)} of ${name} ${why}, and is left out`
  })
  return { upstreams, warnings, isStale }
}

/** Records for one address and port add up. */
function toUpstreams(endpoints: readonly Endpoint[]): readonly Upstream[] {
  const byEndpoint = new Map<string, Upstream>()
  for (const { address, port, weight } of endpoints) {
    const endpoint = formatAddress(address, port)
    const earlier = byEndpoint.get(endpoint)?.weight ?? 0
    byEndpoint.set(endpoint, { address, port, weight: earlier + weight })
  }
  const sorted = [...byEndpoint].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, each]) => each)
  const weights = toSmallWeights(sorted.map(({ weight }) => weight))
  return sorted.map(({ address, port }, index) => ({ address, port, weight: weights[index] ?? 1 }))
}
