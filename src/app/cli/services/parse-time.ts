import { invalid } from '../../../kernel/errors.ts'
import { parseDuration } from '../../../kernel/duration.ts'

/**
 * Parses a time such as `14:03` (its latest occurrence before `now`), `2026-12-24 14:03`, `20m`
 * (ago) or an ISO timestamp. A time without a zone is UTC, as in all command output. Returns
 * undefined if `text` is undefined.
 */
export function parseTimeFlag(
  text: string | undefined,
  now: Temporal.Instant,
): Temporal.Instant | undefined {
  if (text === undefined) return undefined
  const ago = /^\d+$/.test(text) ? undefined : parseDuration(text, 1)
  if (ago !== undefined) return now.subtract({ milliseconds: ago })
  try {
    return /^\d?\d:/.test(text)
      ? latestOccurrence(text.replace(/^\d:/, '0$&'), now)
      : parseTimestamp(text)
  } catch {
    const examples = '14:03 (UTC), 2026-12-24T14:03+01:00 or 20m for 20 minutes ago'
    throw invalid(`--at must be a time such as ${examples}; got ${text}`)
  }
}

function latestOccurrence(text: string, now: Temporal.Instant): Temporal.Instant {
  const utcNow = now.toZonedDateTimeISO('UTC')
  const today = utcNow.withPlainTime(Temporal.PlainTime.from(text.replace(/Z$/i, '')))
  return (
    today.epochMilliseconds > now.epochMilliseconds ? today.subtract({ days: 1 }) : today
  ).toInstant()
}

function parseTimestamp(text: string): Temporal.Instant {
  const hasZone = /(?:Z|[+-]\d\d:?\d\d)$/i.test(text)
  if (hasZone) return Temporal.Instant.from(text)
  return Temporal.PlainDateTime.from(text.replace(' ', 'T')).toZonedDateTime('UTC').toInstant()
}
