import type { ClusterResponse, MemberJson } from '../../../api/cluster.ts'
import { Copyable } from '../../components/copyable.tsx'
import { Icon } from '../../components/icon.tsx'
import { replaceCommands } from '../../components/shell-words.ts'
import { memberLabel, memberStateOf } from './members.ts'
import { problemTexts } from './problem-texts.ts'

type Step = readonly [text: string, command: string]

const isUp = (member: MemberJson): boolean => memberStateOf(member) === 'up'

/** Lists the problems of the servers and the cluster, each with the commands that fix it. */
export function ProblemList({ health, members, leader }: ClusterResponse) {
  const texts = problemTexts()
  // Members can be removed only while there is a majority.
  const survivor =
    leader === null ? undefined : members.find((member) => member.server === 'UP' && isUp(member))
  return (
    <>
      {health.problems
        .filter(({ area }) => area !== 'service')
        .map((problem) => {
          const tone = problem.severity === 'error' ? 'bad' : 'warn'
          const [message, effect, advice] = texts.describe(problem)
          const [name = ''] = problem.members
          const isReplaceable = problem.code === 'member_down' && survivor !== undefined
          const needsThird = problem.code === 'two_members' && survivor !== undefined
          return (
            <div key={problem.message} class={`note problem ${tone}`}>
              <Icon name={tone} size={18} />
              <div>
                <b>{message}</b> {effect}{' '}
                {needsThird ? (
                  <>
                    {texts.addThird}
                    {/* The removal, the first step of a replacement, leads to this state. */}
                    <Steps steps={replaceStepsOf('NAME', survivor).slice(1)} />
                  </>
                ) : (
                  <>
                    {isReplaceable ? texts.restart(name) : advice}{' '}
                    <Copyable text={problem.command} isShown />
                  </>
                )}
                {isReplaceable && (
                  <>
                    <p>{texts.replace(name)}</p>
                    <Steps steps={replaceStepsOf(name, survivor)} />
                  </>
                )}
              </div>
            </div>
          )
        })}
    </>
  )
}

function replaceStepsOf(name: string, survivor: MemberJson): readonly Step[] {
  const texts = problemTexts()
  const [remove, token, join] = replaceCommands(name, survivor.address)
  return [
    [texts.removeStep(memberLabel(survivor)), remove],
    [texts.tokenStep(memberLabel(survivor)), token],
    [texts.joinStep, join],
  ]
}

function Steps({ steps }: { steps: readonly Step[] }) {
  return (
    <ol>
      {steps.map(([text, command]) => (
        <li key={command}>
          {text} <Copyable text={command} isShown />
        </li>
      ))}
    </ol>
  )
}
