/**
 * Clients can get different answers for one name in two ways: their site may restrict them to its
 * own instances, and a view may hide a namespace from them. Both follow from the client's network,
 * so the settings define a small number of kinds of client.
 */
import { isInside, type Network } from '../dns/locality/views.ts'

/** The clients that get the same answers. */
export interface ClientKind {
  /** The cluster to which `dns.localities` maps the clients, in lower case. */
  readonly site: string | undefined
  /** The IDs of the namespaces that `dns.namespace_networks` hides from them, in lower case. */
  readonly hiddenNamespaces: readonly string[]
}

/** A client that nothing restricts. Without sites and views, every client is of this kind. */
export const UNRESTRICTED_CLIENT: ClientKind = { site: undefined, hiddenNamespaces: [] }

/** A network whose clients belong to a cluster. */
export interface Site extends Network {
  readonly cluster: string
}

interface View {
  readonly networks: readonly Network[]
  readonly namespaces: readonly string[]
}

/** Returns the kinds of the clients in each listed network, and the kind of all other clients. */
export function listClientKinds(
  sites: readonly Site[],
  views: readonly View[],
): readonly ClientKind[] {
  const kindOf = (network: Network | undefined, site: Site | undefined): ClientKind => {
    const isMember = (view: View): boolean =>
      network !== undefined && view.networks.some((outer) => isInside(network, outer))
    const hiddenNamespaces = views.filter((view) => !isMember(view)).flatMap((it) => it.namespaces)
    return { site: site?.cluster.toLowerCase(), hiddenNamespaces }
  }
  // As in DNS, the most specific network decides a client's site.
  const narrowestFirst = sites.toSorted((a, b) => b.bits - a.bits)
  const siteOf = (network: Network): Site | undefined =>
    narrowestFirst.find((site) => isInside(network, site))
  const kinds = [
    kindOf(undefined, undefined),
    ...sites.map((site) => kindOf(site, site)),
    ...views.flatMap((view) => view.networks).map((network) => kindOf(network, siteOf(network))),
  ]
  return [...new Map(kinds.map((kind) => [JSON.stringify(kind), kind])).values()]
}
