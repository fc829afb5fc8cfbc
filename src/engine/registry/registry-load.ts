import { extraNameRef, preferredCaseVariant } from '../../core/dns/compile/name-claims.ts'
import { instanceRecordPrefix } from '../../core/registry/storage-format.ts'
import { routingOf } from '../../core/registry/routing.ts'
import { findService, type ServiceRef, type Snapshot } from '../../core/registry/state.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { ZonePublisher } from '../ports.ts'

/**
 * Up to this many saved entries load in about two seconds. Clients are better off waiting for that
 * than getting errors.
 */
const LARGE_ENTRIES = 100_000

/** The time that the server needs to handle one registration. */
const REGISTRATION_MS = 0.1

/** JavaScript and the store sort strings differently from these code units on. */
const SORTS_DIFFERENTLY = /[\uD800-\uFFFF]/

/**
 * Tracks how much of the saved registry has been loaded at startup, so that the server can run
 * meanwhile. Saved instances arrive in key order, so a service is complete once the load has passed
 * its keys. Until then, neither DNS nor the API returns the service. Writes are rejected for the
 * whole load, because they depend on saved state such as overrides and owners of DNS names, and
 * because the saved copy would overwrite them.
 */
export class RegistryLoad {
  readonly #zones: Pick<ZonePublisher, 'publish'>
  readonly #large = Promise.withResolvers<void>()
  /** Changed services that are not in DNS yet, by the prefix of their instance records. */
  readonly #withheld = new Map<string, ServiceRef>()
  #isLoading = false
  /** The last key loaded. */
  #position = ''
  #entryCount = 0
  #entryCountAtRelease = 0

  constructor(zones: Pick<ZonePublisher, 'publish'>) {
    this.#zones = zones
  }

  get isLoading(): boolean {
    return this.#isLoading
  }

  /** True if the load takes so long that the server does not wait for its end. */
  get isLarge(): boolean {
    return this.#entryCount > LARGE_ENTRIES
  }

  /** Resolves when `isLarge` becomes true, which may be never. */
  get whenLarge(): Promise<void> {
    return this.#large.promise
  }

  /**
   * How long heartbeat timeouts wait after a large load, so that no instance expires while its
   * client is still queueing to register again.
   */
  get graceMs(): number {
    return this.isLarge ? this.#entryCount * REGISTRATION_MS : 0
  }

  begin(): void {
    this.#isLoading = true
  }

  /** Records that `count` more entries are in `snapshot`, the last of which has the key `last`. */
  advance(last: string, count: number, snapshot: Snapshot): void {
    this.#position = last
    this.#entryCount += count
    if (this.isLarge) this.#large.resolve()
    // Scanning after every page would be quadratic if many services come from the durable store.
    if (this.#entryCount - this.#entryCountAtRelease >= this.#withheld.size) this.#release(snapshot)
  }

  finish(snapshot: Snapshot): void {
    this.#isLoading = false
    this.#release(snapshot)
  }

  /** Publishes changed services to DNS, or withholds them during the load. */
  publish(touched: readonly ServiceRef[], snapshot: Snapshot): void {
    if (!this.#isLoading) return this.#zones.publish(touched, snapshot)
    for (const ref of touched) this.#withheld.set(instanceRecordPrefix(ref), ref)
  }

  /** Throws `unavailable` during the load. */
  checkFinished(): void {
    if (this.#isLoading) throw loadingError()
  }

  /** Throws `unavailable` if some of a service's saved instances may not be loaded yet. */
  checkService(ref: ServiceRef): void {
    if (this.#isLoading && !this.#hasPassed(instanceRecordPrefix(ref))) throw loadingError()
  }

  #release(snapshot: Snapshot): void {
    this.#entryCountAtRelease = this.#entryCount
    const released: ServiceRef[] = []
    for (const [prefix, ref] of this.#withheld) {
      if (this.#isLoading && (!this.#hasPassed(prefix) || this.#mayLoseName(snapshot, ref)))
        continue
      this.#withheld.delete(prefix)
      released.push(ref)
    }
    if (released.length > 0) this.#zones.publish(released, snapshot)
  }

  /**
   * Returns true if a service that is not loaded yet may own one of this service's DNS names. The
   * lower-case spelling of a name wins a tie, and its keys come after those of other spellings.
   */
  #mayLoseName(snapshot: Snapshot, ref: ServiceRef): boolean {
    const service = findService(snapshot, ref)
    if (service === undefined) return false
    if (service.yields === true) return true
    const isMissing = (rival: ServiceRef): boolean =>
      rival !== ref && !this.#hasPassed(instanceRecordPrefix(rival))
    for (const label of routingOf(service.settings).names.keys()) {
      if (isMissing(preferredCaseVariant(extraNameRef(ref, label)))) return true
    }
    return isMissing(preferredCaseVariant(ref))
  }

  #hasPassed(prefix: string): boolean {
    const position = this.#position
    return prefix < position && !position.startsWith(prefix) && !SORTS_DIFFERENTLY.test(prefix)
  }
}

function loadingError(): CairnError {
  return new CairnError('unavailable', 'the server is still loading its saved instances: try again')
}
