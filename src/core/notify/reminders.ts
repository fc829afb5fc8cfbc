import { parseDuration } from '../../kernel/duration.ts'
import type { EventNotification } from './notification.ts'
import { isOff } from '../../kernel/keywords.ts'

const REMIND_MIN_MS = 600_000
const REMIND_MAX_MS = 30 * 86_400_000

/**
 * Parses a webhook's reminder interval into ms. Returns 0 for `off`, and undefined for invalid
 * input.
 */
export function parseReminderInterval(text: string): number | undefined {
  if (isOff(text)) return 0
  // A number without a unit is ambiguous.
  const ms = parseDuration(text)
  return ms !== undefined && ms >= REMIND_MIN_MS && ms <= REMIND_MAX_MS ? ms : undefined
}

/**
 * Yields the reminders that are due between two wall-clock times. Intervals count from the start of
 * each outage, so all members compute the same reminders.
 */
export function* dueReminders(
  down: Iterable<EventNotification>,
  everyMs: number,
  { after, until }: { readonly after: number; readonly until: number },
): Iterable<EventNotification> {
  for (const notification of down) {
    const since = notification.at
    const at = until - ((until - since) % everyMs)
    if (at > after && at > since) yield { ...notification, at, since, isOld: false }
  }
}
