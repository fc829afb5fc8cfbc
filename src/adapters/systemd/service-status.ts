import { millis, type Millis } from '../../kernel/brand.ts'
import type { EngineClock } from '../../engine/ports.ts'

/** Interval at which a starting server moves the start timeout to `EXTEND_BY_MS` from now. */
const EXTEND_EVERY_MS = millis(10_000)
const EXTEND_BY_MS = 90_000
/** Time after which the start timeout is no longer extended, so that a stuck start fails. */
const EXTEND_MAX_MS = 15 * 60_000
/** The watchdog timeout, unless the unit sets `WatchdogSec=`. */
const WATCHDOG_MS = 60_000
/** Keep-alive messages per watchdog timeout. Several, so that one may be skipped. */
const PINGS_PER_TIMEOUT = 4

export interface ServiceStatusOptions {
  readonly notify: (state: string) => void
  readonly clock: Pick<EngineClock, 'every'>
  /** The value of `WATCHDOG_USEC`, which systemd sets if the unit has `WatchdogSec=`. */
  readonly watchdogUsec: string | undefined
  /** Returns false if a part of the server hangs. The watchdog is then not reset. */
  readonly isResponsive: () => boolean
}

/** Reports the state of the server to systemd, as a unit with `Type=notify` requires. */
export class ServiceStatus {
  readonly #options: ServiceStatusOptions
  #state: 'starting' | 'ready' | 'stopping' = 'starting'
  #timer: Disposable

  /** Starts extending the start timeout, because a large registry can take minutes to load. */
  constructor(options: ServiceStatusOptions) {
    this.#options = options
    options.notify('STATUS=Loading data')
    let extendedMs = 0
    this.#timer = options.clock.every(EXTEND_EVERY_MS, () => {
      extendedMs += EXTEND_EVERY_MS
      if (extendedMs <= EXTEND_MAX_MS) options.notify(`EXTEND_TIMEOUT_USEC=${EXTEND_BY_MS * 1_000}`)
    })
  }

  /**
   * Completes the start or a reload, and sets the line that `systemctl status` shows. The first
   * call also starts the watchdog.
   */
  ready(status: string): void {
    if (this.#state === 'stopping') return
    if (this.#state === 'starting') this.#startWatchdog()
    this.#state = 'ready'
    this.#options.notify(`READY=1\nSTATUS=${status}`)
  }

  /** Reports the beginning of a reload, which must end with `ready`. */
  reloading(): void {
    if (this.#state !== 'ready') return
    this.#options.notify(`RELOADING=1\nMONOTONIC_USEC=${process.hrtime.bigint() / 1_000n}`)
  }

  stopping(): void {
    this.#state = 'stopping'
    this.#timer[Symbol.dispose]()
    this.#options.notify('STOPPING=1\nSTATUS=')
  }

  /**
   * The server sets the timeout itself, and the packaged unit has no `WatchdogSec=`. systemd 239
   * would apply that setting on `daemon-reload` to a server that was started without it.
   */
  #startWatchdog(): void {
    const { notify, clock, watchdogUsec, isResponsive } = this.#options
    const configuredMs = Number(watchdogUsec) / 1_000
    const isConfigured = configuredMs > 0
    if (!isConfigured) notify(`WATCHDOG_USEC=${WATCHDOG_MS * 1_000}`)
    this.#timer[Symbol.dispose]()
    this.#timer = clock.every(pingInterval(isConfigured ? configuredMs : WATCHDOG_MS), () => {
      if (isResponsive()) notify('WATCHDOG=1')
    })
  }
}

/** Returns the interval of keep-alive messages, which is finite even if the timeout is not. */
function pingInterval(timeoutMs: number): Millis {
  return millis(Math.ceil(Math.min(timeoutMs, WATCHDOG_MS) / PINGS_PER_TIMEOUT))
}
