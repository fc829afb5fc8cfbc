import { findMixedListWarning } from '../../core/dns/forward/private-servers.ts'
import type { Settings } from './settings.ts'

/** One busy client commonly has this many lookups in progress. */
const ORDINARY_BURST = 100

/** Returns the zone of services that contains a domain. No name in such a zone is forwarded. */
export function findServiceZone({ zone }: Settings['dns'], domain: string): string | undefined {
  return zone.find((apex) => `.${domain}`.endsWith(`.${apex}`))
}

/** Yields the forwarding settings that are valid, but probably do not do what was meant. */
export function* findForwardWarnings({
  dns,
}: Settings): Iterable<readonly [key: string, text: string]> {
  for (const [domain, servers] of [['.', dns.forward] as const, ...dns.forwardZones]) {
    const key = domain === '.' ? 'dns.forward' : 'dns.forward_zones'
    const zone = findServiceZone(dns, domain)
    const mixed = dns.forwardOrder === 'fastest' ? findMixedListWarning(servers) : undefined
    if (zone !== undefined)
      yield [key, `the rule for ${domain} has no effect, because ${zone} is the zone of services`]
    else if (mixed !== undefined) yield [key, `${mixed}; remove dns.forward_order`]
    const isTrusted = (server: string): boolean => dns.forwardTrusted.includes(server)
    const fromFile = domain === '.' && dns.resolvConf !== undefined ? 'dns.resolv_conf' : undefined
    const other = servers.find((server) => !isTrusted(server)) ?? fromFile
    if (other !== undefined && servers.some(isTrusted)) {
      const risk = `${other} is not in dns.forward_trusted, and gets names that fail validation`
      yield [key, `${risk}; let the validating server ask the fallbacks`]
    }
  }
  const listed = new Set([dns.forward, ...dns.forwardZones.values()].flat())
  for (const server of dns.resolvConf === undefined ? dns.forwardTrusted : []) {
    if (!listed.has(server))
      yield ['dns.forward_trusted', `${server} has no effect, because Cairn does not forward to it`]
  }
  const limits = {
    'dns.forward_per_client_max': dns.forwardPerClientMax,
    // The threads divide this limit, and one client's burst can reach a single thread.
    'dns.forward_in_flight_max': Math.ceil(dns.forwardInFlightMax / dns.workers),
  }
  for (const [key, limit] of Object.entries(limits)) {
    if (limit < ORDINARY_BURST)
      yield [key, `a burst of more than ${limit} new names can get SERVFAIL; raise the limit`]
  }
}

/** Returns a warning for each rule whose whole domain is answered from a zone file. */
export function findShadowedRules(
  { forwardZones }: Settings['dns'],
  zones: readonly string[],
): readonly string[] {
  return zones
    .filter((zone) => forwardZones.has(zone))
    .map((zone) => `dns.forward_zones: the rule for ${zone} has no effect beside its zone file`)
}

/**
 * Returns a warning for each subdomain that a zone file delegates, and that hosts cannot resolve
 * through this server. `delegations` maps such subdomains to their parent zones.
 */
export function findUnforwardedDelegations(
  dns: Settings['dns'],
  zones: readonly string[],
  delegations: ReadonlyMap<string, string>,
): readonly string[] {
  // Without forwarding, the clients are resolvers, which follow a referral.
  if (dns.forward.length + dns.forwardZones.size === 0 && dns.resolvConf === undefined) return []
  const served = [...zones, ...dns.zone, ...dns.reverseZones, ...dns.forwardZones.keys()]
  const isCovered = (child: string, parent: string): boolean =>
    served.some((domain) => domain.length > parent.length && `.${child}`.endsWith(`.${domain}`))
  return [...delegations]
    .filter(([child, parent]) => !isCovered(child, parent))
    .map(
      ([child, parent]) =>
        `dns.forward_zones: ${parent} delegates ${child} to other servers, ` +
        'so hosts can resolve its names only if it has a rule',
    )
}
