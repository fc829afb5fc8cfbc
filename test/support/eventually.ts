import { setTimeout as sleep } from 'node:timers/promises'

/** Timeout after which a test is considered hung, even on a busy machine. */
export const HANG_MS = 180_000

/** Retries `attempt` until it stops throwing. Rethrows the last error after `withinMs`. */
export async function eventually<T>(
  attempt: () => T | Promise<T>,
  withinMs: number = HANG_MS,
): Promise<T> {
  const started = performance.now()
  for (;;) {
    try {
      return await attempt()
    } catch (error) {
      if (performance.now() - started > withinMs) throw error
      await sleep(10)
    }
  }
}
