import { NOTFOUND, NOTIMP, REFUSED, Resolver, SERVFAIL, TIMEOUT } from 'node:dns/promises'
import { readFile } from 'node:fs/promises'
import { isIP, type LookupFunction } from 'node:net'
import { hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import type { EngineClock } from '../../engine/ports.ts'
import { expandName, parseHosts, parseSearchRules, type SearchRules } from './host-files.ts'

/** How long the contents of the hosts file and of resolv.conf are reused. */
const RELOAD_MS = 5_000
const QUERY_OPTIONS = { timeout: 1_000, tries: 2 }
/** How long to wait for AAAA records once A records have arrived (compare RFC 8305 §3). */
const RESOLUTION_DELAY_MS = 50
/** Maximum number of names that are being resolved. Further lookups fail at once. */
const LOOKUPS_MAX = 2_000
/** Maximum number of addresses per name and address family. */
const ADDRESSES_MAX = 8
/** The responses after which glibc asks the next name server. c-ares does not. */
const SERVER_ERRORS: ReadonlySet<unknown> = new Set([SERVFAIL, REFUSED, NOTIMP])

/** Where the resolver's configuration comes from. */
export interface ResolverSources {
  readonly hostsFile: string
  readonly resolvConf: string
  /** Replaces the name servers of `/etc/resolv.conf`, which c-ares reads by itself. */
  readonly servers?: readonly string[]
}

const SYSTEM: ResolverSources = { hostsFile: '/etc/hosts', resolvConf: '/etc/resolv.conf' }

interface ResolverConfig {
  readonly hostsText: string
  readonly resolvText: string
  readonly hosts: ReadonlyMap<string, readonly string[]>
  readonly search: SearchRules
  /** A resolver for all name servers, one for all but the first, and so on. */
  readonly dns: readonly Resolver[]
  /** A resolver for the first name server alone. */
  readonly preferred: Resolver
}

/**
 * Resolves host names from the hosts file, then through DNS with the search list. `getaddrinfo`
 * is not used: libuv runs only two such calls at a time and cannot cancel them, so two names with
 * an unresponsive name server would delay all others.
 */
export class HostResolver {
  readonly #clock: Pick<EngineClock, 'now'>
  readonly #sources: ResolverSources
  readonly #lookups = new Map<string, Promise<readonly string[]>>()
  #config: Promise<ResolverConfig> | undefined
  #reloadAt = 0

  constructor(clock: Pick<EngineClock, 'now'>, sources: ResolverSources = SYSTEM) {
    this.#clock = clock
    this.#sources = sources
  }

  /**
   * Returns a host's addresses, IPv4 first, or an empty list if it cannot be resolved. Concurrent
   * lookups of one name share their queries, and results are not cached.
   */
  async resolve(host: string): Promise<readonly string[]> {
    if (isIP(host) !== 0) return [host]
    const name = host.toLowerCase()
    const { hosts, search, dns } = await this.#currentConfig()
    const listed = hosts.get(name.replace(/\.$/, ''))
    if (listed !== undefined) return limitAddresses(listed)
    // `localhost` is never resolved through DNS (RFC 6761).
    if (name === 'localhost') return ['127.0.0.1', '::1']
    let lookup = this.#lookups.get(name)
    if (lookup === undefined && this.#lookups.size < LOOKUPS_MAX) {
      lookup = queryNames(dns, expandName(name, search)).finally(() => this.#lookups.delete(name))
      this.#lookups.set(name, lookup)
    }
    return (await lookup) ?? []
  }

  /**
   * Returns true if the first name server answers NXDOMAIN for every name of the search list. A
   * later server may be a public fallback, which denies all internal names.
   */
  async isDenied(host: string): Promise<boolean> {
    const { search, preferred } = await this.#currentConfig()
    if (this.#lookups.size >= LOOKUPS_MAX) return false
    const names = expandName(host.toLowerCase(), search)
    const answers = await Promise.all(names.map((name) => preferred.resolve4(name).catch(codeOf)))
    return answers.every((answer) => answer === NOTFOUND)
  }

  #currentConfig(): Promise<ResolverConfig> {
    if (this.#config === undefined || this.#clock.now() >= this.#reloadAt) {
      this.#reloadAt = Number.POSITIVE_INFINITY
      this.#config = this.#load(this.#config).finally(() => {
        this.#reloadAt = this.#clock.now() + RELOAD_MS
      })
    }
    return this.#config
  }

  async #load(loaded: Promise<ResolverConfig> | undefined): Promise<ResolverConfig> {
    const { hostsFile, resolvConf, servers } = this.#sources
    const previous = await loaded
    const [hostsText, resolvText] = await Promise.all([
      readFile(hostsFile, 'utf8').catch(() => previous?.hostsText ?? ''),
      readFile(resolvConf, 'utf8').catch(() => previous?.resolvText ?? ''),
    ])
    if (hostsText === previous?.hostsText && resolvText === previous.resolvText) return previous
    const dns = createResolvers(servers)
    const search = parseSearchRules(resolvText, hostname())
    const preferred = new Resolver(QUERY_OPTIONS)
    preferred.setServers(dns[0]?.getServers().slice(0, 1) ?? [])
    return { hostsText, resolvText, hosts: parseHosts(hostsText), search, dns, preferred }
  }
}

/**
 * Returns a `lookup` option for `net.connect` that yields exactly these addresses, so that a
 * connection cannot use an address that the egress policy has not seen. It requires
 * `autoSelectFamily`, which tries the addresses in turn.
 */
export function fixedLookup(addresses: readonly string[]): LookupFunction {
  const entries = addresses.map((address) => ({ address, family: isIP(address) }))
  return (_host, _options, callback) => process.nextTick(callback, null, entries)
}

function createResolvers(servers: readonly string[] | undefined): readonly Resolver[] {
  const resolver = new Resolver(QUERY_OPTIONS)
  if (servers !== undefined) resolver.setServers(servers)
  const remaining = resolver.getServers().slice(1)
  return [resolver, ...(remaining.length === 0 ? [] : createResolvers(remaining))]
}

/** Returns the addresses of the first name that has any. Like glibc, it stops at a timeout. */
async function queryNames(
  dns: readonly Resolver[],
  names: readonly string[],
): Promise<readonly string[]> {
  for (const name of names) {
    const pendingV6 = queryAddresses(dns, name, 'resolve6')
    const v4 = await queryAddresses(dns, name, 'resolve4')
    const hasV4 = v4 !== undefined && v4.length > 0
    const v6 = await (hasV4 ? Promise.race([pendingV6, sleep(RESOLUTION_DELAY_MS, [])]) : pendingV6)
    const addresses = [...(v4 ?? []), ...(v6 ?? [])]
    if (addresses.length > 0 || v4 === undefined) return limitAddresses(addresses)
  }
  return []
}

/** Returns undefined if the query times out, and an empty list after any other error. */
async function queryAddresses(
  [dns, ...remaining]: readonly Resolver[],
  name: string,
  method: 'resolve4' | 'resolve6',
): Promise<readonly string[] | undefined> {
  try {
    return (await dns?.[method](name)) ?? []
  } catch (error) {
    const code = codeOf(error)
    if (SERVER_ERRORS.has(code)) return queryAddresses(remaining, name, method)
    return code === TIMEOUT ? undefined : []
  }
}

function codeOf(error: unknown): unknown {
  return error instanceof Error && 'code' in error ? error.code : undefined
}

function limitAddresses(addresses: readonly string[]): readonly string[] {
  const unique = [...new Set(addresses)]
  return [4, 6].flatMap((family) =>
    unique.filter((address) => isIP(address) === family).slice(0, ADDRESSES_MAX),
  )
}
