import type { MessageWriter } from '../message/message-writer.ts'
import type { DnsQuery } from '../message/query.ts'
import { EDE, TYPE } from '../protocol.ts'
import { encodeTxtStrings } from '../rdata/txt-rdata.ts'

const QNAME = 12
/** Size of a record excluding RDATA. */
const RECORD_OVERHEAD = 12
const WHY_LABEL = 0x5f77_6879

/** The `_why` TXT text for each `EDE` code of a SERVFAIL. These texts are a stable interface. */
const SERVFAIL_TEXT: ReadonlyMap<number, string> = new Map([
  [EDE.NOT_READY, 'this server has just started, so the name may still come (dns.warm_up)'],
  [EDE.INVALID_DATA, 'the zone file has errors; the log event zone_refused shows them'],
  [
    EDE.NOT_AUTHORITATIVE,
    'the name is in no zone of this server, and it has nobody to ask ' +
      '(dns.forward, dns.resolv_conf)',
  ],
  [EDE.ROLES_UNKNOWN, 'the name selects by role, and this server does not know the current roles'],
  [EDE.CACHED_ERROR, 'the servers that it is forwarded to have just failed; wait 5 s'],
  [EDE.NO_REACHABLE_AUTHORITY, 'the servers that it is forwarded to do not answer it'],
  [EDE.NETWORK_ERROR, 'the servers that it is forwarded to cannot be reached'],
])

const RDATA = new Map([...SERVFAIL_TEXT].map(([ede, text]) => [ede, encodeTxtStrings([text])]))

/**
 * Replaces the SERVFAIL for a `_why.<name> TXT` query with a TXT record that gives the reason.
 * Returns false for other queries or unknown reasons, which keep the SERVFAIL.
 */
export function writeServfailReason(message: MessageWriter, query: DnsQuery, ede: number): boolean {
  const { key, keyView, type } = query
  if (type !== TYPE.TXT || key[0] !== 4 || keyView.getUint32(1) !== WHY_LABEL) return false
  const rdata = RDATA.get(ede)
  if (rdata === undefined) return false
  // Discard any records written before the failure.
  message.at = query.questionEnd
  message.answers = message.authorities = message.additionals = 0
  message.isTruncated = message.isMinimal || RECORD_OVERHEAD + rdata.length > message.freeBytes
  if (message.isTruncated) return true
  message.beginRecord(QNAME, TYPE.TXT, 0, rdata.length)
  for (const octet of rdata) message.u8(octet)
  message.answers++
  return true
}
