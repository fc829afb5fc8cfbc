import { PROTOS } from '../../core/dns/counters.ts'
import { rcodeName } from '../../core/dns/explain/rcode-name.ts'
import { QueryLogReader, QUERY_LOG_BYTES, type LoggedQuery } from '../../core/dns/query-log/ring.ts'
import { typeName } from '../../core/dns/rdata/type-names.ts'
import type { Telemetry } from '../../engine/ports.ts'

/** Interval at which the workers' ring buffers are drained. */
const DRAIN_INTERVAL_MS = 200

/** Logs the sampled DNS responses that the workers write to their ring buffers. */
export class QueryLog implements Disposable {
  readonly rings: readonly SharedArrayBuffer[]
  readonly #readers: readonly QueryLogReader[]
  readonly #telemetry: Pick<Telemetry, 'event'>
  readonly #timer: NodeJS.Timeout

  constructor(workers: number, telemetry: Pick<Telemetry, 'event'>) {
    this.rings = Array.from({ length: workers }, () => new SharedArrayBuffer(QUERY_LOG_BYTES))
    this.#readers = this.rings.map((ring) => new QueryLogReader(ring))
    this.#telemetry = telemetry
    this.#timer = setInterval(() => this.#drain(), DRAIN_INTERVAL_MS)
    this.#timer.unref()
  }

  /** Stops the timer and logs the remaining entries. */
  [Symbol.dispose](): void {
    clearInterval(this.#timer)
    this.#drain()
  }

  #drain(): void {
    for (const reader of this.#readers) {
      for (const logged of reader.drain()) this.#write(logged)
    }
  }

  #write(logged: LoggedQuery): void {
    const { wallMs, seconds, type, rcode, answers, bytes, proto, client, name } = logged
    this.#telemetry.event('info', 'dns_query', {
      at: new Date(wallMs).toISOString(),
      client,
      proto: PROTOS[proto] ?? 'other',
      name,
      type: typeName(type),
      rcode: rcodeName(rcode),
      answers,
      bytes,
      us: Math.round(seconds * 1e6),
    })
  }
}
