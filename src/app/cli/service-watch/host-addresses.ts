/**
 * Finds the addresses of the SRV targets that a response has none for: host names, and the last
 * instances of a large answer. The cases, in the order in which they are tested:
 *
 * 1. **The host is a service, or a CNAME or ALIAS of one.** Its A answer is a random draw, which
 *    would change the list all the time. Its SRV records give all addresses with their weights.
 * 2. **The server returns addresses.** They get equal shares.
 * 3. **The server denies the name with authority.** The host is gone.
 * 4. **The host's own resolver returns addresses.** It is asked because Cairn may not forward.
 * 5. **Nobody can tell**, and the host keeps its last addresses. That includes "not found" from the
 *    host's resolver: when its name server is down, glibc reports the denial of the next source in
 *    nsswitch.conf.
 */
import { lookup } from 'node:dns/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseIpAddress } from '../../../kernel/address.ts'
import { QUERY_TIMEOUT_MS, type Ask, type DnsAnswer, type NoAnswer } from './dns-connection.ts'
import {
  divideWeights,
  equalShares,
  findAddresses,
  toShares,
  withBestPriority,
  type AddressShares,
} from './srv-shares.ts'

/** How long to keep a result that has no TTL: that of the host's resolver, or of a failure. */
const DEFAULT_TTL_S = 5
const HOST_NAME = /^(?=.{1,253}$)[\w-]{1,63}(?:\.[\w-]{1,63})*$/
/** The most services and aliases through which a host may be reached. */
const PATH_MAX = 6
const NO_ADDRESSES: AddressShares = new Map()

interface Lookup {
  /** Empty if the host does not exist, and undefined if nobody could tell. */
  readonly addresses: AddressShares | undefined
  readonly ttl: number
}

/** The host is asked for again in the next round, which may be on another server. */
const UNKNOWN: Lookup = { addresses: undefined, ttl: 0 }

interface Entry {
  addresses: Lookup['addresses']
  expiresAt: number
  isUsed: boolean
}

type ResolveLocally = (host: string) => Promise<readonly { readonly address: string }[]>
type FindHost = (host: string) => Promise<Lookup['addresses']>

export class HostAddresses {
  readonly #entries = new Map<string, Entry>()
  readonly #resolve: ResolveLocally

  constructor(resolve: ResolveLocally = (host) => lookup(host, { all: true })) {
    this.#resolve = resolve
  }

  /** `path` lists the names that have led to the host. A loop among them gives no address. */
  async find(host: string, ask: Ask, path: readonly string[] = []): Promise<Lookup['addresses']> {
    if (!HOST_NAME.test(host) || path.length > PATH_MAX || path.includes(host)) return NO_ADDRESSES
    const entry = this.#entries.get(host) ?? { addresses: undefined, expiresAt: 0, isUsed: true }
    this.#entries.set(host, entry)
    entry.isUsed = true
    if (performance.now() < entry.expiresAt) return entry.addresses
    const findNext: FindHost = (next) => this.find(next, ask, [...path, host])
    const { addresses, ttl } =
      (await lookUp(host, ask, findNext)) ?? (await lookUpLocally(host, this.#resolve))
    entry.addresses = addresses ?? entry.addresses
    entry.expiresAt = performance.now() + ttl * 1_000
    return entry.addresses
  }

  /** Forgets the hosts that nobody has asked for since the last call. */
  forgetUnused(): void {
    for (const [host, entry] of this.#entries) {
      if (entry.isUsed) entry.isUsed = false
      else this.#entries.delete(host)
    }
  }
}

/** Decides cases 1 to 3. Returns undefined if the host's own resolver is to be asked. */
async function lookUp(host: string, ask: Ask, findNext: FindHost): Promise<Lookup | undefined> {
  const answer = await askForAddresses(host, ask)
  if ('problem' in answer && answer.isServerLost) return UNKNOWN
  if (mayBeService(host, answer)) {
    const service = await lookUpService(host, answer, ask, findNext)
    if (service !== undefined) return service
  }
  if ('problem' in answer) return undefined
  const { records, isAuthoritative, canonicalName } = answer
  if (records.length > 0)
    return { addresses: equalShares(records), ttl: Math.min(...records.map(({ ttl }) => ttl)) }
  if (!isAuthoritative) return undefined
  // The server may have authority for a CNAME, and have the denial of its target from upstream.
  return { addresses: canonicalName ? await findNext(canonicalName) : NO_ADDRESSES, ttl: 0 }
}

async function askForAddresses(host: string, ask: Ask): Promise<DnsAnswer | NoAnswer> {
  const answer = await ask(host, 'A')
  const isFinal = 'problem' in answer || answer.records.length > 0 || answer.isUnknown
  return isFinal ? answer : ask(host, 'AAAA')
}

/**
 * Saves the further queries for a forwarded name, and for the name of an address, such as
 * `10-0-0-7.nacos`. A failed lookup proves nothing, because a service may have drawn a host name
 * that Cairn cannot resolve.
 */
function mayBeService(host: string, answer: DnsAnswer | NoAnswer): boolean {
  if ('problem' in answer) return true
  const [label = ''] = host.split('.')
  const named =
    parseIpAddress(label.replaceAll('-', '.')) ?? parseIpAddress(label.replaceAll('-', ':'))
  const isAddressName = named !== undefined && equalShares(answer.records).has(named)
  return answer.isAuthoritative && !answer.isUnknown && !isAddressName
}

/**
 * Returns undefined if the host is no service. `drawn` is the answer to its address query. The
 * result has no TTL, because a change of that service must arrive as soon as any other.
 */
async function lookUpService(
  host: string,
  drawn: DnsAnswer | NoAnswer,
  ask: Ask,
  findNext: FindHost,
): Promise<Lookup | undefined> {
  const drawnAddresses = 'problem' in drawn ? [] : [...equalShares(drawn.records).keys()]
  const answer = await ask(host, 'SRV')
  if ('problem' in answer) return answer.isServerLost ? UNKNOWN : undefined
  if (!answer.isAuthoritative) return undefined
  if (answer.records.length === 0)
    return drawnAddresses.length === 0 ? undefined : lookUpAlias(host, ask, findNext)
  const byHost = await findAddresses(answer.records, answer, findNext)
  const found = [...byHost.values()]
  // In a zone file, a host can have SRV records that lead to other machines.
  const isDrawnListed = drawnAddresses.some((address) => found.some((each) => each?.has(address)))
  if (drawnAddresses.length > 0 && !isDrawnListed) return undefined
  const addresses = toShares(divideWeights(withBestPriority(answer.records), byHost))
  return addresses.size === 0 && found.includes(undefined) ? UNKNOWN : { addresses, ttl: 0 }
}

/** Returns undefined if the host has no ALIAS. */
async function lookUpAlias(
  host: string,
  ask: Ask,
  findNext: FindHost,
): Promise<Lookup | undefined> {
  const answer = await ask(host, 'ALIAS')
  if ('problem' in answer) return answer.isServerLost ? UNKNOWN : undefined
  const [alias] = answer.records
  return alias && { addresses: await findNext(alias.data), ttl: 0 }
}

async function lookUpLocally(host: string, resolve: ResolveLocally): Promise<Lookup> {
  const found = resolve(host).then(
    (all) => equalShares(all.map(({ address }) => ({ data: address }))),
    () => undefined,
  )
  const timeout = sleep(QUERY_TIMEOUT_MS, undefined, { ref: false })
  return { addresses: await Promise.race([found, timeout]), ttl: DEFAULT_TTL_S }
}
