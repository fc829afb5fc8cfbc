import { lookup } from 'node:dns/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseIpAddress } from '../../../kernel/address.ts'
import { systemErrorCode } from '../../../kernel/errors.ts'
import { QUERY_TIMEOUT_MS, type Ask, type DnsRecord } from './dns-connection.ts'

/** How long to keep a result that has no TTL: that of the host's resolver, or of a failure. */
const DEFAULT_TTL_S = 5
const HOST_NAME = /^(?=.{1,253}$)[\w-]{1,63}(?:\.[\w-]{1,63})*$/
/** The name of an instance's address, such as `10-0-0-7.nacos`, or of a prefixed query. */
const ADDRESS_NAME = /^(?:_|[\da-f]*(?:-[\da-f]*){2,}\.)/

interface Lookup {
  /** Empty if the host does not exist, and undefined if nobody could tell. */
  readonly addresses: readonly string[] | undefined
  readonly ttl: number
}

interface Entry {
  addresses: Lookup['addresses']
  expiresAt: number
  isUsed: boolean
}

/**
 * Finds the addresses of the SRV targets that a response has none for: host names, and the last
 * instances of a large answer. It asks Cairn, and then the host's own resolver, because Cairn may
 * not forward. While neither can tell, a host keeps its last addresses.
 */
export class HostAddresses {
  readonly #entries = new Map<string, Entry>()
  readonly #zone: string

  /** `zone` is that of Cairn's services, without a final dot. */
  constructor(zone: string) {
    this.#zone = zone
  }

  async find(host: string, ask: Ask): Promise<Lookup['addresses']> {
    if (!HOST_NAME.test(host)) return []
    const entry = this.#entries.get(host) ?? { addresses: undefined, expiresAt: 0, isUsed: true }
    this.#entries.set(host, entry)
    entry.isUsed = true
    if (performance.now() < entry.expiresAt) return entry.addresses
    const { addresses, ttl } = await lookUp(this.#queryNameOf(host), ask)
    entry.addresses = addresses ?? entry.addresses
    entry.expiresAt = performance.now() + ttl * 1_000
    return entry.addresses
  }

  /** A host can be another service, whose plain name may return other addresses each time. */
  #queryNameOf(host: string): string {
    const isService = host.endsWith(`.${this.#zone}`) && !ADDRESS_NAME.test(host)
    return isService ? `_all.${host}` : host
  }

  /** Forgets the hosts that nobody has asked for since the last call. */
  forgetUnused(): void {
    for (const [host, entry] of this.#entries) {
      if (entry.isUsed) entry.isUsed = false
      else this.#entries.delete(host)
    }
  }
}

async function lookUp(host: string, ask: Ask): Promise<Lookup> {
  for (const type of ['A', 'AAAA'] as const) {
    const answer = await ask(host, type)
    if ('problem' in answer) {
      // The next server must be asked at once, or its list would lack this host.
      if (answer.isServerLost) return { addresses: undefined, ttl: 0 }
      break
    }
    const { records, isUnknown, isAuthoritative } = answer
    if (records.length > 0) {
      return { addresses: addressesOf(records), ttl: Math.min(...records.map(({ ttl }) => ttl)) }
    }
    const isFinal = isUnknown || type === 'AAAA'
    if (isFinal && isAuthoritative) return { addresses: [], ttl: 0 }
    if (isFinal) break
  }
  const timeout = sleep(QUERY_TIMEOUT_MS, undefined, { ref: false })
  return { addresses: await Promise.race([lookUpLocally(host), timeout]), ttl: DEFAULT_TTL_S }
}

async function lookUpLocally(host: string): Promise<Lookup['addresses']> {
  try {
    const found = await lookup(host, { all: true })
    return addressesOf(found.map(({ address }) => ({ data: address })))
  } catch (error) {
    return systemErrorCode(error) === 'ENOTFOUND' ? [] : undefined
  }
}

/**
 * Returns the valid addresses among some records, in canonical form. A host that has an IPv4
 * address gets no IPv6 address, to which the proxy may have no route.
 */
export function addressesOf(records: readonly Pick<DnsRecord, 'data'>[]): readonly string[] {
  const all = [...new Set(records.flatMap(({ data }) => parseIpAddress(data) ?? []))]
  const ipv4 = all.filter((address) => !address.includes(':'))
  return ipv4.length > 0 ? ipv4 : all
}
