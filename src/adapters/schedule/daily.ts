/** A time of day in the host's time zone. */
export interface TimeOfDay {
  readonly hour: number
  readonly minute: number
}

/**
 * Interval of the timer that catches up on daily runs that node-cron missed, for example after a
 * process stall or clock change. A missed run is delayed by at most this long.
 */
const CHECK_INTERVAL_MS = 5 * 60_000

/**
 * Calls `run` every day at `time`, passing the scheduled time. A backup timer covers the runs that
 * node-cron skips: runs more than a second late, and runs at a time that daylight saving omits.
 * node-cron is loaded lazily, after startup. If that fails, the backup timer starts every run.
 */
export async function scheduleDaily(
  time: TimeOfDay,
  run: (due: Date) => void,
): Promise<Disposable> {
  const cron = await import('node-cron').catch(() => undefined)
  let last = lastDue(time, new Date())
  const check = (): void => {
    const due = lastDue(time, new Date())
    const isNew = due > last
    // Also update if the clock was set back, so that the job runs when the time recurs.
    last = due
    if (isNew) run(due)
  }
  const options = { suppressMissedWarning: true }
  const task = cron?.schedule(`${time.minute} ${time.hour} * * *`, check, options)
  const timer = setInterval(check, CHECK_INTERVAL_MS)
  return {
    [Symbol.dispose]: () => {
      clearInterval(timer)
      void task?.destroy()
    },
  }
}

/**
 * Returns the most recent scheduled time at or before `now`. A time skipped by daylight saving is
 * due an hour later.
 */
export function lastDue({ hour, minute }: TimeOfDay, now: Date): Date {
  const year = now.getFullYear()
  const month = now.getMonth()
  const day = now.getDate()
  const today = new Date(year, month, day, hour, minute)
  return today <= now ? today : new Date(year, month, day - 1, hour, minute)
}
