import { CairnError } from '../../kernel/errors.ts'
import { ByteReader, ByteWriter } from './byte-codec.ts'

/** Message type codes, sent as the first byte. `messages.ts` uses the lower values. */
const QUERY = 10
const REPLY = 11
const PART = 12

/**
 * Maximum UTF-16 code units in one part of a reply. At up to three bytes each, a part fits in one
 * message.
 */
const PART_LENGTH = 700_000
/**
 * Maximum number of parts in a reply. A longer reply would overflow the connection's send queue.
 */
const PARTS_MAX = 24

/** A query that one member sends to another on behalf of a user, or its reply. */
export interface ClusterQueryMessage {
  readonly kind: 'ask' | 'answer'
  /** ID of the query, assigned by the querying member. */
  readonly id: number
  readonly text: string
  /** Position of this part in a multi-part reply. Parts may arrive in any order. */
  readonly part?: { readonly number: number; readonly count: number }
}

/** Encodes a reply as one or more messages. */
export function encodeQueryReply(id: number, text: string): readonly Uint8Array[] {
  const count = Math.ceil(text.length / PART_LENGTH)
  if (count < 2) return [encodeClusterQuery({ kind: 'answer', id, text })]
  return Array.from({ length: count }, (_, number) => {
    const [from, to] = [number, number + 1].map((index) => charBoundary(text, index * PART_LENGTH))
    return encodeClusterQuery({
      kind: 'answer',
      id,
      text: text.slice(from, to),
      part: { number, count },
    })
  })
}

/** Returns `index`, or `index - 1` if splitting there would break a surrogate pair. */
function charBoundary(text: string, index: number): number {
  const isCut = index < text.length && /[\uDC00-\uDFFF]/.test(text.charAt(index))
  return isCut ? index - 1 : index
}

const CODES: ReadonlySet<number> = new Set([QUERY, REPLY, PART])

/** Returns true for a cluster query or reply. All other peer messages belong to Distro. */
export function isClusterQuery(bytes: Uint8Array): boolean {
  return CODES.has(bytes[0] ?? 0)
}

export function encodeClusterQuery({ kind, id, text, part }: ClusterQueryMessage): Uint8Array {
  const writer = new ByteWriter()
  writer.byte(kind === 'ask' ? QUERY : part === undefined ? REPLY : PART)
  writer.uint(id)
  if (part !== undefined) {
    writer.uint(part.number)
    writer.uint(part.count)
  }
  writer.text(text)
  return writer.finish()
}

/** Decodes a cluster query or reply. Throws `invalid_argument` if it is malformed. */
export function decodeClusterQuery(bytes: Uint8Array): ClusterQueryMessage {
  const reader = new ByteReader(bytes)
  const code = reader.byte()
  if (!CODES.has(code))
    throw new CairnError('invalid_argument', `unknown cluster query code ${code}`)
  const id = reader.uint()
  if (code !== PART) return { kind: code === QUERY ? 'ask' : 'answer', id, text: reader.text() }
  const part = { number: reader.uint(), count: reader.uint() }
  if (part.count > PARTS_MAX || part.number >= part.count) {
    throw new CairnError('invalid_argument', `invalid response part: ${part.number}/${part.count}`)
  }
  return { kind: 'answer', id, part, text: reader.text() }
}
