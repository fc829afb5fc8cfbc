/**
 * Which names a client sees. Real queries always have `own`. The other values serve queries that
 * are simulated for an API caller, who may be entitled to less or to more than the client.
 */
type Sight = 'own' | 'without_views' | 'only_zones' | 'everything'

/**
 * The address of a DoH client whose proxy has not named it. No host has this address, and it is in
 * no site's networks, so the client gets just what is granted to 0.0.0.0/0, like any public client.
 */
export const UNNAMED_CLIENT = '0.0.0.0'

/**
 * The sender of the current DNS query. One instance per thread, which the server fills in for each
 * message.
 */
export class DnsClient {
  /**
   * True for any connection-oriented transport, where the address cannot be spoofed and responses
   * may be large.
   */
  isTcp = false
  /** True if the query arrived over TLS. */
  isEncrypted = false
  sight: Sight = 'own'
  /**
   * Time at which the message was read, in Unix milliseconds. Unix time is used because it is the
   * same in all threads.
   */
  nowMs = 0
  /** The client's IPv4 address as an unsigned number, or −1. */
  v4 = -1
  isV6 = false
  readonly v6: Uint8Array = new Uint8Array(16)

  setV4(address: number): void {
    this.v4 = address
    this.isV6 = false
  }

  /** Sets an IPv6 address. Callers should pass IPv4-mapped addresses to `setV4` instead. */
  setV6(octets: Uint8Array): void {
    this.v4 = -1
    this.isV6 = true
    this.v6.set(octets)
  }

  /** Marks the client's address as unknown. */
  clearAddress(): void {
    this.v4 = -1
    this.isV6 = false
  }

  /** True if the address is `UNNAMED_CLIENT`. */
  get isUnnamed(): boolean {
    return this.isEncrypted && this.v4 === 0
  }

  /**
   * True if the query came from a loopback address. That address does not show which network the
   * client uses to reach other hosts.
   */
  get isLoopback(): boolean {
    if (this.v4 >= 0) return this.v4 >>> 24 === 127
    return this.isV6 && isV6Loopback(this.v6)
  }
}

/** Returns true for the address ::1. */
function isV6Loopback(octets: Uint8Array): boolean {
  for (let i = 0; i < 15; i++) if (octets[i] !== 0) return false
  return octets[15] === 1
}
