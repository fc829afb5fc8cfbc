import { isDeepStrictEqual } from 'node:util'
import { isResourceShortage } from '../../kernel/errors.ts'
import { readKernelAddresses, readOnLinkRoutes, type KernelAddresses } from './kernel-addresses.ts'
import {
  attachedNets,
  expandWildcards,
  hasWildcard,
  readInterfaceAddresses,
  type InterfaceAddress,
} from './local-addresses.ts'

/** Each address takes sockets in every DNS worker, and IPVS can give a host thousands. */
const EXTRA_ADDRESSES_MAX = 256

interface AddressSources {
  readonly readInterfaceAddresses: () => readonly InterfaceAddress[]
  readonly readKernelAddresses: () => KernelAddresses
  readonly readOnLinkRoutes: () => readonly string[]
}

/** The addresses and networks of a running server's host, as of the last `refresh`. */
export class HostNetwork {
  readonly #listen: readonly string[]
  readonly #sources: AddressSources
  #interfaces: readonly InterfaceAddress[]
  #extraAddresses: readonly string[] = []
  #attached: readonly string[] = []

  constructor(
    listen: readonly string[],
    sources: AddressSources = { readInterfaceAddresses, readKernelAddresses, readOnLinkRoutes },
  ) {
    this.#listen = listen
    this.#sources = sources
    this.#interfaces = sources.readInterfaceAddresses()
    this.refresh()
  }

  /** The addresses of the interfaces that have a carrier, followed by those that have lost it. */
  get interfaces(): readonly InterfaceAddress[] {
    return this.#interfaces
  }

  /** The networks to which the host is directly attached, in CIDR notation. */
  get attached(): readonly string[] {
    return this.#attached
  }

  /**
   * The further addresses that a wildcard in `server.listen` covers: local host routes, and the
   * addresses of interfaces that are down or never had a carrier. They are only for listeners.
   * A local route says nothing about who is nearby, so it must not let anybody forward.
   */
  get extraAddresses(): readonly string[] {
    return this.#extraAddresses
  }

  /** Reads the addresses again. Returns true if `interfaces` or `attached` has changed. */
  refresh(): boolean {
    const before = [this.#interfaces, this.#attached]
    try {
      this.#read()
    } catch (error) {
      if (!isResourceShortage(error)) throw error
    }
    return !isDeepStrictEqual(before, [this.#interfaces, this.#attached])
  }

  #read(): void {
    const running = this.#sources.readInterfaceAddresses()
    const routes = this.#sources.readOnLinkRoutes()
    const listed = new Set(running.map(({ address }) => address))
    const unlisted = this.#interfaces.filter(({ address }) => !listed.has(address))
    const needsKernel = unlisted.length > 0 || hasWildcard(this.#listen)
    const kernel = needsKernel ? this.#sources.readKernelAddresses() : undefined
    const local = new Set(kernel?.local)
    // A local route can replace an interface's address, but it has no broadcast address.
    const isAssigned = (info: InterfaceAddress): boolean => {
      const broadcast = findBroadcastAddress(info)
      const hasNetwork = broadcast === undefined || kernel?.broadcast.includes(broadcast) === true
      return local.has(info.address) && hasNetwork
    }
    this.#interfaces = [...running, ...unlisted.filter(isAssigned)]
    this.#attached = attachedNets(this.#interfaces, routes)
    const known = new Set(expandWildcards(this.#listen, this.#interfaces))
    const candidates = Array.from(local, (address) => ({ address }))
    this.#extraAddresses = expandWildcards(this.#listen, candidates)
      .filter((address) => !known.has(address))
      .slice(0, EXTRA_ADDRESSES_MAX)
  }
}

/** Returns undefined for IPv6, and for a /31 or /32 network. */
function findBroadcastAddress({ address, cidr }: InterfaceAddress): string | undefined {
  const bits = Number(cidr?.split('/')[1] ?? 32)
  if (address.includes(':') || bits > 30) return undefined
  const hostMask = (index: number): number => 0xff >> Math.min(8, Math.max(0, bits - 8 * index))
  return address
    .split('.')
    .map((octet, index) => Number(octet) | hostMask(index))
    .join('.')
}
