import { formatIpBytes, parseIpBytes } from '../../kernel/ip.ts'

// Parses the header of the PROXY protocol, versions 1 (text) and 2 (binary).

const V1_SIGNATURE = Buffer.from('PROXY ')
/** Maximum length of a version 1 header, including CRLF. Fixed by the protocol. */
const V1_BYTES_MAX = 107
const V2_SIGNATURE = Buffer.from('\r\n\r\n\0\r\nQUIT\n')
/** Length of the signature, command, family and length fields. */
const V2_FIXED_BYTES = 16
/** Maximum length of a version 2 header, including the extensions, which are skipped. */
const V2_BYTES_MAX = 4_096
const V2_LOCAL = 0x20
const V2_PROXY = 0x21
/** Address length by version 2 family: TCP over IPv4 and TCP over IPv6. */
const V2_ADDRESS_BYTES: Readonly<Record<number, number>> = { 0x11: 4, 0x21: 16 }
/** Version 2 families without a client IP address: unspecified and Unix stream socket. */
const V2_ADDRESSLESS: ReadonlySet<number> = new Set([0x00, 0x31])
const V1_ADDRESS_BYTES: ReadonlyMap<string, number> = new Map([
  ['TCP4', 4],
  ['TCP6', 16],
])

export interface ProxiedClient {
  readonly address: string
  readonly port: number
}

export type ProxyHeaderResult =
  | { readonly kind: 'incomplete' }
  | { readonly kind: 'invalid'; readonly reason: string }
  | {
      readonly kind: 'complete'
      /** The header's length in bytes. */
      readonly length: number
      /** Undefined if the proxy reports no client, as for its own health checks. */
      readonly client: ProxiedClient | undefined
    }

const INCOMPLETE: ProxyHeaderResult = { kind: 'incomplete' }
const MALFORMED: ProxyHeaderResult = { kind: 'invalid', reason: 'the PROXY header is malformed' }
const TOO_LONG: ProxyHeaderResult = { kind: 'invalid', reason: 'the PROXY header is too long' }
const MISSING: ProxyHeaderResult = { kind: 'invalid', reason: 'the PROXY header is missing' }

/** Parses the first bytes of a connection. */
export function parseProxyHeader(bytes: Buffer): ProxyHeaderResult {
  if (mayStartWith(bytes, V1_SIGNATURE)) return parseV1(bytes)
  return mayStartWith(bytes, V2_SIGNATURE) ? parseV2(bytes) : MISSING
}

function mayStartWith(bytes: Buffer, signature: Buffer): boolean {
  const length = Math.min(bytes.length, signature.length)
  return signature.compare(bytes, 0, length, 0, length) === 0
}

function parseV1(bytes: Buffer): ProxyHeaderResult {
  const end = bytes.subarray(0, V1_BYTES_MAX).indexOf('\r\n')
  if (end === -1) return bytes.length < V1_BYTES_MAX ? INCOMPLETE : TOO_LONG
  const length = end + 2
  const [, family = '', ...fields] = bytes.toString('latin1', 0, end).split(' ')
  if (family === 'UNKNOWN') return { kind: 'complete', length, client: undefined }
  const [source = '', destination = '', ...ports] = fields
  const address = parseIpBytes(source)
  if (address === undefined || address.length !== V1_ADDRESS_BYTES.get(family)) return MALFORMED
  if (parseIpBytes(destination) === undefined) return MALFORMED
  if (ports.length !== 2 || !ports.every(isPort)) return MALFORMED
  const client = { address: formatIpBytes(address), port: Number(ports[0]) }
  return { kind: 'complete', length, client }
}

function isPort(text: string): boolean {
  return /^\d{1,5}$/.test(text) && Number(text) <= 65_535
}

function parseV2(bytes: Buffer): ProxyHeaderResult {
  if (bytes.length < V2_FIXED_BYTES) return INCOMPLETE
  const command = bytes.readUInt8(12)
  const family = bytes.readUInt8(13)
  const length = V2_FIXED_BYTES + bytes.readUInt16BE(14)
  if (command !== V2_LOCAL && command !== V2_PROXY) return MALFORMED
  if (length > V2_BYTES_MAX) return TOO_LONG
  if (bytes.length < length) return INCOMPLETE
  if (command === V2_LOCAL || V2_ADDRESSLESS.has(family)) {
    return { kind: 'complete', length, client: undefined }
  }
  // The source and destination addresses are followed by the source and destination ports.
  const size = V2_ADDRESS_BYTES[family]
  if (size === undefined || length < V2_FIXED_BYTES + 2 * size + 4) return MALFORMED
  const address = formatIpBytes(bytes.subarray(V2_FIXED_BYTES, V2_FIXED_BYTES + size))
  const port = bytes.readUInt16BE(V2_FIXED_BYTES + 2 * size)
  return { kind: 'complete', length, client: { address, port } }
}
