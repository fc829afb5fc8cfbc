import type { CacheEntry } from '../../../../src/core/dns/forward/cache-entry.ts'
import { EntryWriter } from '../../../../src/core/dns/forward/entry-writer.ts'
import type { ForwardQuestion } from '../../../../src/core/dns/forward/question.ts'
import { REPLY_READER } from '../../../../src/core/dns/forward/reply-reader.ts'
import { Upstream } from '../../../../src/core/dns/forward/upstream.ts'
import { MessageWriter } from '../../../../src/core/dns/message/message-writer.ts'
import { ROOT } from '../../../../src/core/dns/name.ts'

export const TTL_MAX = 3_000
const UPSTREAM = new Upstream({ address: '192.0.2.53', port: 53 }, true)
const OUTPUT = new Uint8Array(65_535)
const QNAME = 12

/** Returns the entry for an upstream's response, or undefined if it is malformed or unusable. */
export function readReply(
  bytes: Uint8Array,
  question: ForwardQuestion,
  isInBailiwick: (name: Uint8Array) => boolean = () => true,
): CacheEntry | undefined {
  if (!REPLY_READER.reply.parse(bytes)) return undefined
  const route = { suffix: ROOT, upstreams: [UPSTREAM], isInBailiwick }
  const limits = { ttlMax: TTL_MAX, negativeTtlMax: TTL_MAX }
  return REPLY_READER.read(question, route, UPSTREAM, limits)?.copy()
}

export interface WrittenResponse {
  readonly bytes: Uint8Array
  readonly isTruncated: boolean
  /** The offset of the name at which an unfinished chain continues, or 0. */
  readonly target: number
}

/** Writes an entry as a response of at most `limit` bytes. */
export function writeResponse(
  entry: CacheEntry,
  { name, type }: ForwardQuestion,
  limit: number = OUTPUT.length,
): WrittenResponse {
  const message = new MessageWriter(OUTPUT)
  message.begin(0, limit)
  for (const value of [1, 0x8180, 1, 0, 0, 0]) message.u16(value)
  for (const octet of name) message.u8(octet)
  message.u16(type)
  message.u16(1)
  const options = { age: 0, ttl: undefined, rotation: 0 }
  const target = new EntryWriter().write(message, entry, QNAME, options)
  message.view.setUint16(6, message.answers)
  message.view.setUint16(8, message.authorities)
  return { bytes: OUTPUT.slice(0, message.at), isTruncated: message.isTruncated, target }
}
