import { hasPrefix } from '../../../kernel/ip.ts'
import type { DnsClient } from '../message/client.ts'
import { ClientNetworks } from './client-networks.ts'
import type { ClientSubnet } from './client-subnet.ts'
import type { PrefixEntry } from './prefix-match.ts'

export type Network = Pick<PrefixEntry, 'octets' | 'bits'>

/**
 * The client networks of a split-horizon view. Only clients in these networks can resolve the
 * view's namespaces.
 */
export interface ViewAcl {
  readonly networks: readonly Network[]
}

const NONE: readonly number[] = []

/**
 * Finds the split-horizon views whose networks contain the current client. One instance per thread,
 * allocation-free.
 */
export class ViewMatcher {
  readonly #client: DnsClient
  readonly #networks: ClientNetworks
  /**
   * For each configured network, the numbers of the views that its clients may see. Includes views
   * that list a wider network containing it.
   */
  readonly #viewIds: readonly (readonly number[])[]

  constructor(views: readonly ViewAcl[], client: DnsClient, subnet: ClientSubnet) {
    const all = views.flatMap(({ networks }) => networks)
    this.#client = client
    this.#networks = new ClientNetworks(
      all.map(({ octets, bits }, value) => ({ octets, bits, value })),
      client,
      subnet,
    )
    this.#viewIds = all.map((network) =>
      views.flatMap(({ networks }, i) => {
        return networks.some((other) => isInside(network, other)) ? [i + 1] : []
      }),
    )
  }

  /**
   * Returns the numbers, starting at 1, of the split-horizon views that the current client may see.
   * If the client is identified by EDNS Client Subnet, also updates the scope prefix length for the
   * response.
   */
  find(): readonly number[] {
    if (this.#client.isViewHidden) return NONE
    const viewIds = this.#viewIds[this.#networks.find()] ?? NONE
    return this.#networks.isUnambiguous ? viewIds : NONE
  }
}

/** Returns true if every address of `inner` is in `outer`. */
export function isInside(inner: Network, outer: Network): boolean {
  if (inner.octets.length !== outer.octets.length || inner.bits < outer.bits) return false
  return hasPrefix(inner.octets, outer.octets, outer.bits)
}
