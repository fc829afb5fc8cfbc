import { REQUEST_WAIT_MAX_MS, TICK_GAP_MAX_MS } from '../../core/cluster/timing.ts'
import type { EnginePorts, QueueReading } from '../ports.ts'

/** Delays must add up to this time before they count as overload. One stall never does. */
const OVERLOAD_MS = 10_000
/** The rate at which time without delays cancels earlier delays. */
const RECOVERY_RATE = 0.25

const NO_QUEUES: QueueReading = { heartbeatsMs: 0, reconnectsMs: 0, cpuShare: 1, isStarved: false }

/** Knows how long requests wait for this server, and whether that amounts to overload. */
export class LoadMonitor {
  readonly #ports: Pick<EnginePorts, 'clock' | 'telemetry' | 'queues'>
  #sampledAt: number
  #delayedMs = 0
  #isShortOfCpu = false
  #overload: QueueReading | undefined

  constructor(ports: Pick<EnginePorts, 'clock' | 'telemetry' | 'queues'>) {
    this.#ports = ports
    this.#sampledAt = ports.clock.now()
  }

  /** The last reading with a delay. Undefined unless the server is overloaded. */
  get overload(): QueueReading | undefined {
    return this.#overload
  }

  /** Whether overload or a stall has lately delayed all clients. */
  get hasDelayedClients(): boolean {
    // The end of a connection may be read before the first sample after a stall.
    return this.#delayedMs > 0 || this.#ports.clock.now() - this.#sampledAt > TICK_GAP_MAX_MS
  }

  /** Whether the host gives this server so little CPU time that clients wait. */
  get isShortOfCpu(): boolean {
    return this.#isShortOfCpu
  }

  /** Reads the queues, and relieves them. Call it several times within `TICK_GAP_MAX_MS`. */
  sample(): QueueReading {
    const { clock, queues } = this.#ports
    const reading = queues?.read() ?? NO_QUEUES
    const now = clock.now()
    const gapMs = now - this.#sampledAt
    this.#sampledAt = now
    const lagMs = Math.max(reading.heartbeatsMs, reading.reconnectsMs)
    this.#isShortOfCpu = reading.isStarved && Math.max(lagMs, gapMs) > TICK_GAP_MAX_MS
    if (lagMs >= REQUEST_WAIT_MAX_MS || gapMs > TICK_GAP_MAX_MS)
      this.#addDelay(Math.min(gapMs, REQUEST_WAIT_MAX_MS), reading)
    else this.#recover(gapMs)
    if (lagMs > 0) queues?.relieve(this.#overload !== undefined)
    return reading
  }

  #addDelay(ms: number, reading: QueueReading): void {
    this.#delayedMs = Math.min(OVERLOAD_MS, this.#delayedMs + ms)
    if (this.#overload === undefined) {
      if (this.#delayedMs < OVERLOAD_MS) return
      const cpuPercent = Math.round(100 * reading.cpuShare)
      this.#ports.telemetry.event('warn', 'server_overloaded', { cpuPercent })
    }
    // A server that catches up has its CPU time back, but the cause remains the same.
    if (reading.isStarved || this.#overload?.isStarved !== true) this.#overload = reading
  }

  #recover(ms: number): void {
    this.#delayedMs = Math.max(0, this.#delayedMs - ms * RECOVERY_RATE)
    if (this.#delayedMs > 0 || this.#overload === undefined) return
    this.#overload = undefined
    this.#ports.telemetry.event('info', 'server_overloaded_ended', {})
  }
}
