import type { OverviewResponse } from '../../../api/overview.ts'
import { countProblems, totalOf, type Problem, type ProblemCounts } from './problems.ts'
import { overviewTexts } from './texts.ts'

/** Returns the overview's one-sentence status. `problems` must be sorted most severe first. */
export function headlineOf(
  problems: readonly Problem[],
  counts: ProblemCounts = countProblems(problems),
): string {
  const texts = overviewTexts()
  const [worst] = problems
  if (worst === undefined) return texts.allHealthy
  const { no_instance: emptied = 0, no_healthy: down = 0, unhealthy = 0 } = counts
  if (worst.code === 'no_majority') return texts.problems.no_majority.summary(worst)
  if (emptied + down > 0) return texts.noHealthy(emptied + down)
  if (worst.code === 'unhealthy') return texts.unhealthy(unhealthy)
  if (worst.code === 'member_silent' && counts.member_silent === 1) {
    const name = worst.member ?? worst.name ?? ''
    return texts.problems.member_silent.summary(worst).replace('{name}', () => name)
  }
  return texts.issueCount(totalOf(counts))
}

/** Returns a sentence that splits the number of services by state, or '' if all are healthy. */
export function describeServiceStates({
  services,
  well,
  empty,
  removed,
}: Pick<OverviewResponse, 'services' | 'well' | 'empty' | 'removed'>): string {
  const texts = overviewTexts()
  const degraded = services - well - empty
  const parts = [
    well > 0 && texts.healthyCount(well),
    degraded > 0 && texts.degradedCount(degraded),
    empty > 0 && texts.emptyCount(empty),
  ].filter((part) => part !== false)
  return [
    ...(well === services ? [] : [texts.sentence(parts)]),
    ...(removed > 0 ? [texts.removedCount(removed)] : []),
  ].join(' ')
}
