import { readFileSync, statSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { parseRecordJson } from '../../kernel/json.ts'
import { GuardedClock, type GuardedClockState } from '../../engine/time/guarded-clock.ts'
import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import { millis } from '../../kernel/brand.ts'

const SAVE_INTERVAL_MS = millis(600_000)
const HOUR_MS = 3_600_000

/**
 * Holds a wall clock that is protected against forward jumps of the system time. The clock's state
 * is saved to a file in the data directory, periodically and on disposal.
 */
export interface ClockFile extends AsyncDisposable {
  readonly clock: GuardedClock
}

/**
 * Reads the state that `openClockFile` saved to `path`, which includes the time when the server
 * last ran. If that file is missing or damaged, as after an upgrade, uses the modification time of
 * `fallbackPath` instead. Returns undefined if `fallbackPath` does not exist either.
 */
export function readClockState(path: string, fallbackPath: string): GuardedClockState | undefined {
  try {
    const { time, unconfirmedMs } = parseRecordJson(readFileSync(path, 'utf8'))
    if (typeof time === 'number' && typeof unconfirmedMs === 'number')
      return { time, unconfirmedMs }
  } catch {
    // The file is missing, or a crash or a full disk has left it incomplete.
  }
  const time = statSync(fallbackPath, { throwIfNoEntry: false })?.mtimeMs
  return time === undefined ? undefined : { time, unconfirmedMs: 0 }
}

/**
 * Creates a wall clock that is protected against forward jumps of the system time. Saves its state
 * to `path` immediately, every ten minutes and on disposal. A failed save is ignored.
 */
export function openClockFile(
  path: string,
  saved: GuardedClockState | undefined,
  system: Pick<EngineClock, 'now' | 'wall' | 'every'>,
  log: Pick<Telemetry, 'event'>,
): ClockFile {
  const state = saved ?? { time: system.wall(), unconfirmedMs: 0 }
  const clock = new GuardedClock(system, state, (aheadMs) => {
    log.event('warn', 'clock_jumped', { hours: Math.round(aheadMs / HOUR_MS) })
  })
  let saving = Promise.resolve()
  const save = (): Promise<void> => {
    const text = JSON.stringify(clock.update())
    saving = saving.then(() => writeFile(path, text, { mode: 0o600 })).catch(() => undefined)
    return saving
  }
  void save()
  const timer = system.every(SAVE_INTERVAL_MS, () => void save())
  return {
    clock,
    [Symbol.asyncDispose]: () => {
      timer[Symbol.dispose]()
      return save()
    },
  }
}
