/**
 * Keeps checks from turning a peak of load into a lasting outage.
 *
 * A health page usually waits in the same queue as other requests, so a busy instance times out as
 * a hung one does. Removing it gives its traffic to the others, which then time out too. Meanwhile
 * the first one sits idle, so the service can stay short of capacity long after the peak.
 *
 * Only what happens next tells the two apart: a busy instance passes again. So an instance's first
 * timeouts count as usual. If it passes after a timeout, it is *busy* for a while. Further timeouts
 * do not count against a busy instance while at least half of those that would get its traffic are
 * busy, timing out or unhealthy, because that traffic has nowhere better to go. These instances
 * still leave at the usual time:
 *
 * - One that hangs without having been busy, however many others hang with it.
 * - One that keeps pausing while most others answer in time.
 * - One whose host is lost, or that refuses connections or keeps responding with an error.
 *
 * The price is that a busy instance which then hangs for good stays for up to `BUSY_MS`.
 */
import { needsOpinions, type Finding } from './opinions.ts'

/**
 * How long a success after a timeout makes an instance busy. After a peak, a service with 15% of
 * spare capacity needs half a minute to work off queues of five seconds. With 30 s or 45 s, the
 * simulator finds services of two or three instances that are removed again before they are done.
 */
export const BUSY_MS = 60_000

/** What an instance's checks have shown of its load. */
export interface LoadSigns {
  /** True if a check connected and got no response in time, and none has passed since. */
  readonly isOverdue: boolean
  /** When the instance last passed after such a check. */
  readonly caughtUpAt: number
}

export const NO_LOAD_SIGNS: LoadSigns = { isOverdue: false, caughtUpAt: Number.NEGATIVE_INFINITY }

export function loadSignsAfter(before: LoadSigns, result: Finding, now: number): LoadSigns {
  if (result.outcome === 'untried') return before
  if (isOverdue(result)) return { ...before, isOverdue: true }
  // A program that has crashed or lost its host begins anew, with an empty queue.
  if (needsOpinions(result)) return NO_LOAD_SIGNS
  // A program that alternates between timeouts and errors serves nobody.
  const hasCaughtUp = before.isOverdue && result.outcome === 'passed'
  return hasCaughtUp ? { isOverdue: false, caughtUpAt: now } : before
}

interface OtherInstance {
  readonly isHealthy: boolean
  readonly loadSigns: LoadSigns
}

export interface OverloadFacts {
  readonly own: LoadSigns
  /** Lists the instances that share their traffic with this one. */
  readonly listOthers: () => Iterable<OtherInstance>
  readonly now: number
}

/** Returns true if a healthy instance's result is a timeout that its service's load explains. */
export function isExcusedByLoad(result: Finding, { own, listOthers, now }: OverloadFacts): boolean {
  const isBusy = ({ caughtUpAt }: LoadSigns): boolean => now - caughtUpAt < BUSY_MS
  if (!isOverdue(result) || !isBusy(own)) return false
  const others = [...listOthers()]
  const strained = others.filter(
    ({ isHealthy, loadSigns }) => !isHealthy || loadSigns.isOverdue || isBusy(loadSigns),
  )
  return strained.length > 0 && strained.length >= others.length / 2
}

function isOverdue({ error }: Finding): boolean {
  return error === 'no_answer'
}
