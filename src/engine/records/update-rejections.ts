import type { UpdateRejection } from '../../core/dns/update/outcome.ts'
import { RepeatedFailures } from '../../kernel/repeated-failures.ts'
import { SummarizedEvents } from '../auth/summarized-events.ts'
import type { EngineClock, Telemetry } from '../ports.ts'
import type { ZoneKeys } from './zone-keys.ts'

/** A DHCP server of a small site may send nothing for hours. */
const QUIET_MS = 3 * 3_600_000
/** No command can end the series of a key that does not exist. */
const UNKNOWN_QUIET_MS = 600_000
/** Stands for all keys that are not stored. No key can have this name. */
const UNKNOWN = '(unknown)'

interface UpdateRejectionsDeps {
  readonly keys: Pick<ZoneKeys, 'find'>
  readonly clock: Pick<EngineClock, 'now' | 'after'>
  readonly telemetry: Pick<Telemetry, 'event'>
}

/**
 * Logs why dynamic updates fail, and tells which keys keep being rejected. Anyone can invent names
 * of keys, so those have tables of their own, where they cannot displace a stored key.
 */
export class UpdateRejections implements Disposable {
  readonly #deps: UpdateRejectionsDeps
  readonly #events: SummarizedEvents
  readonly #unknownEvents: SummarizedEvents
  readonly #failures = new RepeatedFailures<UpdateRejection>(QUIET_MS)
  readonly #unknownFailures = new RepeatedFailures<UpdateRejection>(UNKNOWN_QUIET_MS)

  constructor(deps: UpdateRejectionsDeps) {
    this.#deps = deps
    const createEvents = (): SummarizedEvents =>
      new SummarizedEvents(deps.clock, ({ account: key = '', ...fields }) =>
        deps.telemetry.event('warn', 'dns_update_rejected', { key, ...fields }),
      )
    this.#events = createEvents()
    this.#unknownEvents = createEvents()
  }

  /** The last rejection of each stored key that keeps being rejected, and of any other key. */
  get lasting(): readonly UpdateRejection[] {
    const now = this.#deps.clock.now()
    const unknown = this.#unknownFailures
      .list(now)
      .flatMap(({ key, client, zone, reason }) =>
        this.#isStored(key)
          ? []
          : { key: UNKNOWN, client, zone, reason: `for the name ${key}, ${reason}` },
      )
    return [...this.#failures.list(now), ...unknown]
  }

  /** Logs a failure for which the client is not to blame. */
  log({ key, client, zone, reason }: UpdateRejection): void {
    const events = this.#isStored(key) ? this.#events : this.#unknownEvents
    events.record({ account: key, client, zone, reason })
  }

  record({ key, client, zone, reason }: UpdateRejection): void {
    const rejection = { key, client, zone, reason }
    this.log(rejection)
    const now = this.#deps.clock.now()
    if (this.#isStored(key)) this.#failures.record(key, rejection, now)
    else if (key !== '') this.#unknownFailures.record(UNKNOWN, rejection, now)
  }

  clear(key: string): void {
    this.#failures.delete(key)
  }

  [Symbol.dispose](): void {
    for (const events of [this.#events, this.#unknownEvents]) events[Symbol.dispose]()
  }

  #isStored(key: string): boolean {
    return this.#deps.keys.find(key) !== undefined
  }
}
