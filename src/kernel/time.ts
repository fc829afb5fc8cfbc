import { parseDuration } from './duration.ts'

const DAY_MS = 86_400_000
const TIME_LENGTH_MAX = 100

const CLOCK = /^(\d\d?):([0-5]\d)(?::([0-5]\d)(?:[.,](\d{1,9}))?)?(?: ?([ap])m)?$/i
const DATE = /^(\d{4})([-/])(\d\d?)\2(\d\d?)(?:[T ](.+))?$/i
const ZONE = / ?(?:Z|UTC|GMT|(?:UTC|GMT)?([+-])([01]?\d|2[0-3])(?::?([0-5]\d))?)$/i

/**
 * Parses a time of day such as `3:17`, `03:17:20` or `3:17 pm` into ms since midnight. Returns
 * undefined for invalid input, including a time with a UTC offset.
 */
export function parseTimeOfDay(text: string): number | undefined {
  const [, hours, minutes, seconds = '0', fraction = '', half] = CLOCK.exec(text) ?? []
  let hour = Number(hours)
  if (half === undefined ? !(hour < 24) : hour < 1 || hour > 12) return undefined
  if (half !== undefined) hour = (hour % 12) + (half.toLowerCase() === 'p' ? 12 : 0)
  const ms = Number(fraction.padEnd(3, '0').slice(0, 3))
  return ((hour * 60 + Number(minutes)) * 60 + Number(seconds)) * 1_000 + ms
}

/**
 * Parses a point in time into ms since the epoch: `now`, `20m ago` or `20m`, a time of day (its
 * latest occurrence until `now`), a date with an optional time, or any ISO 8601 timestamp. A time
 * without a zone is UTC, as in all command output. Returns undefined for invalid input.
 */
export function parseTime(text: string, now: number): number | undefined {
  if (text.length > TIME_LENGTH_MAX) return undefined
  if (text.toLowerCase() === 'now') return now
  const ago = parseDuration(text.replace(/ ago$/i, ''))
  if (ago !== undefined) return ago <= now ? now - ago : undefined
  const sinceMidnight = parseZonedTimeOfDay(text)
  if (sinceMidnight !== undefined) {
    return now - ((((now - sinceMidnight) % DAY_MS) + DAY_MS) % DAY_MS)
  }
  return parseDateAndTime(text) ?? parseIsoTimestamp(text)
}

/** Returns the ms since midnight UTC. With an offset, the result may lie outside that day. */
function parseZonedTimeOfDay(text: string): number | undefined {
  const [zone = '', sign, hours = '0', minutes = '0'] = ZONE.exec(text) ?? []
  const ms = parseTimeOfDay(text.slice(0, text.length - zone.length))
  const offsetMs = (Number(hours) * 60 + Number(minutes)) * (sign === '-' ? -60_000 : 60_000)
  return ms === undefined ? undefined : ms - offsetMs
}

function parseDateAndTime(text: string): number | undefined {
  const [, year, , month = '', day = '', time = '0:00'] = DATE.exec(text) ?? []
  if (year === undefined) return undefined
  const midnight = parseIsoTimestamp(`${year}-${month.padStart(2, '0')}-${day.padStart(2, '0')}`)
  const ms = parseZonedTimeOfDay(time)
  return midnight === undefined || ms === undefined ? undefined : midnight + ms
}

/** Avoids `PlainDateTime`, which accepts an offset or a zone and ignores it. */
function parseIsoTimestamp(text: string): number | undefined {
  const readers = [
    () => Temporal.Instant.from(text),
    () => Temporal.ZonedDateTime.from(text.includes('[') ? text : `${text}[UTC]`),
  ]
  for (const read of readers) {
    try {
      return read().epochMilliseconds
    } catch (error) {
      if (!(error instanceof RangeError)) throw error
    }
  }
  return undefined
}
