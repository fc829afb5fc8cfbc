import { CairnError } from '../../../kernel/errors.ts'
import { GRPC_FRAME_HEADER_BYTES } from '../../../kernel/grpc-framing.ts'
import { decodeText, utf8Length } from '../../../kernel/charsets.ts'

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
  /** The size of the rest of the body, which the caller sends after the returned bytes. */
  readonly followingBytes?: number
}

/** A header, with the size of its encoded key and value. */
interface HeaderEntry {
  readonly key: string
  readonly value: string
  readonly length: number
}

/** Matches the types of the requests whose text the server stores. */
const STORED_TYPES = /^(?:ConfigPublish|(?:Batch|Persistent)?Instance)Request$/
const HEADERS_MAX = 100
const NO_METADATA: PayloadMetadata = {}
const NO_ENTRIES: readonly HeaderEntry[] = []
const NO_HEADERS: ReadonlyMap<string, string> = new Map()
/** UTF-8 decoder that preserves a leading byte order mark. */
const UTF8 = new TextDecoder('utf-8', { ignoreBOM: true })

const NAME_LENGTH_MAX = 40
/** A direct-mapped cache of request types, header names and addresses. Its size is a power of 2. */
const recentNames = Array.from({ length: 1_024 }, () => '')

/** Encodes a payload as a complete gRPC frame. */
export function encodePayloadFrame<Frame extends Writable>(
  allocator: FrameAllocator<Frame>,
  type: string,
  body: string,
  { headers, clientIp = '', followingBytes = 0 }: PayloadMetadata = NO_METADATA,
): Frame {
  const entries = headers === undefined ? NO_ENTRIES : measureHeaders(headers)
  let headersLength = 0
  for (const { length } of entries) headersLength += fieldLength(length)
  const typeLength = utf8Length(type)
  const bodyLength = allocator.byteLength(body) + followingBytes
  const ipLength = utf8Length(clientIp)
  const metadataLength =
    fieldLength(typeLength) + headersLength + (ipLength === 0 ? 0 : fieldLength(ipLength))
  const anyLength = fieldLength(bodyLength)
  const length = fieldLength(metadataLength) + fieldLength(anyLength)
  const frame = allocator.allocUnsafe(GRPC_FRAME_HEADER_BYTES + length - followingBytes)
  writeHead(frame, length)
  let at = writeTag(frame, GRPC_FRAME_HEADER_BYTES, 2, metadataLength)
  at = writeTag(frame, at, 3, typeLength)
  // Copying a short ASCII text is cheaper than a call into Node.
  if (typeLength > type.length) at += frame.write(type, at)
  else for (let i = 0; i < typeLength; i++) frame[at++] = type.charCodeAt(i)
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

function measureHeaders(headers: Readonly<Record<string, string>>): readonly HeaderEntry[] {
  return Object.entries(headers).map(([key, value]) => {
    return { key, value, length: fieldLength(utf8Length(key)) + fieldLength(utf8Length(value)) }
  })
}

/**
 * Decodes a payload, skipping unknown fields, and headers that are not among the lowercase
 * `headerNames` if these are given. Throws `invalid_argument` for invalid protobuf.
 */
export function decodePayload(bytes: Uint8Array, headerNames?: ReadonlySet<string>): GrpcPayload {
  let type = ''
  let clientIp = ''
  let body = ''
  let isGarbled = false
  let headers: Map<string, string> | undefined
  for (const outer = new FieldReader(bytes, 0, bytes.length); outer.next();) {
    if (outer.field !== 2 && outer.field !== 3) continue
    for (const inner = outer.nested(); inner.next();) {
      if (outer.field === 3) {
        if (inner.field !== 2) continue
        body = inner.text()
        isGarbled = body.includes('\uFFFD') && decodeText(inner.value, ['utf-8']) === undefined
      } else if (inner.field === 3) type = inner.name()
      else if (inner.field === 8) clientIp = inner.name()
      else if (inner.field === 7) headers = addHeader(headers, inner.nested(), headerNames)
    }
  }
  isGarbled &&= STORED_TYPES.test(type)
  const payload = { type, headers: headers ?? NO_HEADERS, clientIp, body }
  return isGarbled ? { ...payload, isGarbled } : payload
}

function addHeader(
  headers: Map<string, string> | undefined,
  entry: FieldReader,
  names: ReadonlySet<string> | undefined,
): Map<string, string> | undefined {
  let key = ''
  let value: FieldReader | undefined
  while (entry.next()) {
    if (entry.field === 1) key = entry.name().toLowerCase()
    else if (entry.field === 2) value = entry.nested()
  }
  if (names?.has(key) === false || headers?.size === HEADERS_MAX) return headers
  return (headers ?? new Map<string, string>()).set(key, value?.rest() ?? '')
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
 * Iterates over the length-delimited fields (wire type 2) of a protobuf message. Skips varints (0),
 * 64-bit (1) and 32-bit (5) fields.
 */
class FieldReader {
  /** The number of the current field. */
  field = 0
  readonly #bytes: Uint8Array
  readonly #end: number
  /** The start of the current field's value, which ends at `#at`. */
  #from = 0
  #at: number

  constructor(bytes: Uint8Array, from: number, end: number) {
    this.#bytes = bytes
    this.#at = from
    this.#end = end
  }

  get value(): Uint8Array {
    return this.#bytes.subarray(this.#from, this.#at)
  }

  /** Moves to the next field. Returns false at the end of the message. */
  next(): boolean {
    while (this.#at < this.#end) {
      const tag = this.#readVarint()
      const kind = tag % 8
      if (kind === 2) {
        const length = this.#readVarint()
        if (length > this.#end - this.#at) throw malformed()
        this.field = Math.floor(tag / 8)
        this.#from = this.#at
        this.#at += length
        return true
      }
      if (kind === 0) this.#readVarint()
      else if (kind === 1 || kind === 5) this.#at += kind === 1 ? 8 : 4
      else throw malformed()
    }
    if (this.#at !== this.#end) throw malformed()
    return false
  }

  nested(): FieldReader {
    return new FieldReader(this.#bytes, this.#from, this.#at)
  }

  text(): string {
    return this.#from === this.#at ? '' : UTF8.decode(this.value)
  }

  /** Returns all unread bytes as text. */
  rest(): string {
    this.#from = this.#at
    this.#at = this.#end
    return this.text()
  }

  /** Like `text`, but several times faster for a short ASCII text that recurs. */
  name(): string {
    const bytes = this.#bytes
    const from = this.#from
    const length = this.#at - from
    if (length > NAME_LENGTH_MAX) return this.text()
    let hash = 0
    for (let i = 0; i < length; i++) {
      const byte = bytes[from + i] ?? 0
      if (byte > 127) return this.text()
      hash = (hash * 31 + byte) & (recentNames.length - 1)
    }
    const name = recentNames[hash] ?? ''
    let isSame = name.length === length
    for (let i = 0; isSame && i < length; i++) isSame = name.charCodeAt(i) === bytes[from + i]
    return isSame ? name : (recentNames[hash] = this.text())
  }

  #readVarint(): number {
    let value = 0
    for (let scale = 1; ; scale *= 128) {
      if (this.#at >= this.#end || scale > 2 ** 63) throw malformed()
      const byte = this.#bytes[this.#at++] ?? 0
      value += (byte & 127) * scale
      if (byte < 128) return value
    }
  }
}

function malformed(): CairnError {
  return new CairnError('invalid_argument', 'the message is not valid protobuf')
}
