import type { DnsClient } from '../message/client.ts'
import { TYPE } from '../protocol.ts'
import { BLOCK } from '../table/layout.ts'
import type { CallerTable } from './caller-table.ts'

/** Records the current client's lookups of blocks in the zone table. */
export class LookupRecorder {
  readonly #callers: Pick<CallerTable, 'record' | 'recordType'>
  readonly #table: DataView
  readonly #client: DnsClient

  constructor(
    callers: Pick<CallerTable, 'record' | 'recordType'>,
    table: DataView,
    client: DnsClient,
  ) {
    this.#callers = callers
    this.#table = table
    this.#client = client
  }

  /** Ignores SOA queries, with which secondaries and clients of updates look for the zone. */
  record(block: number, type: number): void {
    const low = this.#table.getInt32(block + BLOCK.NAME_ID, true)
    if (low === 0 || type === TYPE.SOA) return
    this.#callers.recordType(low, type)
    this.#callers.record(low, this.#table.getInt32(block + BLOCK.NAME_ID + 4, true), this.#client)
  }
}
