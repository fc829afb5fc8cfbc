import type { OverviewResponse } from '../../../api/overview.ts'
import { headlineOfProblem } from '../cluster/problem-texts.ts'
import { overviewTexts } from './texts.ts'

type Findings = Pick<OverviewResponse, 'counts' | 'problems'>

/** Returns the number of listed services with each status, including those beyond the limit. */
export function countByStatus({
  counts,
}: Pick<Findings, 'counts'>): Readonly<Record<'down' | 'degraded' | 'stopped', number>> {
  return {
    down: (counts.no_instance ?? 0) + (counts.no_healthy ?? 0),
    degraded: (counts.degraded ?? 0) + (counts.unhealthy ?? 0),
    stopped: (counts.all_drained ?? 0) + (counts.starting ?? 0),
  }
}

/** Returns the overview's one-sentence status: the worst problem, or else the worst names. */
export function headlineOf(
  overview: Findings,
): readonly [text: string, level: 'bad' | 'warn' | 'good'] {
  const texts = overviewTexts()
  const [worst] = overview.problems
  const { down, degraded, stopped } = countByStatus(overview)
  if (worst?.severity === 'error' && worst.area !== 'service')
    return [headlineOfProblem(worst), 'bad']
  // This count is all that a user who is no administrator learns of the cluster.
  if (overview.counts.no_majority !== undefined) return [texts.writesFail, 'bad']
  if (down > 0) return [texts.down(down), 'bad']
  if (degraded > 0) return [texts.degraded(degraded), 'warn']
  if (worst !== undefined) return [headlineOfProblem(worst), 'warn']
  return stopped > 0 ? [texts.stopped(stopped), 'warn'] : [texts.allHealthy, 'good']
}
