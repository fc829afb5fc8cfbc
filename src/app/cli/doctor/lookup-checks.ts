/** Checks of what a program on this host experiences when it looks up a name. */
import { randomBytes } from 'node:crypto'
import { lookup } from 'node:dns/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { expandName } from '../../../adapters/resolver/host-files.ts'
import { isLoopbackOnly } from '../../server/listen-addresses.ts'
import { probeName } from './direct-checks.ts'
import { hasRecords } from './dns-query.ts'
import { fail, failureCause, ok, skip, warn, type Finding } from './finding.ts'
import { nameOf, type DnsSetup } from './resolver-checks.ts'

/** Long enough for the C library to pass over two silent resolvers with its default timeout. */
const LOOKUP_TIMEOUT_MS = 12_000
/** The shortest timeout of a resolver is 1 s, so a slower lookup has probably waited for one. */
const SLOW_MS = 1_000
const GUIDE = 'See docs/operations/cluster-clients.md.'

/**
 * Returns the name to check. A single label stands for a service, and a name in the zone is
 * complete, so that a wildcard in a search domain cannot hide a service's failure. Only if there is
 * no such service, returns the first name of the host's search list that has an address.
 */
export async function completeName(
  name: string,
  { zone, server, host }: Pick<DnsSetup, 'zone' | 'server' | 'host'>,
): Promise<string> {
  const fallback = name.includes('.') ? name : `${name}.${zone}`
  if (host.search.length === 0 || name.endsWith(`.${zone}`)) return fallback
  if (!name.includes('.')) {
    const { response } = await probeName(server, fallback)
    if (response.rcode !== 'NXDOMAIN') return fallback
  }
  const candidates = expandName(name, { domains: host.search, ndots: 1 })
  const sources = [server, ...host.resolvers.slice(0, 1)]
  const probes = await Promise.all(
    candidates.flatMap((candidate) => sources.map((source) => probeName(source, candidate))),
  )
  return probes.find(({ response }) => hasRecords(response))?.query.name ?? fallback
}

/**
 * Warns of each search domain that has a wildcard. The C library appends these domains to a name
 * that has no address, and to a short name even before it tries the zone of services.
 */
export async function checkSearchDomains({ zone, host }: DnsSetup): Promise<readonly Finding[]> {
  const [resolver] = host.resolvers
  if (resolver === undefined) return []
  const label = `cairn-${randomBytes(6).toString('hex')}`
  const findings = host.search.map(async (domain): Promise<readonly Finding[]> => {
    const resolves = async (name: string): Promise<boolean> =>
      hasRecords((await probeName(resolver, `${name}.${domain}`)).response)
    if (await resolves(`${label}.${zone}`)) {
      const message = `a wildcard in ${domain} answers for services that have no address`
      const advice = `Remove ${domain} from the search list, or end names with a dot: NAME.${zone}.`
      return [warn('search', message, advice)]
    }
    if (!(await resolves(label))) return []
    const message = `a wildcard in ${domain} can answer for the short names of services`
    return [warn('search', message, `Use full names, such as NAME.${zone}.`)]
  })
  return (await Promise.all(findings)).flat()
}

/** Resolves a name with `getaddrinfo`, which follows nsswitch.conf and the search list. */
export async function checkLookup(name: string | undefined, setup: DnsSetup): Promise<Finding> {
  if (name === undefined) return skip('lookup', 'pass the name of a service to look it up')
  const startedAt = performance.now()
  const result = await Promise.race([
    lookup(name, { all: true }).catch(failureCause),
    sleep(LOOKUP_TIMEOUT_MS, 'timeout', { ref: false }),
  ])
  const ms = Math.round(performance.now() - startedAt)
  if (typeof result === 'string') {
    const message = `programs cannot resolve ${name}: getaddrinfo fails with ${result}`
    return fail('lookup', message, lookupAdvice(name, setup))
  }
  const addresses = result.map(({ address }) => address).slice(0, 5)
  const message = `getaddrinfo returns ${addresses.join(', ')} for ${name} in ${ms} ms`
  if (ms < SLOW_MS) return ok('lookup', message)
  return warn('lookup', message, `Remove resolvers that do not respond from ${setup.host.file}.`)
}

function lookupAdvice(name: string, { zone, host }: DnsSetup): string {
  if (!name.includes('.') && !host.search.includes(zone)) {
    return `Use the name ${name}.${zone}, or add ${zone} to the search line of /etc/resolv.conf.`
  }
  if (/=return\].* (?:dns|resolve)\b/i.test(host.sources)) {
    return `In /etc/nsswitch.conf, "${host.sources}" can end a lookup before DNS. Move dns forward.`
  }
  return 'Check the "hosts:" line of /etc/nsswitch.conf, and restart nscd if it runs.'
}

/** Says what happens to lookups if the host's first resolver fails. */
export function checkFailover({ host, members }: DnsSetup, isCluster: boolean): Finding {
  const [first, second] = host.zoneResolvers
  if (first === undefined) return skip('failover', 'the host has no resolver')
  const isMember = members.some((member) => member.host === first.host)
  if (!isMember && isLoopbackOnly([first.host])) {
    const message = `${nameOf(first)} runs on this host, so its own settings decide the failover`
    return skip('failover', message)
  }
  const share = host.isRotating ? `1 in ${host.zoneResolvers.length} lookups` : 'every lookup'
  const effect =
    second === undefined ? 'lookups fail' : `${share} takes ${host.timeoutSeconds} s longer`
  const message = `if ${nameOf(first)} stops responding, ${effect}`
  // Another address may be a floating one, and a single server leaves no choice.
  if (!isCluster || !isMember) {
    return ok(
      'failover',
      second === undefined ? `there is no second resolver: ${message}` : message,
    )
  }
  return warn('failover', message, `Use a floating address or a local dnsmasq. ${GUIDE}`)
}
