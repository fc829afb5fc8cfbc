/** An instance is flapping if it becomes unhealthy this many times within `FLAP_WINDOW_MS`. */
export const FLAP_FAILURES = 3
export const FLAP_WINDOW_MS = 600_000
