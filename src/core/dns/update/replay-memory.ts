import { RCODE } from '../protocol.ts'
import { TRY_AGAIN, type SignedUpdate } from './outcome.ts'

/** About 15 MB. */
const ENTRIES_MAX = 100_000
/** A copy that a DNS thread has verified in its last second may still be on its way. */
const GRACE_SECONDS = 5
/** Covers the retries of a client. A later copy could undo what the client has done since. */
const RETRY_SECONDS = 15

type Signature = Pick<SignedUpdate, 'key' | 'signature' | 'validUntil'>
type Responses = Map<
  string,
  { readonly rcode: number; readonly validUntil: number; readonly firstAt: number }
>

/** The response codes of the updates whose signatures are still valid. */
export class ReplayMemory {
  /** By key and then by signature, oldest first. */
  readonly #keys = new Map<string, Responses>()
  readonly #max: number

  constructor(max: number = ENTRIES_MAX) {
    this.#max = max
  }

  /** Returns undefined if the update may be applied. */
  find({ key, signature }: Signature, unixSeconds: number): number | undefined {
    const { rcode, firstAt = 0 } = this.#keys.get(key)?.get(signature) ?? {}
    if (rcode !== TRY_AGAIN) return rcode
    return unixSeconds - firstAt < RETRY_SECONDS ? undefined : RCODE.SERVFAIL
  }

  /** At the limit, the busiest key loses an entry, so that its flood exposes no other key. */
  add({ key, signature, validUntil }: Signature, rcode: number, unixSeconds: number): void {
    const own = this.#keys.getOrInsertComputed(key, (): Responses => new Map())
    own.set(signature, { rcode, validUntil, firstAt: own.get(signature)?.firstAt ?? unixSeconds })
    let total = 0
    let largest = own
    for (const [name, responses] of this.#keys) {
      for (const [oldest, response] of responses) {
        if (response.validUntil + GRACE_SECONDS >= unixSeconds) break
        responses.delete(oldest)
      }
      if (responses.size === 0) this.#keys.delete(name)
      if (responses.size > largest.size) largest = responses
      total += responses.size
    }
    if (total > this.#max) largest.delete(largest.keys().next().value ?? '')
  }
}
