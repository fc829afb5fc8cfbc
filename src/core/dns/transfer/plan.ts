import type { ZoneRecord } from '../zone-file/diagnostics.ts'
import { isNewerSerial, soaSerial } from './serial.ts'

/** One version of a zone, which stays unchanged during a transfer. */
export interface ZoneVersion {
  readonly soa: ZoneRecord
  /** All records except the SOA. */
  readonly records: Iterable<ZoneRecord>
}

export interface TransferPlan {
  /** Whether to send the whole zone, its changes, or just the SOA to a client that has it. */
  readonly result: 'full' | 'delta' | 'current'
  readonly records: Iterable<ZoneRecord>
}

/**
 * Plans a transfer without a journal. `serial` is the client's serial for IXFR, or
 * undefined for AXFR. IXFR gets the whole zone too (RFC 1995 §4): a file can be saved twice with
 * one serial, so the client's serial does not tell which records the client has.
 */
export function planTransfer(version: ZoneVersion, serial: number | undefined): TransferPlan {
  const { soa } = version
  // RFC 1995 §2: a client with the same or a newer serial gets only the SOA.
  return serial === undefined || isNewerSerial(soaSerial(soa.rdata), serial)
    ? { result: 'full', records: fullTransferRecords(version) }
    : { result: 'current', records: [soa] }
}

/** Yields the records of a full transfer, with the SOA first and last (RFC 5936 §2.2). */
function* fullTransferRecords(version: ZoneVersion): Iterable<ZoneRecord> {
  yield version.soa
  yield* version.records
  yield version.soa
}
