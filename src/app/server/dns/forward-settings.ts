import { randomBytes } from 'node:crypto'
import type { ResolvConf } from '../../../adapters/dns/forward/resolv-conf.ts'
import type {
  ForwardRouting,
  WorkerForwardSettings,
} from '../../../adapters/dns/forward/worker-settings.ts'
import { isOpenResolver, isPrivateServer } from '../../../core/dns/forward/private-servers.ts'
import { formatUpstream, parseUpstream } from '../../../core/dns/forward/upstream-address.ts'
import type { RouteSettings } from '../../../core/dns/forward/routes.ts'
import { findServiceZone } from '../../settings/forward-warnings.ts'
import { upstreamAddresses } from '../../settings/sections/dns/forward.ts'
import type { Settings } from '../../settings/settings.ts'
import { findSiteNetworks } from './site-networks.ts'

/**
 * Builds the routes from the settings and the content of `dns.resolv_conf`. `attached` lists the
 * networks of the host's addresses, whose servers count as private.
 */
export function buildRouting(
  dns: Settings['dns'],
  file: ResolvConf | undefined,
  attached: readonly string[] = [],
): ForwardRouting {
  const isPrivate = (server: string): boolean =>
    isPrivateServer(parseUpstream(server)?.address ?? '', attached)
  const listed = (servers: readonly string[]): Tiers =>
    tiersOf(servers, dns.forwardOrder !== 'fastest')
  const toRoute = (suffix: string, asListed: Tiers): RouteSettings => {
    const tiers = dns.forwardOrder === 'auto' ? putPrivateFirst(asListed, isPrivate) : asListed
    const servers = upstreamAddresses([...new Set(tiers.flat())]).map(({ address, port }) => {
      const server = formatUpstream({ address, port })
      const tier = tiers.findIndex((each) => each.includes(server))
      const isTrusted = dns.forwardTrusted.includes(server)
      // Only a public server can be listed first and still have moved behind others.
      const isSecondOpinion = server === asListed.flat()[0] && tier > 0 && !isOpenResolver(address)
      return { address, port, tier, isTrusted, isPrivate: isPrivate(server), isSecondOpinion }
    })
    return { suffix, servers }
  }
  const rules = [...dns.forwardZones].filter(
    ([domain]) => findServiceZone(dns, domain) === undefined,
  )
  const fromFile = tiersOf(file?.servers.map(formatUpstream) ?? [], file?.rotates !== true)
  const routes = [
    ...rules.map(([domain, servers]) => toRoute(domain, listed(servers))),
    toRoute('.', [...listed(dns.forward), ...fromFile]),
  ]
  return {
    isEnabled: dns.forward.length > 0 || dns.forwardZones.size > 0 || dns.resolvConf !== undefined,
    routes: routes.filter(({ servers }) => servers.length > 0),
    domains: rules.map(([domain]) => domain),
  }
}

/** Groups of equivalent servers, the preferred group first. */
type Tiers = readonly (readonly string[])[]

function tiersOf(servers: readonly string[], isOrdered: boolean): Tiers {
  return isOrdered ? servers.map((server) => [server]) : [servers]
}

/** Moves the public servers behind all private ones. Both kinds keep their order and groups. */
function putPrivateFirst(tiers: Tiers, isPrivate: (server: string) => boolean): Tiers {
  const privateTiers = tiers.map((tier) => tier.filter(isPrivate))
  const publicTiers = tiers.map((tier) => tier.filter((server) => !isPrivate(server)))
  return [...privateTiers, ...publicTiers].filter((tier) => tier.length > 0)
}

/**
 * Builds the forwarding configuration of each DNS worker. `DnsForwarding` supplies the routes, and
 * `NetworkFollower` the attached networks.
 */
export function forwardData({ dns }: Settings): WorkerForwardSettings {
  return {
    routing: { isEnabled: false, routes: [], domains: [] },
    allow: findSiteNetworks(dns, []).mayForward,
    cacheBytes: Math.floor(dns.cacheBytes / dns.workers),
    staleMs: dns.serveStaleMs,
    ttlMax: dns.cacheTtlMax,
    negativeTtlMax: dns.cacheNegativeTtlMax,
    inFlightMax: Math.ceil(dns.forwardInFlightMax / dns.workers),
    perClientMax: dns.forwardPerClientMax,
    randomizesCase: dns.forwardMixedCase,
    reserved: {
      forwardsPrivateReverse: dns.forwardPrivateReverse,
      forwardsSingleLabels: dns.forwardSingleLabels,
    },
    // With 96 and 128 random bits, neither value can be guessed during the life of the process.
    loop: { label: randomBytes(12).toString('hex'), proof: randomBytes(16).toString('hex') },
  }
}
