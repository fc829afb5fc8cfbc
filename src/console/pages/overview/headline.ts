import type { OverviewResponse } from '../../../api/overview.ts'
import { overviewTexts } from './texts.ts'

type Problem = OverviewResponse['needs'][number]

/** Returns the overview's one-sentence status. `problems` must be sorted most severe first. */
export function headlineOf(problems: readonly Problem[]): string {
  const texts = overviewTexts()
  const [worst] = problems
  if (worst === undefined) return texts.allHealthy
  if (worst.code === 'no_majority') return texts.problems.no_majority.summary(worst)
  if (isDown(worst)) return texts.noHealthy(problems.filter(isDown).length)
  const { length } = problems.filter(({ code }) => code === worst.code)
  return worst.code === 'unhealthy' ? texts.unhealthy(length) : texts.issueCount(problems.length)
}

/** Returns true if the problem is a service without a healthy instance. */
function isDown({ code }: Problem): boolean {
  return code === 'no_instance' || code === 'no_healthy'
}
