import { millis } from '../../../../src/kernel/brand.ts'
import { CryptoRng } from '../../../../src/adapters/dns/forward/crypto-rng.ts'
import { NODE_UPSTREAM_IO } from '../../../../src/adapters/dns/forward/exchange.ts'
import { Forwarder } from '../../../../src/adapters/dns/forward/forwarder.ts'
import type { ForwardLimits } from '../../../../src/core/dns/forward/admission.ts'
import { ForwardCache, type CachedAnswer } from '../../../../src/core/dns/forward/cache.ts'
import { buildLocalEntry } from '../../../../src/core/dns/forward/entry-draft.ts'
import { FailureCache } from '../../../../src/core/dns/forward/failure-cache.ts'
import type {
  ResolvedQuestion,
  PendingQuestion,
} from '../../../../src/core/dns/forward/forwarded-names.ts'
import type { ForwardQuestion } from '../../../../src/core/dns/forward/question.ts'
import { Upstream } from '../../../../src/core/dns/forward/upstream.ts'
import { parseName } from '../../../../src/core/dns/name.ts'
import type { FakeUpstream } from './fake-upstream.ts'

/** Gets the longest timeout at once, so that a pause of the host does not cause a retry. */
class PatientUpstream extends Upstream {
  override timeoutMs(): number {
    return super.timeoutMs(Infinity)
  }
}

/** A forwarder on real sockets with its cache. Its counters are collected in `counts`. */
export class ForwarderFixture implements Disposable {
  readonly cache: ForwardCache = new ForwardCache({
    bytesMax: 1 << 22,
    staleMs: millis(86_400_000),
    hashKeys: [1, 2],
  })
  readonly counts: Map<string, number> = new Map()
  readonly forwarder: Forwarder
  readonly #upstreams: readonly Upstream[]

  constructor(upstreams: readonly FakeUpstream[], limits: Partial<ForwardLimits> = {}) {
    this.#upstreams = upstreams.map(
      ({ port }) => new PatientUpstream({ address: '127.0.0.1', port }, false),
    )
    this.forwarder = new Forwarder({
      unadopted: () => undefined,
      cache: this.cache,
      failures: new FailureCache(),
      rng: new CryptoRng(),
      settings: { randomizesCase: true, ttlMax: 86_400, negativeTtlMax: 3_600 },
      limits: { inFlightMax: 1_000, perClientMax: 1_000, ...limits },
      now: () => performance.now(),
      count: (scalar, by) => this.counts.set(scalar, (this.counts.get(scalar) ?? 0) + by),
      observe: () => undefined,
      onHealthyShed: () => undefined,
      onFailure: () => undefined,
      onMiss: () => undefined,
      ...NODE_UPSTREAM_IO,
      guard: (work) => {
        work()
        return true
      },
    })
  }

  /**
   * Resolves a name and returns the last byte of its address, or a description of the other
   * outcome.
   */
  async resolve(name: string, client = 'a', hasStale = false): Promise<string> {
    const given = Promise.withResolvers<ResolvedQuestion | undefined>()
    this.forwarder.resolve(this.#pending(name, hasStale), client, given.resolve)
    const outcome = (await given.promise)?.outcome
    if (outcome === undefined) return 'stale'
    if (outcome.kind === 'failure') return `failure ${outcome.ede}`
    return String(outcome.entry.listData(1).at(-1)?.at(-1))
  }

  /** Prefetches a name, as `ForeignNames` does for entries about to expire. */
  refresh(name: string): void {
    this.forwarder.refresh(this.#pending(name, true))
  }

  /** Puts an address into the cache. */
  seed(name: string, ttl: number): void {
    const data = Uint8Array.of(192, 0, 2, 7)
    const entry = buildLocalEntry(parseName(name), { rcode: 0, type: 1, ttl, data })
    if (entry !== undefined) this.cache.put(questionFor(name), entry, performance.now())
  }

  cached(name: string): CachedAnswer | undefined {
    return this.cache.find(questionFor(name), performance.now())
  }

  #pending(name: string, hasStale: boolean): PendingQuestion {
    const suffix = parseName('.')
    const route = { suffix, upstreams: this.#upstreams, isInBailiwick: () => true }
    return { question: questionFor(name), route, hasStale }
  }

  [Symbol.dispose](): void {
    this.forwarder.close()
  }
}

function questionFor(name: string): ForwardQuestion {
  return { name: parseName(name), type: 1, isDnssec: false, isCheckingDisabled: false }
}
