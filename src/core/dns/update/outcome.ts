/** The messages about dynamic updates (RFC 2136) between a DNS thread and the main thread. */
import type { UpdateResult } from '../counters.ts'
import type { StoredTsigKey } from '../transfer/tsig.ts'

/** What a DNS thread needs to know of the stored zones and their keys. */
export interface UpdateAccess {
  /** The `nameKey` of each stored zone. */
  readonly zones: ReadonlySet<string>
  readonly keys: readonly StoredTsigKey[]
}

export const NO_UPDATE_ACCESS: UpdateAccess = { zones: new Set(), keys: [] }

interface UpdateSender {
  /** The key's name without a final dot. Empty for an unsigned request. */
  readonly key: string
  readonly client: string
  /** The zone of an update, or the name of a query. */
  readonly zone: string
}

/** An update whose signature a DNS thread has verified. */
export interface SignedUpdate extends UpdateSender {
  readonly message: Uint8Array
  /** The secret that verified the signature, as stored. The key may have been replaced since. */
  readonly secret: string
  /** The MAC in base64, which identifies a repetition. */
  readonly signature: string
  /** The Unix time in seconds after which the signature is no longer accepted. */
  readonly validUntil: number
  readonly isUdp: boolean
}

/**
 * Stands for the response code of an update that has failed for now, and was not stored. Over UDP
 * it gets no response, because Kea tries again after silence, but takes SERVFAIL as final.
 */
export const TRY_AGAIN = -1

export interface UpdateOutcome {
  readonly rcode: number
  readonly result: UpdateResult
}

export interface UpdateRejection extends UpdateSender {
  readonly reason: string
}

/** Ends an update without a change. */
export class UpdateError extends Error {
  readonly rcode: number

  constructor(rcode: number, message: string) {
    super(message)
    this.rcode = rcode
  }
}
