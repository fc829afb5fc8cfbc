import { concatNames, latin1, parseName } from '../name.ts'
import { CLASS, RCODE, TYPE } from '../protocol.ts'
import { encodeTxtStrings } from '../records/txt-rdata.ts'
import { EntryBuilder, FIXED_BYTES, type CacheEntry } from './cache-entry.ts'
import type { ForwardQuestion } from './question.ts'

/**
 * Secrets for forwarding loop detection: unguessable lower-case alphanumeric strings, generated per
 * process.
 */
export interface LoopSecrets {
  /**
   * First label of the name in the loop detection query. Upstreams, and the servers that they
   * query, can see it.
   */
  readonly label: string
  /**
   * The TXT value with which this server answers its own loop detection query. It appears nowhere
   * in the query, so third parties cannot fake a loop.
   */
  readonly proof: string
}

/**
 * Parent domain of the loop detection query sent to the default upstreams. RFC 2606 reserves
 * `example.`, but resolvers still forward it.
 */
const PROBE_SUFFIX = parseName('loop.example.')

/**
 * Detects upstreams that forward queries back to this server. Each upstream is sent a query whose
 * secret answer only this server knows, so a correct answer proves a loop. The answer cannot be
 * derived from the query name. Otherwise attackers could fake a loop to disable upstreams
 * (CVE-2026-26018).
 */
export class LoopProbe {
  readonly #label: Uint8Array
  readonly #proof: Uint8Array

  constructor({ label, proof }: LoopSecrets) {
    this.#label = parseName(`${label}.`)
    this.#proof = encodeTxtStrings([proof])
  }

  /**
   * Returns the loop detection question to send to the upstreams that serve the domain `suffix`.
   */
  questionFor(suffix: Uint8Array): ForwardQuestion {
    const parent = suffix.length === 1 ? PROBE_SUFFIX : suffix
    const name = concatNames(this.#label, parent)
    return { name, type: TYPE.TXT, isDnssec: false, isCheckingDisabled: false }
  }

  /**
   * Returns the secret TXT answer if the question is this server's own loop detection query,
   * otherwise undefined.
   */
  answer({ name, type }: ForwardQuestion): CacheEntry | undefined {
    if (type !== TYPE.TXT || name.length <= this.#label.length) return undefined
    // Skip the final root octet, where the probe name continues with its suffix.
    for (let i = 0; i < this.#label.length - 1; i++) {
      if (name[i] !== this.#label[i]) return undefined
    }
    const builder = new EntryBuilder()
    const record = { owner: name, type, class: CLASS.IN, ttl: 0, data: this.#proof }
    builder.addAnswer(record, 0, 0)
    return builder.build({ rcode: RCODE.NOERROR, isAuthentic: false, isUnfinished: false, ttl: 0 })
  }

  isProof({ records, answers }: CacheEntry): boolean {
    return answers === 1 && records[0]?.wire.slice(FIXED_BYTES) === latin1(this.#proof)
  }
}
