import { formatIPv6 } from '../../../kernel/ip.ts'
import { formatName, latin1 } from '../name.ts'
import { encodeBitmap, decodeBitmap } from './dnssec-fields.ts'
import { FIELD_SIZE, type FieldCodec } from './field-codec.ts'
import { shorten, zoneSyntaxError } from './token-reader.ts'
import { decodeHex, readNonEmptyRest, takeRest } from './binary-fields.ts'
import { mnemonic, parseIPv6Field } from './basic-fields.ts'
import { joinOctets } from './wire.ts'

/** Codec for the IP protocol of a WKS record, written as a number or a name such as `TCP`. */

export const wksProtocol: FieldCodec = mnemonic('protocol', 1, { ICMP: 1, TCP: 6, UDP: 17 })

/** Port numbers of the service names that WKS records may use (RFC 1010). */
const PORTS: ReadonlyMap<string, number> = new Map([
  ['echo', 7],
  ['discard', 9],
  ['daytime', 13],
  ['ftp-data', 20],
  ['ftp', 21],
  ['ssh', 22],
  ['telnet', 23],
  ['smtp', 25],
  ['time', 37],
  ['domain', 53],
  ['tftp', 69],
  ['gopher', 70],
  ['finger', 79],
  ['http', 80],
  ['pop3', 110],
  ['sunrpc', 111],
  ['nntp', 119],
  ['ntp', 123],
  ['imap', 143],
  ['snmp', 161],
  ['https', 443],
])

/**
 * Codec for the port bitmap of a WKS record, written as numbers or service names (RFC 1035 §3.4.2).
 */
export const wksPorts: FieldCodec = {
  size: FIELD_SIZE.REST,
  parse: (fields) => {
    const bits: number[] = []
    while (fields.hasMore) {
      const { text } = fields.take('port')
      const port = /^\d{1,5}$/.test(text) ? Number(text) : PORTS.get(text.toLowerCase())
      if (port === undefined || port > 0xffff) {
        throw zoneSyntaxError(`unknown service "${shorten(text)}": use its port number`)
      }
      bits.push(port)
    }
    return encodeBitmap(bits)
  },
  format: (reader) => {
    const octets = reader.rest()
    if (octets.length > 8192 || octets.at(-1) === 0)
      throw zoneSyntaxError('the port bitmap is invalid')
    return decodeBitmap(octets).join(' ')
  },
}

/** Codec for an NSAP address: `0x` and hex digits, with dots allowed anywhere (RFC 1706 §6). */
export const nsapAddress: FieldCodec = {
  size: FIELD_SIZE.REST,
  parse: (fields) => {
    const text = takeRest(fields, 'address')
    if (!/^0x/i.test(text))
      throw zoneSyntaxError(`address must begin with 0x, got "${shorten(text)}"`)
    return decodeHex(text.slice(2).replaceAll('.', ''), 'address')
  },
  format: (reader) => `0x${readNonEmptyRest(reader, 'address').toHex()}`,
}

/**
 * Codec for an ATM address: a number such as `+61.2.0000`, or hex digits. Dots are allowed anywhere
 * (ATM Forum, "ATM Name System").
 */
export const atmAddress: FieldCodec = {
  size: FIELD_SIZE.REST,
  parse: (fields) => {
    const text = fields.take('address').text.replaceAll('.', '')
    if (!/^\+\d+$/.test(text)) return joinOctets([[0], decodeHex(text, 'address')])
    return joinOctets([[1], Array.from(text.slice(1), (digit) => digit.charCodeAt(0))])
  },
  format: (reader) => {
    const kind = reader.u8()
    const octets = readNonEmptyRest(reader, 'address')
    if (kind === 0) return octets.toHex()
    const isNumber = octets.every((octet) => octet >= 0x30 && octet <= 0x39)
    if (kind > 1 || !isNumber) throw zoneSyntaxError('the address is invalid')
    return `+${latin1(octets)}`
  },
}

/** RDATA of an A6 record (RFC 2874 §3.1): prefix length, address suffix and prefix name. */
export const a6Data: FieldCodec = {
  size: FIELD_SIZE.REST,
  parse: (fields, origin) => {
    const bits = fields.integer('prefix length', 128)
    const suffix = bits < 128 ? parseIPv6Field(fields.take('address').text).slice(bits >> 3) : []
    if (bits % 8 > 0) suffix[0] = (suffix[0] ?? 0) & (0xff >> (bits % 8))
    return joinOctets([[bits], suffix, bits > 0 ? fields.name('prefix name', origin) : []])
  },
  format: (reader) => {
    const bits = reader.u8()
    if (bits > 128) throw zoneSyntaxError('prefix length must be at most 128')
    const octets = new Uint8Array(16)
    octets.set(reader.take(16 - (bits >> 3)), bits >> 3)
    if ((octets[bits >> 3] ?? 0) >> (8 - (bits % 8)))
      throw zoneSyntaxError('the prefix bits of the address must be zero')
    const tokens = [String(bits)]
    if (bits < 128) tokens.push(formatIPv6(octets))
    if (bits > 0) tokens.push(formatName(reader.name()))
    return tokens.join(' ')
  },
}
