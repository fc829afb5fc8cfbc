/**
 * Keeps checks from turning a peak of load into a lasting outage.
 *
 * A health page usually waits in the same queue as other requests, so a busy instance times out as
 * a hung one does. Removing it gives its traffic to the others, which then time out too. Meanwhile
 * the first one sits idle, so the service can stay short of capacity long after the peak.
 *
 * Only what happens next tells the two apart: a busy instance answers again. So an instance's first
 * timeouts remove it as usual. If it then answers, it is *busy* for a while. Further timeouts do
 * not count against a busy instance while at least half of the others are busy or timing out too,
 * because its traffic then has nowhere better to go. These instances still leave at the usual time:
 *
 * - One that hangs without having been busy, however many others hang with it.
 * - One that keeps pausing while most others answer in time.
 * - One whose host is lost, or that refuses connections or keeps responding with an error.
 *
 * The price is that a busy instance which then hangs for good stays for up to `BUSY_MS`.
 */
import { needsOpinions, type Finding } from './opinions.ts'

/**
 * How long an answer after a timeout makes an instance busy. After a peak, a service with 15% of
 * spare capacity needs half a minute to work off queues of five seconds. With 30 s or 45 s, the
 * simulator finds services of two or three instances that are removed again before they are done.
 */
export const BUSY_MS = 60_000

/** What an instance's checks have shown of its load. */
export interface LoadSigns {
  /** True if the latest check connected, and got no response in time. */
  readonly isOverdue: boolean
  /** When the instance last responded right after such a check. */
  readonly caughtUpAt: number
}

export const NO_LOAD_SIGNS: LoadSigns = { isOverdue: false, caughtUpAt: Number.NEGATIVE_INFINITY }

export function loadSignsAfter(before: LoadSigns, result: Finding, now: number): LoadSigns {
  if (result.outcome === 'untried') return before
  if (isOverdue(result)) return { ...before, isOverdue: true }
  // A program that has crashed or lost its host begins anew, with an empty queue.
  if (needsOpinions(result)) return NO_LOAD_SIGNS
  return before.isOverdue ? { isOverdue: false, caughtUpAt: now } : before
}

export interface OverloadFacts {
  readonly own: LoadSigns
  /** Lists the signs of the service's other instances. */
  readonly listOthers: () => Iterable<LoadSigns>
  readonly now: number
}

/** Returns true if a healthy instance's result is a timeout that its service's load explains. */
export function isExcusedByLoad(result: Finding, { own, listOthers, now }: OverloadFacts): boolean {
  const isBusy = ({ caughtUpAt }: LoadSigns): boolean => now - caughtUpAt < BUSY_MS
  if (!isOverdue(result) || !isBusy(own)) return false
  const others = [...listOthers()]
  const strained = others.filter((it) => it.isOverdue || isBusy(it))
  return strained.length > 0 && strained.length >= others.length / 2
}

function isOverdue({ error }: Finding): boolean {
  return error === 'no_answer'
}
