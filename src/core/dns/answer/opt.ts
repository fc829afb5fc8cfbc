import { EDE, OPTION, TYPE } from '../protocol.ts'
import type { ServerCookies } from '../cookie/cookies.ts'
import type { ClientSubnet } from '../locality/client-subnet.ts'
import type { DnsClient } from '../message/client.ts'
import type { MessageWriter } from '../message/message-writer.ts'
import { FULL_COOKIE_BYTES, type DnsQuery } from '../message/query.ts'

const OPT_BYTES = 11
const OPTION_HEADER = 4
/** Block size that responses are padded to (RFC 8467 §4.1). */
const PADDING_BLOCK_BYTES = 468

export interface OptSettings {
  /** Advertised EDNS payload size, which is also the maximum size of a UDP response. */
  readonly udpSize: number
  /** Value of the NSID option (RFC 5001): this member's name. */
  readonly nsid: Uint8Array
  /** TCP idle timeout to advertise, in units of 100 ms (RFC 7828). */
  readonly keepalive: number
  /** DNS cookie generator. If undefined, cookies are ignored. */
  readonly cookies: ServerCookies | undefined
  /** The query's EDNS Client Subnet state, echoed in the response (RFC 7871). */
  readonly subnet: ClientSubnet
}

const UTF8 = new TextEncoder()
/**
 * EXTRA-TEXT strings for Extended DNS Errors. The upper 16 bits of an `EDE` constant are the
 * index into this list.
 */
const EDE_TEXTS: readonly Uint8Array[] = [
  '',
  'answered from another cluster',
  'no instance in the local cluster, and others are not allowed',
  'a proxy in http.proxies did not name its client in a forwarding header',
].map((text) => UTF8.encode(text))

/**
 * Writes the OPT record of a response (RFC 6891). A response includes an OPT record if and only if
 * the query had a valid OPT record.
 */
export class OptWriter {
  readonly #settings: OptSettings

  constructor(settings: OptSettings) {
    this.#settings = settings
  }

  /**
   * Returns the number of bytes to reserve for the response's OPT record, excluding any EDE option.
   */
  reserve(query: DnsQuery, client: DnsClient): number {
    if (!query.hasOpt) return 0
    const nsid = query.wantsNsid ? OPTION_HEADER + this.#settings.nsid.length : 0
    return OPT_BYTES + nsid + this.#requiredBytes(query, client)
  }

  /** Returns the total size of the EDNS options that must not be omitted. */
  #requiredBytes(query: DnsQuery, client: DnsClient): number {
    const cookie = this.#hasCookie(query) ? OPTION_HEADER + FULL_COOKIE_BYTES : 0
    const keepalive = query.wantsKeepalive && client.isTcp ? OPTION_HEADER + 2 : 0
    const { bytes } = this.#settings.subnet
    return (
      bytes + cookie + keepalive + (query.wantsPadding && client.isEncrypted ? OPTION_HEADER : 0)
    )
  }

  #hasCookie(query: DnsQuery): boolean {
    return query.cookieSize > 0 && this.#settings.cookies !== undefined
  }

  /**
   * Appends the OPT record. `rcode` is the full extended rcode, whose upper eight bits are stored
   * in this record.
   */
  write(
    message: MessageWriter,
    query: DnsQuery,
    client: DnsClient,
    rcode: number,
    ede: number,
  ): void {
    const { udpSize, nsid } = this.#settings
    message.u8(0)
    message.u16(TYPE.OPT)
    message.u16(udpSize)
    message.u8(rcode >> 4)
    message.u8(0)
    // Only DO is copied; all other flags are zero (RFC 6891 §6.1.4).
    message.u16(query.wantsDnssec ? 0x8000 : 0)
    const lengthAt = message.at
    message.u16(0)
    // NSID is optional, so omit a long one that does not fit a small datagram.
    const required = this.#requiredBytes(query, client)
    if (query.wantsNsid && OPTION_HEADER + nsid.length + required <= message.freeBytes) {
      message.u16(OPTION.NSID)
      message.u16(nsid.length)
      for (const octet of nsid) message.u8(octet)
    }
    if (this.#settings.subnet.bytes > 0) this.#settings.subnet.write(message)
    if (this.#hasCookie(query)) this.#writeCookie(message)
    if (query.wantsKeepalive && client.isTcp) {
      message.u16(OPTION.KEEPALIVE)
      message.u16(2)
      message.u16(this.#settings.keepalive)
    }
    const mayPad = query.wantsPadding && client.isEncrypted
    // The EDE is optional and must never displace a record (RFC 8914 §3).
    if (ede !== EDE.NONE) writeEde(message, ede, mayPad ? OPTION_HEADER : 0)
    // Padding comes last because it depends on the total size. Only padded queries get it (RFC 7830
    // §4).
    if (mayPad) writePadding(message)
    message.view.setUint16(message.start + lengthAt, message.at - lengthAt - 2)
    message.additionals++
  }

  #writeCookie(message: MessageWriter): void {
    const { cookies } = this.#settings
    if (cookies === undefined) return
    message.u16(OPTION.COOKIE)
    message.u16(FULL_COOKIE_BYTES)
    for (let i = 0; i < FULL_COOKIE_BYTES; i++) message.u8(cookies.reply[i] ?? 0)
  }
}

/**
 * Writes an EDE option if it fits, with its extra text if that fits too. Leaves `reserved` bytes
 * free.
 */
function writeEde(message: MessageWriter, ede: number, reserved: number): void {
  const freeBytes = message.freeBytes - OPTION_HEADER - 2 - reserved
  if (freeBytes < 0) return
  const text = EDE_TEXTS[ede >> 16]
  const length = text === undefined || text.length > freeBytes ? 0 : text.length
  message.u16(OPTION.EDE)
  message.u16(2 + length)
  message.u16(ede & 0xffff)
  for (let i = 0; i < length; i++) message.u8(text?.[i] ?? 0)
}

/**
 * Writes a padding option that extends the message to the next block boundary, or to its size
 * limit.
 */
function writePadding(message: MessageWriter): void {
  const remainder = (message.at + OPTION_HEADER) % PADDING_BLOCK_BYTES
  const needed = remainder === 0 ? 0 : PADDING_BLOCK_BYTES - remainder
  const octets = Math.max(0, Math.min(needed, message.freeBytes - OPTION_HEADER))
  message.u16(OPTION.PADDING)
  message.u16(octets)
  const start = message.start + message.at
  message.bytes.fill(0, start, start + octets)
  message.at += octets
}
