/** Checks of the path that programs on this host use: the C library and its resolvers. */
import { setTimeout as sleep } from 'node:timers/promises'
import { formatAddress } from '../../../kernel/address.ts'
import { isLoopbackOnly } from '../../server/listen-addresses.ts'
import type { Probe } from './direct-checks.ts'
import { describeResponse, hasRecords, queryDns, sampleAnswers } from './dns-query.ts'
import type { DnsAddress, DnsResponse } from './dns-query.ts'
import { describeCause, fail, ok, skip, warn, type Finding } from './finding.ts'
import type { HostConfig } from './host-config.ts'
import { checkShares } from './share-checks.ts'
import { formatCommand } from '../../../kernel/command-line.ts'

const SYSTEMD_RESOLVED = '127.0.0.53'
const RECIPES = 'See docs/dns/integrations.md.'
/** Resolvers count whole seconds, so a cached answer with TTL 0 is stale only after this time. */
const EXPIRY_MS = 1_100
const DEFAULT_OUTSIDE = 'example.com'
/**
 * A cache is reported if all of these answers start with one address, while the server's answers
 * start with it at most `SHARE_MAX` of the time. By chance, that happens once in 50,000 runs.
 */
const SAMPLES = 40
const SHARE_MAX = 0.7

export interface DnsSetup {
  readonly zone: string
  readonly server: DnsAddress
  /** The members' own addresses, to recognize a resolver that is Cairn itself. */
  readonly members: readonly DnsAddress[]
  /** Undefined if the server's DNS port does not respond. */
  readonly probe: Probe | undefined
  readonly host: HostConfig
}

/** Checks the host's configuration files. `name` is the name that the user passed. */
export function checkHost({ host, zone }: DnsSetup, name: string | undefined): Finding {
  if (!host.usesDns) {
    const message = 'programs send no DNS queries, because /etc/nsswitch.conf does not list dns'
    return fail('host', message, 'Add dns to the line that starts with "hosts:".')
  }
  if (!host.isReadableByAll) {
    const message = 'ordinary users cannot read /etc/resolv.conf, so their programs do not use it'
    return fail('host', message, 'Run: chmod 644 /etc/resolv.conf')
  }
  const pinned = [...host.hosts.keys()].filter((key) => key === name || key.endsWith(`.${zone}`))
  if (pinned.length > 0) {
    const report = name !== undefined && pinned.includes(name) ? fail : warn
    const message = `/etc/hosts overrides DNS for ${pinned.slice(0, 5).join(', ')}`
    return report('host', message, 'Remove these names from /etc/hosts.')
  }
  return ok('host', `${host.file} lists ${host.zoneResolvers.map(nameOf).join(', ')}`)
}

/** Checks each resolver, and the answers of each resolver that reaches the zone. */
export async function checkResolvers(setup: DnsSetup): Promise<readonly Finding[]> {
  const findings = await Promise.all(
    setup.host.zoneResolvers.map(async (resolver, index): Promise<readonly Finding[]> => {
      const finding = await checkResolver(resolver, setup)
      if (finding.status === 'ok') return [finding, ...(await checkAnswers(resolver, setup))]
      if (index === 0 || setup.host.isRotating) return [finding]
      const advice = `Lookups fail when they fall back to this resolver. ${finding.advice}`
      return [warn('resolver', finding.message, advice)]
    }),
  )
  return findings.flat()
}

async function checkResolver(resolver: DnsAddress, setup: DnsSetup): Promise<Finding> {
  const { zone, probe } = setup
  const query = probe?.query ?? { name: zone, type: 'SOA' }
  const [udp, tcp] = await Promise.all([
    queryDns(resolver, query),
    queryDns(resolver, query, 'tcp'),
  ])
  const subject = nameOf(resolver)
  if (udp.rcode === undefined) {
    const advice = `Start it, allow UDP port ${resolver.port}, or edit ${setup.host.file}.`
    return fail('resolver', `${subject} ${describeCause(udp.cause)}`, advice)
  }
  if (hasRecords(udp)) {
    if (hasRecords(tcp)) return ok('resolver', `${subject} resolves ${query.name}, UDP and TCP`)
    const advice = `Allow TCP port ${resolver.port}. Large answers require TCP.`
    return fail('resolver', `${subject} resolves ${query.name} over UDP, but not over TCP`, advice)
  }
  const message = `${subject} returns ${describeResponse(udp)} for ${query.name}`
  if (hasRecords(await queryDns(resolver, { ...query, isCheckingDisabled: true }))) {
    const advice = `Exempt the zone ${zone} from DNSSEC validation. ${RECIPES}`
    return fail('resolver', `${message}, because DNSSEC validation fails`, advice)
  }
  if (!hasRecords(await queryDns(resolver, { name: zone, type: 'SOA' }))) {
    return fail('resolver', message, forwardingAdvice(resolver, setup))
  }
  if (udp.rcode !== 'NOERROR' && !query.name.endsWith(`.${zone}`)) {
    const target = forwardingTarget(resolver, setup.server)
    const advice = `Make this resolver forward that name's domain to ${target}. ${RECIPES}`
    return fail('resolver', message, advice)
  }
  const advice =
    udp.rcode === 'NOERROR'
      ? `Exempt the zone from DNS rebinding protection: rebind-domain-ok=/${zone}/ in dnsmasq, ` +
        'private-domain in Unbound.'
      : "Flush the resolver's cache, and check that DNS views allow the resolver's address."
  return fail('resolver', `${message}, although it reaches the zone`, advice)
}

function forwardingAdvice(resolver: DnsAddress, { zone, server }: DnsSetup): string {
  const address = formatAddress(server.host, server.port)
  if (process.platform === 'darwin') {
    return `Write "nameserver ${server.host}" and "port ${server.port}" to /etc/resolver/${zone}.`
  }
  if (resolver.host === SYSTEMD_RESOLVED) {
    const file = '/etc/systemd/resolved.conf.d/cairn.conf'
    return `Write [Resolve], DNS=${address} and Domains=~${zone} to ${file}. ${RECIPES}`
  }
  const direct = server.port === 53 ? `, or use "nameserver ${server.host}" in resolv.conf` : ''
  const target = forwardingTarget(resolver, server)
  return `Make this resolver forward the zone ${zone} to ${target}${direct}. ${RECIPES}`
}

/** Names the server's address as the resolver sees it. A remote resolver has its own loopback. */
function forwardingTarget(resolver: DnsAddress, server: DnsAddress): string {
  return isLoopbackOnly([server.host]) && !isLoopbackOnly([resolver.host])
    ? `port ${server.port} of this host's network address (see server.listen)`
    : formatAddress(server.host, server.port)
}

async function checkAnswers(resolver: DnsAddress, setup: DnsSetup): Promise<readonly Finding[]> {
  const cache = await checkCache(resolver, setup)
  // A resolver that repeats one answer says nothing about the shares.
  if (setup.probe === undefined || cache.some(({ status }) => status !== 'ok')) return cache
  const { query } = setup.probe
  const subject = nameOf(resolver)
  const shares = await checkShares({ resolver, subject, isCairn: isCairn(resolver, setup), query })
  return [...cache, ...shares]
}

async function checkCache(resolver: DnsAddress, setup: DnsSetup): Promise<readonly Finding[]> {
  const { probe, server, zone } = setup
  if (probe === undefined || isCairn(resolver, setup)) return []
  const { query, response } = probe
  const subject = nameOf(resolver)
  // The TTL of a forwarded answer depends on how long each cache has held the answer.
  if (!response.isAuthoritative) return [skip('cache', `Cairn only forwards ${query.name}`)]
  const ttl = response.records[0]?.ttl ?? 0
  // Some resolvers raise the TTL only in cached responses, and the name is cached by now.
  const { records } = await queryDns(resolver, query)
  const cachedTtl = records[0]?.ttl ?? 0
  if (cachedTtl > ttl) {
    const message = `${subject} raises the TTL of ${query.name} from ${ttl} s to ${cachedTtl} s`
    const advice =
      'Clients miss changes and ignore weights for that long. Remove the minimum TTL: ' +
      'min-cache-ttl in dnsmasq and BIND, cache-min-ttl in Unbound, cache.min_ttl in Knot Resolver.'
    return [fail('cache', message, advice)]
  }
  if (ttl > 0 || !query.name.endsWith(`.${zone}`)) {
    return [ok('cache', `${subject} respects the TTL of ${ttl} s; weights were not checked`)]
  }
  await sleep(EXPIRY_MS)
  // A resolver may only be passing on the mark of a member whose data may be old.
  if ((await queryDns(resolver, query)).isStale && !(await queryDns(server, query)).isStale) {
    const advice = 'Disable use-stale-cache in dnsmasq, or serve-expired in Unbound.'
    return [fail('cache', `${subject} returns stale answers for ${query.name}`, advice)]
  }
  const name = query.name.startsWith('_') ? query.name : `_one.${query.name}`
  const [direct, cached] = await Promise.all([
    sample(server, { ...query, name }),
    sample(resolver, { ...query, name }),
  ])
  const share = direct.filter((data) => data === cached[0]).length / direct.length
  if (cached.length === SAMPLES && new Set(cached).size === 1 && share <= SHARE_MAX) {
    const message = `${subject} always returns ${cached[0]} for ${name}, which defeats weights`
    const advice = `Disable this resolver's cache, or its minimum TTL, for the zone ${zone}.`
    return [fail('cache', message, advice)]
  }
  return [ok('cache', `${subject} respects the TTL of 0`)]
}

/** Returns the first record of consecutive answers. Stops at the first answer without records. */
async function sample(server: DnsAddress, query: Probe['query']): Promise<readonly string[]> {
  const answers = await sampleAnswers(server, query, SAMPLES)
  return answers.map(([first = '']) => first)
}

/**
 * Checks that a name outside Cairn's zones resolves. A network may have no outside DNS at all, so
 * the default name fails the check only if Cairn is the resolver.
 */
export async function checkOutside(
  setup: DnsSetup,
  chosen: string | undefined,
): Promise<readonly Finding[]> {
  if (chosen === 'off') return [skip('outside', 'disabled with --outside off')]
  const name = chosen ?? DEFAULT_OUTSIDE
  const all = await Promise.all(
    setup.host.resolvers.map(async (resolver) => {
      const [response, own] = await Promise.all([
        queryDns(resolver, { name, type: 'A' }),
        queryDns(resolver, { name: setup.zone, type: 'SOA' }),
      ])
      return { resolver, response, isSilent: (response.rcode ?? own.rcode) === undefined }
    }),
  )
  // The check `resolver` reports a silent resolver. Its upstream servers are not the cause.
  const results = all.filter(({ isSilent }) => !isSilent)
  // The C library tries the next resolver after any other result.
  const final = results.find(({ response }) => /^(?:NOERROR|NXDOMAIN)$/.test(response.rcode ?? ''))
  const used = final ?? results[0]
  if (used === undefined) return [skip('outside', 'no resolver responds')]
  const describe = ({ resolver, response }: typeof used): readonly [string, string] => [
    `${nameOf(resolver)} returns ${describeResponse(response)} for ${name}`,
    outsideAdvice(response, name, isCairn(resolver, setup)),
  ]
  if (used.response.rcode !== 'NOERROR') {
    const [message, advice] = describe(used)
    const isRequired = chosen !== undefined || (!final && isCairn(used.resolver, setup))
    const otherwise = 'In a network without outside DNS, use --outside off.'
    return [(isRequired ? fail : warn)('outside', message, `${advice} ${otherwise}`)]
  }
  return results.map((result) => {
    const subject = nameOf(result.resolver)
    if (result.response.rcode === 'NOERROR') return ok('outside', `${subject} resolves ${name}`)
    const [message, advice] = describe(result)
    const risk = `Outside names depend on ${nameOf(used.resolver)}.`
    return warn('outside', message, `${risk} ${advice}`)
  })
}

function outsideAdvice({ rcode, isRecursive }: DnsResponse, name: string, isOwn: boolean): string {
  if (!isOwn || rcode === 'NXDOMAIN') return "Check the resolver's upstream servers."
  return rcode !== undefined && !isRecursive
    ? 'Cairn does not forward queries for this host. Set dns.forward to your upstream DNS ' +
        'servers, and check that dns.recursion_allow includes this host.'
    : `The servers in dns.forward do not respond; ${formatCommand('why', [name])} has details.`
}

function isCairn({ host, port }: DnsAddress, { server, members }: DnsSetup): boolean {
  return [server, ...members].some((member) => member.host === host && member.port === port)
}

export function nameOf({ host, port }: DnsAddress): string {
  if (host === SYSTEMD_RESOLVED) return `systemd-resolved (${host})`
  return `resolver ${port === 53 ? host : formatAddress(host, port)}`
}
