import type { ViewAcl } from '../../core/dns/locality/views.ts'
import type { Network } from './network.ts'
import type { Settings } from './settings.ts'

/** A view's number must fit in the last byte of a name, where 0 stands for no view. */
export const VIEWS_MAX = 255

/**
 * A split-horizon DNS view: a list of client networks, and the namespaces whose names only those
 * clients can resolve.
 */
export interface NamespaceView extends ViewAcl {
  /** Equal for views with the same networks, in any order. */
  readonly id: string
  readonly namespaces: readonly string[]
}

/**
 * Builds the split-horizon DNS views from `dns.namespace_networks`. Namespaces that are restricted
 * to the same client networks share a view. They appear as the setting names them.
 */
export function dnsViewsOf({ dns }: Pick<Settings, 'dns'>): readonly NamespaceView[] {
  const groups = Map.groupBy(dns.namespaceNetworks, ([, networks]) => idOf(networks))
  return Array.from(groups, ([id, group]) => {
    const [[, networks] = [undefined, []]] = group
    return {
      id,
      networks: networks.map(({ octets, bits }) => ({ octets: Uint8Array.from(octets), bits })),
      namespaces: group.map(([key]) => key),
    }
  })
}

function idOf(networks: readonly Network[]): string {
  const ids = networks.map(({ octets, bits }) => `${octets.join('.')}/${bits}`)
  return ids.toSorted().join(' ')
}
