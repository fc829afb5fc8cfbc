import type { Rng } from '../../../kernel/rng.ts'
import { latin1, parseName, prefixName } from '../name.ts'
import { RCODE, TYPE } from '../protocol.ts'
import { encodeTxtStrings } from '../rdata/txt-rdata.ts'
import type { CacheEntry } from './cache-entry.ts'
import { buildLocalEntry } from './entry-draft.ts'
import type { ForwardQuestion } from './question.ts'

/**
 * Secrets for forwarding loop detection: unguessable lower-case alphanumeric strings, generated per
 * process.
 */
export interface LoopSecrets {
  /**
   * The start of the name in the loop detection query. Upstreams, and the servers that they query,
   * can see it.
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
/** The number of random characters that follow the secret in a probe's first label. */
const NONCE_LENGTH = 8

/**
 * Detects upstreams that forward queries back to this server. Each upstream is sent a query whose
 * secret answer only this server knows, so a correct answer proves a loop. The answer cannot be
 * derived from the query name. Otherwise attackers could fake a loop to disable upstreams
 * (CVE-2026-26018).
 */
export class LoopProbe {
  readonly #label: string
  readonly #proof: Uint8Array

  constructor({ label, proof }: LoopSecrets) {
    this.#label = label
    this.#proof = encodeTxtStrings([proof])
  }

  /**
   * Returns a probe for the upstreams that serve the domain `suffix`. Each probe has a new name, so
   * that an upstream cannot answer it from its cache.
   */
  questionFor(suffix: Uint8Array, rng: Rng): ForwardQuestion {
    const parent = suffix.length === 1 ? PROBE_SUFFIX : suffix
    const nonce = rng.u32().toString(16).padStart(NONCE_LENGTH, '0')
    const name = prefixName([this.#label + nonce], parent)
    return { name, type: TYPE.TXT, isDnssec: false, isCheckingDisabled: false }
  }

  /**
   * Returns the secret TXT answer if the question is this server's own loop detection query,
   * otherwise undefined.
   */
  answer({ name, type }: ForwardQuestion): CacheEntry | undefined {
    if (type !== TYPE.TXT || name[0] !== this.#label.length + NONCE_LENGTH) return undefined
    if (!latin1(name).startsWith(this.#label, 1)) return undefined
    return buildLocalEntry(name, { rcode: RCODE.NOERROR, type, ttl: 0, data: this.#proof })
  }

  isProof(entry: CacheEntry): boolean {
    const [text] = entry.listData(TYPE.TXT)
    return entry.answers === 1 && text !== undefined && latin1(text) === latin1(this.#proof)
  }
}
