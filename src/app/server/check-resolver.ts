import type { CheckResolver } from '../../adapters/probes/network-prober.ts'
import type { ForwardingResponse, ForwardRouteJson } from '../../api/dns.ts'

/**
 * Returns a resolver that believes no denial while one of Cairn's routes has failed over. The
 * host's name server may be Cairn itself, and the denial that of a fallback. Every route counts,
 * because a CNAME can lead to any of them.
 */
export function createCheckResolver(
  resolver: CheckResolver,
  forwarding: () => Promise<Pick<ForwardingResponse, 'routes'>>,
): CheckResolver {
  let reading: Promise<boolean> | undefined
  const trustsDenials = (): Promise<boolean> =>
    (reading ??= forwarding()
      .then(({ routes }) => !routes.some(hasFailedOver))
      .catch(() => false)
      .finally(() => (reading = undefined)))
  return {
    resolve: (host) => resolver.resolve(host),
    isDenied: async (host) => (await resolver.isDenied(host)) && trustsDenials(),
  }
}

/**
 * Returns true if another server answers in place of a preferred one. A route without a working
 * server denies nothing, because its queries get SERVFAIL.
 */
function hasFailedOver({ servers, preferred, down }: ForwardRouteJson): boolean {
  const failures = new Map(down.map(({ server, failure }) => [server, failure]))
  const asked = servers.filter((server) => failures.get(server) !== 'looping')
  const first = asked.filter((server) => preferred.includes(server))
  // If all preferred servers loop, the status does not tell which of the others come first.
  return (
    (first.length > 0 ? first : asked).some((server) => failures.has(server)) &&
    asked.some((server) => !failures.has(server))
  )
}
