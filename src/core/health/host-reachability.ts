import { clientNetworkOf } from '../../kernel/ip.ts'
import type { Host } from '../registry/ids.ts'
import { canonicalHost } from '../../kernel/address.ts'

/**
 * Minimum number of hosts that must time out in health checks before this server considers itself
 * cut off from the network.
 */
const UNREACHABLE_MIN = 3
/**
 * This server may be cut off from the network if more than this share of hosts is unreachable. The
 * aim is to detect the loss of half of all hosts before their instances are marked unhealthy, which
 * takes two check periods. By then a fifth of the lost hosts may not have been rechecked, so the
 * threshold is 40%.
 */
const UNREACHABLE_SHARE = 0.4

function exceedsShare(silent: number, all: number): boolean {
  return silent > UNREACHABLE_SHARE * all
}

/**
 * This server stops considering itself isolated once the share of unreachable hosts has stayed at
 * or below `UNREACHABLE_SHARE` for this long.
 */
const RECOVERY_MS = 10_000
/**
 * A host that is unreachable for longer than this is considered down, even if this member seems
 * isolated.
 */
export const ISOLATION_MAX_MS = 600_000

interface HostState {
  /** Number of healthy, checked instances on the host. */
  instances: number
  isSilent: boolean
}

/**
 * Host counts for one network, which is a single IPv4 address or an IPv6 /64. `silent` counts the
 * unreachable hosts. A /64 is treated as a unit because one machine may own all of it.
 */
interface Network {
  hosts: number
  silent: number
}

/**
 * Detects that this server is cut off from the network, by tracking which hosts respond to health
 * checks. Isolation is assumed when hosts in many different networks time out at once. A refused
 * connection counts as a response, so that many processes exiting is not mistaken for a partition.
 */
export class HostReachability {
  readonly #hosts = new Map<Host, HostState>()
  readonly #networks = new Map<string, Network>()
  #silent = 0
  #silentNetworks = 0
  #isolatedAt = Number.NEGATIVE_INFINITY
  #isIsolated = false

  /** True if so many hosts are unreachable that this member is probably isolated. */
  get isIsolated(): boolean {
    return this.#isIsolated
  }

  get counts(): { readonly hosts: number; readonly silent: number } {
    return { hosts: this.#hosts.size, silent: this.#silent }
  }

  /** Counts one more healthy, checked instance on the host. */
  addInstance(host: Host): void {
    const state = this.#hosts.get(host)
    if (state !== undefined) state.instances++
    else {
      this.#hosts.set(host, { instances: 1, isSilent: false })
      this.#count(host, { hosts: 1, silent: 0 })
    }
  }

  /**
   * Stops counting one instance on the host, because it was removed or became unhealthy. Timeouts
   * of such an instance are no evidence of a partition.
   */
  removeInstance(host: Host): void {
    const state = this.#hosts.get(host)
    if (state === undefined || --state.instances > 0) return
    this.#hosts.delete(host)
    this.#count(host, { hosts: -1, silent: state.isSilent ? -1 : 0 })
    // With no hosts left, no check result could end the isolation.
    if (this.#hosts.size === 0) this.#isIsolated = false
  }

  /**
   * Records whether the health check of a healthy instance on the host timed out. Returns `cut_off`
   * if this server has just become isolated, `back` if the isolation has just ended, and otherwise
   * undefined.
   */
  recordResult(host: Host, isSilent: boolean, now: number): 'cut_off' | 'back' | undefined {
    const state = this.#hosts.get(host)
    if (state !== undefined && state.isSilent !== isSilent) {
      state.isSilent = isSilent
      this.#count(host, { hosts: 0, silent: isSilent ? 1 : -1 })
    }
    const { size } = this.#networks
    if (this.#silent >= UNREACHABLE_MIN && exceedsShare(this.#silentNetworks, size))
      this.#isolatedAt = now
    const isIsolated = now - this.#isolatedAt < RECOVERY_MS
    if (isIsolated === this.#isIsolated) return undefined
    this.#isIsolated = isIsolated
    return isIsolated ? 'cut_off' : 'back'
  }

  #count(host: Host, delta: Network): void {
    const name = clientNetworkOf(canonicalHost(host))
    const before = this.#networks.get(name) ?? { hosts: 0, silent: 0 }
    const after = { hosts: before.hosts + delta.hosts, silent: before.silent + delta.silent }
    this.#silent += delta.silent
    this.#silentNetworks += Number(exceedsShare(after.silent, after.hosts))
    this.#silentNetworks -= Number(exceedsShare(before.silent, before.hosts))
    if (after.hosts === 0) this.#networks.delete(name)
    else this.#networks.set(name, after)
  }
}
