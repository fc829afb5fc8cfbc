import { CairnError } from '../../../kernel/errors.ts'
import { GRPC_FRAME_HEADER_BYTES } from '../../../kernel/grpc-framing.ts'
import { decodeText } from '../../../kernel/charsets.ts'

/**
 * The single message type of Nacos' gRPC protocol. Protobuf field numbers: Payload { 2: Metadata {
 * 3: type, 7: headers { 1: key, 2: value }, 8: clientIp }, 3: Any { 2: body } }.
 */
export interface GrpcPayload {
  readonly type: string
  /** The headers, keyed by lowercase name. */
  readonly headers: ReadonlyMap<string, string>
  /** The client's self-reported address, or '' if absent. */
  readonly clientIp: string
  /** The message body as JSON text. */
  readonly body: string
  /** True if the request would store text, and its body is not valid UTF-8. */
  readonly isGarbled?: boolean
}

/** A byte array that can write UTF-8 strings, like Node's `Buffer`. */
interface Writable extends Uint8Array {
  write(text: string, at: number): number
}

/**
 * Allocates frames. Node's `Buffer` implements this and is several times faster than `TextEncoder`.
 */
export interface FrameAllocator<Frame extends Writable> {
  allocUnsafe(length: number): Frame
  /** Returns a string's size in UTF-8 bytes. */
  byteLength(text: string): number
}

/** The optional metadata of a payload. */
interface PayloadMetadata {
  readonly headers?: Readonly<Record<string, string>>
  /** The client's self-reported address, which Nacos shows to operators. */
  readonly clientIp?: string
}

/** Matches the types of the requests whose text the server stores. */
const STORED_TYPES = /^(?:ConfigPublish|(?:Batch|Persistent)?Instance)Request$/
const HEADERS_MAX = 100
const NO_HEADERS: ReadonlyMap<string, string> = new Map()
/** UTF-8 decoder that preserves a leading byte order mark. */
const UTF8 = new TextDecoder('utf-8', { ignoreBOM: true })

/** Encodes a payload as a complete gRPC frame. */
export function encodePayloadFrame<Frame extends Writable>(
  allocator: FrameAllocator<Frame>,
  type: string,
  body: string,
  { headers = {}, clientIp = '' }: PayloadMetadata = {},
): Frame {
  const sizeOf = (text: string): number => fieldLength(allocator.byteLength(text))
  const entries = Object.entries(headers).map(([key, value]) => {
    return { key, value, length: sizeOf(key) + sizeOf(value) }
  })
  const headersLength = entries.reduce((sum, { length }) => sum + fieldLength(length), 0)
  const typeLength = allocator.byteLength(type)
  const bodyLength = allocator.byteLength(body)
  const ipLength = allocator.byteLength(clientIp)
  const metadataLength =
    fieldLength(typeLength) + headersLength + (ipLength === 0 ? 0 : fieldLength(ipLength))
  const anyLength = fieldLength(bodyLength)
  const length = fieldLength(metadataLength) + fieldLength(anyLength)
  const frame = allocator.allocUnsafe(GRPC_FRAME_HEADER_BYTES + length)
  writeHead(frame, length)
  let at = writeTag(frame, GRPC_FRAME_HEADER_BYTES, 2, metadataLength)
  at = writeTag(frame, at, 3, typeLength)
  at += frame.write(type, at)
  for (const { key, value, length } of entries) {
    at = writeTag(frame, at, 7, length)
    at = writeTag(frame, at, 1, allocator.byteLength(key))
    at += frame.write(key, at)
    at = writeTag(frame, at, 2, allocator.byteLength(value))
    at += frame.write(value, at)
  }
  if (ipLength > 0) {
    at = writeTag(frame, at, 8, ipLength)
    at += frame.write(clientIp, at)
  }
  at = writeTag(frame, at, 3, anyLength)
  at = writeTag(frame, at, 2, bodyLength)
  frame.write(body, at)
  return frame
}

/** Decodes a payload, skipping unknown fields. Throws `invalid_argument` for invalid protobuf. */
export function decodePayload(bytes: Uint8Array): GrpcPayload {
  let [type, clientIp, body] = ['', '', '']
  let isGarbled = false
  let headers: Map<string, string> | undefined
  eachField(bytes, (field, value) => {
    if (field === 3) {
      eachField(value, (inner, text) => {
        if (inner !== 2) return
        body = UTF8.decode(text)
        isGarbled = body.includes('\uFFFD') && decodeText(text, ['utf-8']) === undefined
      })
    } else if (field === 2) {
      eachField(value, (inner, text) => {
        if (inner === 3) type = UTF8.decode(text)
        else if (inner === 8) clientIp = UTF8.decode(text)
        else if (inner === 7) putHeader((headers ??= new Map()), text)
      })
    }
  })
  const payload = { type, headers: headers ?? NO_HEADERS, clientIp, body }
  return isGarbled && STORED_TYPES.test(type) ? { ...payload, isGarbled } : payload
}

function putHeader(headers: Map<string, string>, entry: Uint8Array): void {
  let [key, value] = ['', '']
  eachField(entry, (field, text) => {
    if (field === 1) key = UTF8.decode(text)
    else if (field === 2) value = UTF8.decode(text)
  })
  if (headers.size < HEADERS_MAX) headers.set(key.toLowerCase(), value)
}

/**
 * Returns a field's encoded size. The tag takes one byte because all field numbers are below 16.
 */
function fieldLength(length: number): number {
  return 1 + varintLength(length) + length
}

function varintLength(value: number): number {
  let length = 1
  for (let rest = value; rest > 127; rest = Math.floor(rest / 128)) length++
  return length
}

/** Writes the frame header: an "uncompressed" flag and a four-byte length. */
function writeHead(into: Uint8Array, length: number): void {
  into[0] = 0
  for (let at = 4, rest = length; at > 0; at--, rest = Math.floor(rest / 256)) into[at] = rest % 256
}

/** Writes a field's tag and length, and returns the next offset. */
function writeTag(into: Uint8Array, from: number, field: number, length: number): number {
  let at = from
  into[at++] = field * 8 + 2
  let rest = length
  for (; rest > 127; rest = Math.floor(rest / 128)) into[at++] = (rest % 128) | 128
  into[at++] = rest
  return at
}

/**
 * Calls `onField` for each length-delimited field (wire type 2). Skips varints (0), 64-bit (1) and
 * 32-bit (5) fields.
 */
function eachField(bytes: Uint8Array, onField: (field: number, value: Uint8Array) => void): void {
  let at = 0
  const varint = (): number => {
    let value = 0
    for (let scale = 1; ; scale *= 128) {
      const byte = bytes[at++]
      if (byte === undefined || scale > 2 ** 63) throw malformed()
      value += (byte & 127) * scale
      if (byte < 128) return value
    }
  }
  while (at < bytes.length) {
    const tag = varint()
    const kind = tag % 8
    if (kind === 0) varint()
    else if (kind === 1 || kind === 5) at += kind === 1 ? 8 : 4
    else if (kind === 2) {
      const end = varint() + at
      if (end > bytes.length) throw malformed()
      onField(Math.floor(tag / 8), bytes.subarray(at, end))
      at = end
    } else throw malformed()
  }
  if (at !== bytes.length) throw malformed()
}

function malformed(): CairnError {
  return new CairnError('invalid_argument', 'the message is not valid protobuf')
}
