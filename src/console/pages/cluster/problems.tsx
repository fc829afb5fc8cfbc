import type { ClusterProblemJson } from '../../../api/cluster.ts'
import { Copyable } from '../../components/copyable.tsx'
import { Icon } from '../../components/icon.tsx'
import { problemTexts } from './problem-texts.ts'

/** Lists the problems that `cairn cluster status` shows, each with the command that fixes it. */
export function ProblemList({ problems }: { readonly problems: readonly ClusterProblemJson[] }) {
  return (
    <>
      {problems.map((problem) => {
        const tone = problem.severity === 'error' ? 'bad' : 'warn'
        const [message, advice] = problemTexts().describe(problem)
        return (
          <div key={problem.message} class={`note ${tone}`}>
            <Icon name={tone} size={18} />
            <span>
              <b>{message}</b> {advice} <Copyable text={problem.command} isShown />
            </span>
          </div>
        )
      })}
    </>
  )
}
