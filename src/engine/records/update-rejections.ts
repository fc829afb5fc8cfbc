import type { UpdateRejection } from '../../core/dns/update/outcome.ts'
import { RepeatedFailures } from '../../kernel/repeated-failures.ts'
import { SummarizedEvents } from '../auth/summarized-events.ts'
import type { EngineClock, Telemetry } from '../ports.ts'

/** A DHCP server of a small site may send nothing for hours. */
const QUIET_MS = 3 * 3_600_000

interface UpdateRejectionsDeps {
  readonly clock: Pick<EngineClock, 'now' | 'after'>
  readonly telemetry: Pick<Telemetry, 'event'>
}

/** Logs why dynamic updates fail, and tells which keys keep being rejected. */
export class UpdateRejections implements Disposable {
  readonly #clock: UpdateRejectionsDeps['clock']
  readonly #events: SummarizedEvents
  readonly #failures = new RepeatedFailures<UpdateRejection>(QUIET_MS)

  constructor({ clock, telemetry }: UpdateRejectionsDeps) {
    this.#clock = clock
    this.#events = new SummarizedEvents(clock, ({ account: key = '', ...fields }) =>
      telemetry.event('warn', 'dns_update_rejected', { key, ...fields }),
    )
  }

  /** The last rejection of each key that keeps being rejected. */
  get lasting(): readonly UpdateRejection[] {
    return this.#failures.list(this.#clock.now())
  }

  /** Logs a failure for which the client is not to blame. */
  log({ key, client, zone, reason }: UpdateRejection): void {
    this.#events.record({ account: key, client, zone, reason })
  }

  record({ key, client, zone, reason }: UpdateRejection): void {
    const rejection = { key, client, zone, reason }
    this.log(rejection)
    if (key !== '') this.#failures.record(key, rejection, this.#clock.now())
  }

  clear(key: string): void {
    this.#failures.delete(key)
  }

  [Symbol.dispose](): void {
    this.#events[Symbol.dispose]()
  }
}
