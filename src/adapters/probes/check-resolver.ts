// Finds the addresses at which a health check reaches an instance that has a host name.
//
// Callers get those addresses from Cairn's DNS, so the check asks in this order:
//
// 1. Cairn's own records, zones and services. For a name that is Cairn's, that answer is final.
// 2. Cairn's upstream servers, through a DNS worker and its cache.
// 3. The hosts file and the name servers of this host. Callers that Cairn gives no address use
//    their own resolvers too.

import {
  ADDRESS_TYPES,
  listAddresses,
  type HostAnswer,
} from '../../core/dns/explain/host-answers.ts'
import { readAnswerRecords, readRcode } from '../../core/dns/explain/read-answer.ts'
import { RCODE } from '../../core/dns/protocol.ts'
import { canonicalHost } from '../../kernel/address.ts'
import {
  limitAddresses,
  RESOLUTION_DELAY_MS,
  type HostLookup,
  type HostResolver,
} from '../resolver/host-resolver.ts'

/**
 * The share of a check's timeout after which this host's resolver is asked too. A dead upstream
 * server takes seconds to fail, and must not stop the checks of names in the hosts file.
 */
const UPSTREAM_SHARE = 0.5

export interface CheckLookup extends HostLookup {
  /** True if the name is Cairn's, so that an empty list is exactly what its callers get. */
  readonly isOwn?: boolean
}

/** Cairn's DNS, as health checks use it. */
export interface OwnDns {
  findHost(host: string): HostAnswer
  /** Returns the response to a query for a foreign name, or undefined if there is none. */
  forward(name: string, type: number): Promise<Uint8Array | undefined>
}

export class CheckResolver {
  readonly #dns: OwnDns
  readonly #host: Pick<HostResolver, 'lookUp'>

  constructor(dns: OwnDns, host: Pick<HostResolver, 'lookUp'>) {
    this.#dns = dns
    this.#host = host
  }

  /** `timeoutMs` is that of the check. */
  async lookUp(host: string, timeoutMs: number): Promise<CheckLookup> {
    const answer = this.#dns.findHost(host)
    switch (answer.kind) {
      case 'addresses':
        return { addresses: toCheckAddresses(answer.addresses), isOwn: true }
      case 'no_address':
        return { addresses: [], isOwn: true }
      case 'not_ready':
        return { addresses: [] }
      case 'foreign':
        return this.#lookUpForeign(answer.name, timeoutMs * UPSTREAM_SHARE)
    }
  }

  async #lookUpForeign(name: string, patienceMs: number): Promise<HostLookup> {
    const upstream = this.#askUpstream(name)
    const timely = await within(patienceMs, upstream)
    if (timely !== undefined && timely.addresses.length > 0) return timely

    const onHost = this.#host.lookUp(name)
    const first = await Promise.race([upstream, onHost])
    if (first.addresses.length > 0) return first
    const all = await Promise.all([upstream, onHost])
    const found = all.find(({ addresses }) => addresses.length > 0)
    return found ?? { addresses: [], isDenied: all.some(({ isDenied }) => isDenied === true) }
  }

  async #askUpstream(name: string): Promise<HostLookup> {
    const [pendingV4, pendingV6] = ADDRESS_TYPES.map((type) => this.#dns.forward(name, type))
    const v4 = await pendingV4
    const v4Addresses = readAddresses(v4)
    const v6 = await (v4Addresses.length > 0 ? within(RESOLUTION_DELAY_MS, pendingV6) : pendingV6)
    const addresses = toCheckAddresses([...v4Addresses, ...readAddresses(v6)])
    return { addresses, isDenied: v4 !== undefined && readRcode(v4) === RCODE.NXDOMAIN }
  }
}

function readAddresses(response: Uint8Array | undefined): readonly string[] {
  return response === undefined ? [] : listAddresses(readAnswerRecords(response))
}

function toCheckAddresses(addresses: readonly string[]): readonly string[] {
  return limitAddresses(addresses.map(canonicalHost))
}

/** Returns a promise's value, or undefined if it takes longer than `ms`. */
async function within<Value>(
  ms: number,
  promise: Promise<Value> | undefined,
): Promise<Value | undefined> {
  const { promise: timeout, resolve } = Promise.withResolvers<undefined>()
  const timer = setTimeout(() => resolve(undefined), ms)
  try {
    return await Promise.race([promise, timeout])
  } finally {
    clearTimeout(timer)
  }
}
