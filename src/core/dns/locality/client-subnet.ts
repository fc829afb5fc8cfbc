import { DnsClient } from '../message/client.ts'
import type { MessageWriter } from '../message/message-writer.ts'
import { AddressSet } from '../message/address-set.ts'
import { OPTION } from '../protocol.ts'

const FAMILY_V4 = 1
const FAMILY_V6 = 2
/** Length of the ECS option's fixed fields: the family and two prefix lengths. */
const FIXED_FIELDS_BYTES = 4
const OPTION_HEADER = 4

/** How a query's EDNS Client Subnet option was handled. */
export const ECS_STATE = {
  ABSENT: 0,
  /** The sender is not a trusted forwarder, so the option selects no view and no locality. */
  UNTRUSTED: 1,
  /** The client opted out with a source prefix length of 0 (RFC 7871 §7.1.2). */
  OPT_OUT: 2,
  USED: 3,
  MALFORMED: 4,
} as const

/**
 * Handles the EDNS Client Subnet option (RFC 7871), in which a forwarder passes on its client's
 * network. Parses the option and echoes it in the response. Only trusted forwarders may use it,
 * because otherwise anyone could obtain another network's answers. The exception is `host`, which
 * only selects a spare address. One instance is reused for all queries and does not allocate.
 */
export class ClientSubnet {
  /** The `ECS_STATE` of the last query. */
  state: number = ECS_STATE.ABSENT
  isV6 = false
  /** The subnet address, zero-padded: one 32-bit word for IPv4, four for IPv6. */
  readonly words: Uint32Array = new Uint32Array(4)
  /** True if the option has the whole address of one host, whether or not it is trusted. */
  namesHost = false
  /** That host. Valid only if `namesHost` is true. */
  readonly host: DnsClient = new DnsClient()
  /** Size of the ECS option in the response, or 0 if there is none. */
  bytes = 0
  readonly #trusted: AddressSet
  readonly #octets = new Uint8Array(16)
  #family = 0
  #source = 0
  /** Scope prefix length: the number of leading address bits that the answer depends on. */
  #scope = 0
  #length = 0

  /** `trusted` lists the networks of trusted forwarders in CIDR notation. */
  constructor(trusted: readonly string[]) {
    this.#trusted = new AddressSet(trusted)
  }

  /** Source prefix length: the number of leading bits of the client's address that are known. */
  get source(): number {
    return this.#source
  }

  /** Raises the response's scope prefix length to at least `scope`. */
  widenScope(scope: number): void {
    this.#scope = Math.max(this.#scope, scope)
  }

  reset(): void {
    this.state = ECS_STATE.ABSENT
    this.namesHost = false
    this.#scope = 0
    this.bytes = 0
  }

  /**
   * Parses the option data in `packet[at, at + size)`. Returns false if it is malformed and comes
   * from a trusted forwarder.
   */
  parse(packet: DataView, at: number, size: number, client: DnsClient): boolean {
    const isValid = this.#read(packet, at, size)
    this.namesHost = isValid && this.#source === (this.isV6 ? 128 : 32)
    if (this.namesHost && this.isV6) this.host.setV6(this.#octets)
    else if (this.namesHost) this.host.setV4(this.words[0] ?? 0)
    if (!this.#trusted.has(client)) {
      this.state = ECS_STATE.UNTRUSTED
      return true
    }
    if (!isValid) {
      this.state = ECS_STATE.MALFORMED
      return false
    }
    this.state = this.#source === 0 ? ECS_STATE.OPT_OUT : ECS_STATE.USED
    this.bytes = OPTION_HEADER + FIXED_FIELDS_BYTES + this.#length
    return true
  }

  /** Echoes the option in the response, with the scope prefix length set (RFC 7871 §7.2.1). */
  write(message: MessageWriter): void {
    message.u16(OPTION.ECS)
    message.u16(FIXED_FIELDS_BYTES + this.#length)
    message.u16(this.#family)
    message.u8(this.#source)
    message.u8(this.state === ECS_STATE.USED ? this.#scope : 0)
    for (let i = 0; i < this.#length; i++) message.u8(this.#octets[i] ?? 0)
  }

  /**
   * Reads and validates the option. RFC 7871 §6 requires a zero scope, no excess address octets and
   * no bits set beyond the prefix.
   */
  #read(packet: DataView, at: number, size: number): boolean {
    if (size < FIXED_FIELDS_BYTES) return false
    this.#family = packet.getUint16(at)
    this.#source = packet.getUint8(at + 2)
    this.#length = size - FIXED_FIELDS_BYTES
    const isKnown = this.#family === FAMILY_V4 || this.#family === FAMILY_V6
    // A client that opts out may send family 0.
    if (!isKnown && (this.#family !== 0 || this.#source > 0)) return false
    const bitsMax = this.#family === FAMILY_V4 ? 32 : 128
    if (packet.getUint8(at + 3) !== 0 || this.#source > bitsMax) return false
    if (this.#length !== (this.#source + 7) >> 3) return false
    this.isV6 = this.#family === FAMILY_V6
    this.words.fill(0)
    for (let i = 0; i < this.#length; i++) {
      const octet = packet.getUint8(at + FIXED_FIELDS_BYTES + i)
      this.#octets[i] = octet
      this.words[i >> 2] = (this.words[i >> 2] ?? 0) | (octet << (24 - 8 * (i & 3)))
    }
    const spareBits = this.#length * 8 - this.#source
    return ((this.#octets[this.#length - 1] ?? 0) & ((1 << spareBits) - 1)) === 0 || spareBits === 0
  }
}
