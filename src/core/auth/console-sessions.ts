import { millis, type Millis } from '../../kernel/brand.ts'

/** Timeouts of a login session in the web console. */
export interface ConsoleSessionLimits {
  /** A session expires unless it is renewed within this time. */
  readonly idleTimeoutMs: Millis
  /** A session cannot be renewed beyond this time after the login. */
  readonly lifetimeMs: Millis
}

export const CONSOLE_SESSION_DEFAULTS: ConsoleSessionLimits = {
  idleTimeoutMs: millis(30 * 60_000),
  lifetimeMs: millis(8 * 3_600_000),
}
