import { millis } from '../../kernel/brand.ts'
import type { EngineClock } from '../ports.ts'

/** Time allowed for a request for a check to reach a peer, and for the finding to return. */
export const ROUND_TRIP_MS = 200

/** Calls `onEnd` after `ms`. After a stall, responses are still unread, so it waits once more. */
export function afterRunning(clock: EngineClock, ms: number, onEnd: () => void): Disposable {
  const dueAt = clock.now() + ms
  let timer = clock.after(millis(ms), () => {
    const lateMs = Math.min(ms, clock.now() - dueAt)
    timer = clock.after(millis(Math.max(0, lateMs)), onEnd)
  })
  return { [Symbol.dispose]: () => timer[Symbol.dispose]() }
}
