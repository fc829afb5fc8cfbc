import { encodeTxtStrings } from '../rdata/txt-rdata.ts'
import { lowerName, parseName } from '../name.ts'
import { CLASS, TYPE } from '../protocol.ts'
import { POINTER_FLAG, type MessageWriter } from '../message/message-writer.ts'
import type { DnsQuery } from '../message/query.ts'

const QNAME = 12

/**
 * Answers the CHAOS-class server identity queries, such as `version.bind` (RFC 4892), with TTL 0.
 */
export class ChaosAnswer {
  readonly #names: readonly ChaosRecord[]

  constructor(version: string, host: string) {
    this.#names = [
      chaosRecord('version.bind.', version),
      chaosRecord('version.server.', version),
      chaosRecord('hostname.bind.', host),
      chaosRecord('id.server.', host),
    ]
  }

  /**
   * Writes the TXT answer to a TXT or ANY query for a name such as `version.bind`. Returns false
   * for any other query.
   */
  write(message: MessageWriter, query: DnsQuery): boolean {
    const record = this.#names.find(({ name }) => matchesName(query, name))
    if (record === undefined) return false
    if (query.type !== TYPE.TXT && query.type !== TYPE.ANY) return false
    if (12 + record.rdata.length > message.freeBytes) {
      message.isTruncated = true
      return true
    }
    message.u16(POINTER_FLAG | QNAME)
    message.u16(TYPE.TXT)
    message.u16(CLASS.CH)
    message.u32(0)
    message.u16(record.rdata.length)
    for (const octet of record.rdata) message.u8(octet)
    message.answers++
    return true
  }
}

interface ChaosRecord {
  readonly name: Uint8Array
  readonly rdata: Uint8Array
}

function chaosRecord(name: string, text: string): ChaosRecord {
  return { name: lowerName(parseName(name)), rdata: encodeTxtStrings([text]) }
}

function matchesName(query: DnsQuery, name: Uint8Array): boolean {
  if (query.nameLength !== name.length) return false
  for (let i = 0; i < name.length; i++) if (query.key[i] !== name[i]) return false
  return true
}
