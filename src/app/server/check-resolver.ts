import type { CheckResolver } from '../../adapters/probes/network-prober.ts'
import type { ForwardingResponse } from '../../api/dns.ts'

/**
 * Returns a resolver that believes no denial while one of Cairn's upstream servers is down. The
 * host's name server may be Cairn itself, and the denial that of a fallback.
 */
export function createCheckResolver(
  resolver: CheckResolver,
  forwarding: () => Promise<Pick<ForwardingResponse, 'servers'>>,
): CheckResolver {
  let reading: Promise<boolean> | undefined
  const areUpstreamsUp = (): Promise<boolean> =>
    (reading ??= forwarding()
      .then(({ servers }) => servers.every(({ state }) => state !== 'silent'))
      .catch(() => false)
      .finally(() => (reading = undefined)))
  return {
    resolve: (host) => resolver.resolve(host),
    isDenied: async (host) => (await resolver.isDenied(host)) && areUpstreamsUp(),
  }
}
