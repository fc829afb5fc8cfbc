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
export const RESOLUTION_DELAY_MS = 50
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
}

export interface HostLookup {
  /** IPv4 first. Empty if the host cannot be resolved. */
  readonly addresses: readonly string[]
  /** True if every name of the search list got NXDOMAIN, from whichever name server. */
  readonly isDenied?: boolean
}

/**
 * Resolves host names from the hosts file, then through DNS with the search list. `getaddrinfo`
 * is not used: libuv runs only two such calls at a time and cannot cancel them, so two names with
 * an unresponsive name server would delay all others.
 */
export class HostResolver {
  readonly #clock: Pick<EngineClock, 'now'>
  readonly #sources: ResolverSources
  readonly #lookups = new Map<string, Promise<HostLookup>>()
  #config: Promise<ResolverConfig> | undefined
  #reloadAt = 0

  constructor(clock: Pick<EngineClock, 'now'>, sources: ResolverSources = SYSTEM) {
    this.#clock = clock
    this.#sources = sources
  }

  /** Returns a host's addresses, IPv4 first, or an empty list if it cannot be resolved. */
  async resolve(host: string): Promise<readonly string[]> {
    return (await this.lookUp(host)).addresses
  }

  /** Looks up a host. Concurrent lookups of one name share their queries. Nothing is cached. */
  async lookUp(host: string): Promise<HostLookup> {
    if (isIP(host) !== 0) return { addresses: [host] }
    const name = host.toLowerCase()
    const { hosts, search, dns } = await this.#currentConfig()
    const listed = hosts.get(name.replace(/\.$/, ''))
    if (listed !== undefined) return { addresses: limitAddresses(listed) }
    // `localhost` is never resolved through DNS (RFC 6761).
    if (name === 'localhost') return { addresses: ['127.0.0.1', '::1'] }
    let lookup = this.#lookups.get(name)
    if (lookup === undefined && this.#lookups.size < LOOKUPS_MAX) {
      lookup = queryNames(dns, expandName(name, search)).finally(() => this.#lookups.delete(name))
      this.#lookups.set(name, lookup)
    }
    return (await lookup) ?? { addresses: [] }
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
    return { hostsText, resolvText, hosts: parseHosts(hostsText), search, dns }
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
async function queryNames(dns: readonly Resolver[], names: readonly string[]): Promise<HostLookup> {
  let isDenied = true
  for (const name of names) {
    const pendingV6 = queryAddresses(dns, name, 'resolve6').then(({ found }) => found)
    const { found: v4, code } = await queryAddresses(dns, name, 'resolve4')
    const hasV4 = v4.length > 0
    const v6 = await (hasV4 ? Promise.race([pendingV6, sleep(RESOLUTION_DELAY_MS, [])]) : pendingV6)
    const addresses = limitAddresses([...v4, ...v6])
    if (addresses.length > 0 || code === TIMEOUT) return { addresses }
    isDenied &&= code === NOTFOUND
  }
  return { addresses: [], isDenied }
}

/** Returns the addresses of one family, or none and the code of the error. */
async function queryAddresses(
  [dns, ...remaining]: readonly Resolver[],
  name: string,
  method: 'resolve4' | 'resolve6',
): Promise<{ readonly found: readonly string[]; readonly code?: unknown }> {
  try {
    return { found: (await dns?.[method](name)) ?? [] }
  } catch (error) {
    const code = codeOf(error)
    return SERVER_ERRORS.has(code) ? queryAddresses(remaining, name, method) : { found: [], code }
  }
}

function codeOf(error: unknown): unknown {
  return error instanceof Error && 'code' in error ? error.code : undefined
}

/** Returns the distinct addresses that a connection may try, IPv4 first. */
export function limitAddresses(addresses: readonly string[]): readonly string[] {
  const unique = [...new Set(addresses)]
  return [4, 6].flatMap((family) =>
    unique.filter((address) => isIP(address) === family).slice(0, ADDRESSES_MAX),
  )
}
