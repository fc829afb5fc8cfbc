import { clientNetworkOf } from '../../kernel/ip.ts'

/** A connection is unresponsive after this long without a message. Clients send one every 5 s. */
export const IDLE_MS = 10_000

/** A remote host from which this server expects heartbeats. */
export interface HeartbeatSource {
  /** The address that heartbeats come from, which may differ from the instance's address. */
  readonly address: string
  /** A port on which the host can be probed. */
  readonly port: number
  /** Time since the host's last heartbeat. */
  readonly silentMs: number
  readonly isOnTime: boolean
}

/** Matches local addresses, whose heartbeats prove nothing about the network. */
const LOOPBACK = /^(?:$|localhost$|127\.|::\/64$)/

export function isLocalSource(address: string): boolean {
  return LOOPBACK.test(clientNetworkOf(address))
}

/**
 * The hosts from which this server expects heartbeats. A host with thousands of instances counts
 * once, as does an IPv6 /64, which one host may own entirely.
 */
export class HeartbeatSources {
  readonly #hosts = new Map<string, HeartbeatSource>()

  add(source: HeartbeatSource): void {
    const host = clientNetworkOf(source.address)
    if (isLocalSource(host)) return
    const existing = this.#hosts.get(host)
    const hasSameStatus = existing?.isOnTime === source.isOnTime
    const isMoreRecent = hasSameStatus ? existing.silentMs > source.silentMs : source.isOnTime
    if (existing === undefined || isMoreRecent) this.#hosts.set(host, source)
  }

  get size(): number {
    return this.#hosts.size
  }

  /** The hosts whose heartbeats are overdue, most recently seen first. */
  get overdue(): readonly HeartbeatSource[] {
    const silent = [...this.#hosts.values()].filter(({ isOnTime }) => !isOnTime)
    return silent.toSorted((a, b) => a.silentMs - b.silentMs)
  }
}
