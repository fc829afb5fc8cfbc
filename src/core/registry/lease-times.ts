import { parseCompactDuration } from '../../kernel/duration.ts'
import { invalid } from '../../kernel/errors.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import type { LeaseTimes, Metadata } from './instance.ts'

/**
 * Nacos' defaults: a heartbeat every 5 s, unhealthy after 15 s without one, and removed after 30 s.
 */
export const DEFAULT_LEASE_TIMES: LeaseTimes = {
  intervalMs: millis(5_000),
  unhealthyMs: millis(15_000),
  removeMs: millis(30_000),
}

export const HEARTBEAT_INTERVAL_KEY = 'preserved.heart.beat.interval'
const UNHEALTHY_KEY = 'preserved.heart.beat.timeout'
const REMOVE_KEY = 'preserved.ip.delete.timeout'

/**
 * Reads heartbeat timeouts such as `15000` or `15s` from Nacos' preserved metadata keys, ignoring
 * unparsable values. If a timeout is shorter than the heartbeat interval, falls back to reading
 * only plain numbers, as Nacos does. Throws if a timeout is still too short.
 */
export function parseLeaseTimes(metadata: Metadata): LeaseTimes {
  const hasOverrides =
    metadata.has(HEARTBEAT_INTERVAL_KEY) || metadata.has(UNHEALTHY_KEY) || metadata.has(REMOVE_KEY)
  if (!hasOverrides) return DEFAULT_LEASE_TIMES
  const times = readTimes(metadata, (text) => parseCompactDuration(text, 1))
  if (isConsistent(times)) return times
  const plain = readTimes(metadata, (text) => (/^\d+$/.test(text) ? Number(text) : undefined))
  if (isConsistent(plain)) return plain
  throw invalid(
    "Instance 'heart beat interval' must less than 'heart beat timeout' and 'ip delete timeout'.",
  )
}

/** Returns true if the instance cannot time out between two heartbeats. */
function isConsistent({ intervalMs, unhealthyMs, removeMs }: LeaseTimes): boolean {
  return unhealthyMs >= intervalMs && removeMs >= intervalMs
}

function readTimes(metadata: Metadata, parse: (text: string) => number | undefined): LeaseTimes {
  const read = (key: string, fallback: Millis): Millis => {
    const ms = parse(metadata.get(key) ?? '')
    // Cap at twelve digits (about 30 years), so that huge values do not become infinity.
    return ms === undefined ? fallback : millis(Math.min(ms, 999_999_999_999))
  }
  const intervalMs = read(HEARTBEAT_INTERVAL_KEY, DEFAULT_LEASE_TIMES.intervalMs)
  const unhealthyMs = read(UNHEALTHY_KEY, DEFAULT_LEASE_TIMES.unhealthyMs)
  const removeMs = read(REMOVE_KEY, DEFAULT_LEASE_TIMES.removeMs)
  const isDefault =
    intervalMs === DEFAULT_LEASE_TIMES.intervalMs &&
    unhealthyMs === DEFAULT_LEASE_TIMES.unhealthyMs &&
    removeMs === DEFAULT_LEASE_TIMES.removeMs
  return isDefault ? DEFAULT_LEASE_TIMES : { intervalMs, unhealthyMs, removeMs }
}
