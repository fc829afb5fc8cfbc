import { ReplyIndex } from '../forward/reply-index.ts'
import { formatName } from '../name.ts'
import { TYPE } from '../protocol.ts'
import { formatRdata } from '../rdata/rdata.ts'

/** One answer record in human-readable form. */
export interface FormattedRecord {
  /** The owner name, which differs from the query name after a CNAME. */
  readonly name: string
  readonly type: number
  readonly ttl: number
  /** RDATA in zone file format, except that IPv6 addresses always have eight groups. */
  readonly data: string
}

/** An unassigned type code, used to format RDATA in the generic hex form. */
const UNKNOWN_TYPE = 65_534

const reply = new ReplyIndex()

/** Returns the extended response code of a complete DNS message. */
export function readRcode(bytes: Uint8Array): number {
  return reply.parse(bytes) ? reply.rcode : 0
}

/** Parses and formats the answer section of a complete DNS message. */
export function readAnswerRecords(bytes: Uint8Array): readonly FormattedRecord[] {
  return Array.from({ length: reply.parse(bytes) ? reply.answers : 0 }, (_, i) => {
    const { owner, type, ttl, data } = reply.recordAt(i)
    return { name: formatName(owner), type, ttl, data: formatData(type, data) }
  })
}

function formatData(type: number, data: Uint8Array): string {
  if (type === TYPE.AAAA) {
    const groups = Array.from({ length: 8 }, (_, i) => {
      return (((data[2 * i] ?? 0) << 8) | (data[2 * i + 1] ?? 0)).toString(16)
    })
    return groups.join(':')
  }
  try {
    return formatRdata(type, data)
  } catch {
    // Upstream servers may send RDATA that is invalid for its type.
    return formatRdata(UNKNOWN_TYPE, data)
  }
}
