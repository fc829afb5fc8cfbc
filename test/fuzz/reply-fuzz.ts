/** Feeds generated upstream responses to the reader, and checks what a client would get. */
import { ok } from 'node:assert'
import { ReplyIndex, type ReplyRecord } from '../../src/core/dns/forward/reply-index.ts'
import { isSubdomain, parseName, sameName } from '../../src/core/dns/name.ts'
import { TYPE } from '../../src/core/dns/protocol.ts'
import { errorMessage } from '../../src/kernel/errors.ts'
import { SeededRng } from '../../src/kernel/rng.ts'
import { readReply, TTL_MAX, writeResponse } from '../core/dns/forward/read-reply.ts'
import { generateReply, type GeneratedReply } from './reply-packets.ts'

const LOCAL_ZONE = parseName('own.')
const index = new ReplyIndex()

export interface ReplyFuzzResult {
  /** The number of responses that gave an entry, and of entries that also fit when compressed. */
  accepted: number
  compressed: number
  readonly faults: string[]
}

export function fuzzReplies(count: number, seed: number): ReplyFuzzResult {
  const rng = new SeededRng(seed)
  const result: ReplyFuzzResult = { accepted: 0, compressed: 0, faults: [] }
  for (let i = 0; i < count; i++) {
    const reply = generateReply(rng)
    try {
      check(reply, result)
    } catch (error) {
      const { bytes, question } = reply
      result.faults.push(`${errorMessage(error)}: DO ${question.isDnssec}, ${bytes.toHex()}`)
    }
  }
  return result
}

function check({ bytes, question }: GeneratedReply, result: ReplyFuzzResult): void {
  const entry = readReply(bytes, question, (name) => !isSubdomain(name, LOCAL_ZONE))
  if (entry === undefined) return
  result.accepted++
  const received = new Set(decode(bytes).map((record) => describe(record).toLowerCase()))
  const plain = writeResponse(entry, question)
  const records = decode(plain.bytes)
  const chain = [question.name]
  for (const [i, record] of records.entries()) {
    ok(received.has(describe(record).toLowerCase()), 'a record was not in the response')
    ok(entry.ttl <= record.ttl && record.ttl <= TTL_MAX, 'a TTL is out of range')
    if (i >= entry.answers) continue
    ok(!isSubdomain(record.owner, LOCAL_ZONE), 'an answer is outside the bailiwick')
    const mayBeAbove = record.type === TYPE.DNAME || record.type === TYPE.RRSIG
    const isOnChain = (name: Uint8Array): boolean =>
      mayBeAbove ? isSubdomain(name, record.owner) : sameName(name, record.owner)
    ok(chain.some(isOnChain), 'an answer is outside the chain')
    if (record.type === TYPE.CNAME) chain.push(record.data)
  }
  const tight = writeResponse(entry, question, plain.bytes.length - 1)
  if (records.length === 0 || tight.isTruncated) return
  result.compressed++
  ok(tight.bytes.length < plain.bytes.length, 'the size limit is exceeded')
  const isSame = decode(tight.bytes).map(describe).join() === records.map(describe).join()
  ok(isSame, 'compression changes a record')
  const [target] = records.filter(({ type }) => type === TYPE.CNAME).slice(-1)
  if (!entry.isUnfinished || target === undefined) return
  const literal = tight.bytes.subarray(tight.target, tight.target + target.data.length)
  ok(sameName(literal, target.data), 'the end of an unfinished chain is compressed')
}

function decode(bytes: Uint8Array): readonly ReplyRecord[] {
  ok(index.parse(bytes), 'a response is malformed')
  return Array.from({ length: index.records }, (_, i) => index.recordAt(i))
}

function describe({ owner, type, data }: ReplyRecord): string {
  return [Buffer.from(owner).toString('latin1'), type, Buffer.from(data).toString('latin1')].join()
}
