import { expandWildcards, type InterfaceAddress } from '../../../adapters/dns/local-addresses.ts'
import type { UpstreamAddress } from '../../../core/dns/forward/upstream-address.ts'
import { AddressSet } from '../../../core/dns/message/address-set.ts'
import type { Settings } from '../../settings/settings.ts'

/** The hosts on which Cairn itself runs. */
interface CairnHosts {
  readonly interfaces: readonly InterfaceAddress[]
  /** The addresses or host names of the cluster's members. */
  readonly members: readonly string[]
}

/**
 * Returns the addresses and networks of the name servers that Cairn knows. They may ask on behalf
 * of other hosts, so their answers get no spare unless they name their client. `servers` are the
 * upstream servers and those of the host's resolv.conf.
 *
 * resolv.conf often lists Cairn itself. Such an entry is left out, because a query from its address
 * comes from an ordinary program on that host. The floating address is always included: a program
 * on its holder asks from that address, but connects to instances from another.
 */
export function listOtherNameServers(
  { dns, server, cluster }: Settings,
  servers: readonly UpstreamAddress[],
  { interfaces, members }: CairnHosts,
): readonly string[] {
  const cairn = new AddressSet([...expandWildcards(server.listen, interfaces), ...members])
  const others = servers.filter(({ address, port }) => {
    return port !== dns.port || !cairn.hasAddress(address)
  })
  const addresses = [...others, ...dns.secondaries].map(({ address }) => address)
  const floating = cluster.floatingAddress === '' ? [] : [cluster.floatingAddress]
  return [...new Set([...addresses, ...floating, ...dns.ecsTrusted.map(({ text }) => text)])]
}
