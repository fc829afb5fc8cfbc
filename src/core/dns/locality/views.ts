import { hasPrefix } from '../../../kernel/ip.ts'
import { AddressSet } from '../message/address-set.ts'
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

/**
 * Says who may see the names outside the zones. A thread's responders share one such object. Its
 * owner replaces a whole list to change it, which the next query notices.
 */
export interface Visibility {
  /** The view with the number n is at index n − 1. An unused number has no networks. */
  views: readonly ViewAcl[]
  /**
   * The networks of the nearby clients in CIDR notation. Only they see the records outside zones,
   * and the services of the namespaces without a view. If absent, every client is nearby.
   */
  nearby?: readonly string[] | undefined
}

const NONE: readonly number[] = []

/**
 * Finds out what the current client may see: whether it is nearby, and which split-horizon views
 * contain it. One instance per responder. Allocates only after the `Visibility` has changed.
 */
export class ViewMatcher {
  readonly #visibility: Visibility
  readonly #client: DnsClient
  readonly #subnet: ClientSubnet
  #index: ViewIndex | undefined
  /** The list from which `#nearby` was built. */
  #nearbyList: Visibility['nearby']
  #nearby: AddressSet | undefined

  constructor(visibility: Visibility | undefined, client: DnsClient, subnet: ClientSubnet) {
    this.#visibility = visibility ?? { views: [] }
    this.#client = client
    this.#subnet = subnet
  }

  get hasViews(): boolean {
    return this.#visibility.views.length > 0
  }

  /**
   * True if the query's source address is nearby. EDNS Client Subnet does not count, as for
   * forwarding, because every answer would then have to be cached separately for each subnet.
   */
  get isNearby(): boolean {
    const { sight } = this.#client
    if (sight === 'everything' || sight === 'only_zones') return sight === 'everything'
    return this.nearby?.has(this.#client) ?? true
  }

  /** The nearby networks. Undefined if every client is nearby. */
  get nearby(): AddressSet | undefined {
    const list = this.#visibility.nearby
    if (list !== this.#nearbyList) {
      this.#nearbyList = list
      this.#nearby = list && new AddressSet(list)
    }
    return this.#nearby
  }

  /**
   * Returns the numbers, starting at 1, of the split-horizon views that the current client may see.
   * If the client is identified by EDNS Client Subnet, also updates the scope prefix length for the
   * response.
   */
  find(): readonly number[] {
    const { views } = this.#visibility
    if (views.length === 0) return NONE
    if (this.#index?.views !== views) this.#index = indexViews(views, this.#client, this.#subnet)
    const { networks, viewIds, allIds } = this.#index
    const { sight } = this.#client
    if (sight !== 'own') return sight === 'everything' ? allIds : NONE
    const found = viewIds[networks.find()] ?? NONE
    return networks.isUnambiguous ? found : NONE
  }
}

interface ViewIndex {
  /** The list from which the other fields were built. */
  readonly views: readonly ViewAcl[]
  /** Finds the index in `viewIds` of the narrowest network that contains the client. */
  readonly networks: ClientNetworks
  /**
   * For each configured network, the numbers of the views that its clients may see. Includes views
   * that list a wider network containing it.
   */
  readonly viewIds: readonly (readonly number[])[]
  readonly allIds: readonly number[]
}

function indexViews(views: readonly ViewAcl[], client: DnsClient, subnet: ClientSubnet): ViewIndex {
  const all = views.flatMap(({ networks }) => networks)
  const entries = all.map(({ octets, bits }, value) => ({ octets, bits, value }))
  const viewIds = all.map((network) =>
    views.flatMap(({ networks }, i) => {
      return networks.some((other) => isInside(network, other)) ? [i + 1] : []
    }),
  )
  const allIds = views.map((_, i) => i + 1)
  return { views, networks: new ClientNetworks(entries, client, subnet), viewIds, allIds }
}

/** Returns true if every address of `inner` is in `outer`. */
export function isInside(inner: Network, outer: Network): boolean {
  if (inner.octets.length !== outer.octets.length || inner.bits < outer.bits) return false
  return hasPrefix(inner.octets, outer.octets, outer.bits)
}
