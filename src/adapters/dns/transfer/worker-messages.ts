import type { SecondaryRequest } from '../../../core/dns/transfer/secondary-requests.ts'
import type { PackedDnsEntry } from '../../../core/dns/stored/packed-entries.ts'
import type { TsigKey } from '../../../core/dns/transfer/tsig.ts'
import type { StuckZone } from '../../../core/dns/transfer/zones.ts'
import type { LogFields, LogLevel } from '../../../engine/ports.ts'
import type { NotifyResult, Secondary } from './notifier.ts'
import type { SecondarySerial } from '../../../core/dns/transfer/secondary-serial.ts'

/** Zone transfer messages between the DNS workers, the main thread and the transfer thread. */

/**
 * Zone transfer messages from a DNS worker to the main thread. `id` is unique within that worker.
 */
export type FromTransferProxy =
  | TransferMessage
  | { readonly kind: 'secondary_request'; readonly request: SecondaryRequest }

export type TransferMessage =
  | {
      readonly kind: 'transfer'
      readonly id: number
      /** The raw request. The client's access and signature have already been checked. */
      readonly request: Uint8Array
      readonly client: string
    }
  /** The client has read one more chunk, so the next chunk may be sent. */
  | { readonly kind: 'transfer_taken'; readonly id: number }
  /** The client's connection has closed. */
  | { readonly kind: 'transfer_gone'; readonly id: number }

/** Zone transfer messages from the main thread to a DNS worker. */
export type ToTransferProxy =
  | {
      readonly kind: 'transfer_data'
      readonly id: number
      /**
       * Complete DNS messages with their TCP length prefixes. The buffer is moved between threads,
       * not copied.
       */
      readonly bytes: Uint8Array<ArrayBuffer>
      readonly isLast: boolean
    }
  /** The transfer failed partway, so the connection must be closed. */
  | { readonly kind: 'transfer_cut'; readonly id: number }

/** The type of a zone transfer: full (AXFR) or incremental (IXFR). */
export type TransferKind = 'axfr' | 'ixfr'

export const TRANSFER_RESULTS = [
  /** The whole zone was sent. */
  'full',
  /** Only the changes since the client's version were sent. */
  'delta',
  /** The client was up to date. */
  'current',
  /** This server does not have the zone. */
  'not_authoritative',
  /**
   * The transfer failed, for example because too many were in progress or a record was too large
   * for a DNS message.
   */
  'failed',
  /** The client disconnected. */
  'aborted',
] as const
export type TransferResult = (typeof TRANSFER_RESULTS)[number]

/** Messages from the main thread to the zone transfer thread. */
export type ToTransferThread =
  /**
   * A message relayed from a DNS worker. `line` is an ID of that worker, used to route the replies.
   */
  | { readonly kind: 'ask'; readonly line: number; readonly message: TransferMessage }
  /** The DNS worker has exited, so its transfers must be aborted. */
  | { readonly kind: 'forget'; readonly line: number }
  | {
      readonly kind: 'load'
      readonly apex: Uint8Array
      /** The zone's records, packed by `packRecords`. The buffer is transferred, not copied. */
      readonly records: Uint8Array<ArrayBuffer>
    }
  /** Whole writes of stored records and zones. */
  | { readonly kind: 'stored'; readonly entries: readonly PackedDnsEntry[] }
  | { readonly kind: 'stored_keys'; readonly keys: readonly TsigKey[] }
  | { readonly kind: 'unload'; readonly apex: Uint8Array }
  /**
   * The server can now answer secondaries, so start notifying them, including for zones loaded
   * earlier.
   */
  | { readonly kind: 'start' }

/** Messages from the zone transfer thread to the main thread. */
export type FromTransferThread =
  | { readonly kind: 'reply'; readonly line: number; readonly message: ToTransferProxy }
  | {
      readonly kind: 'event'
      readonly level: LogLevel
      readonly name: string
      readonly facts: LogFields
    }
  | { readonly kind: 'stuck'; readonly zones: readonly StuckZone[] }
  | {
      readonly kind: 'serials'
      readonly secondary: string
      readonly serials: readonly SecondarySerial[]
    }
  | { readonly kind: 'counts'; readonly counts: TransferCounts }

export interface TransferCounts {
  readonly transfers: readonly (readonly [TransferKind, TransferResult, number])[]
  readonly notifies: readonly (readonly [NotifyResult, number])[]
  readonly running: number
  /** Total bytes sent in zone transfers. */
  readonly bytes: number
}

/** Startup data of the zone transfer thread. Structured-cloneable. */
export interface TransferData {
  readonly keys: readonly TsigKey[]
  readonly secondaries: readonly Secondary[]
  /** Maximum number of concurrent zone transfers. */
  readonly transfersMax: number
  /** The path of the file with the zones' announced versions. */
  readonly serialsFile: string
}
