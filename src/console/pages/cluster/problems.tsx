import type { ClusterResponse, MemberJson } from '../../../api/cluster.ts'
import { Copyable } from '../../components/copyable.tsx'
import { Icon } from '../../components/icon.tsx'
import { replaceCommands } from '../../components/shell-words.ts'
import { memberLabel, memberStateOf } from './members.ts'
import { problemTexts } from './problem-texts.ts'

/** The problems that `RecoveryAlert` explains. */
const IN_ALERT: ReadonlySet<string> = new Set(['no_quorum', 'etcd_full'])

type Step = readonly [text: string, command: string]

const isUp = (member: MemberJson): boolean => memberStateOf(member) === 'up'

/**
 * Lists the problems that `cairn cluster status` shows, each with the command that fixes it. A
 * cluster of two also gets the steps that add a third member.
 */
export function ProblemList({ health, members, leader }: ClusterResponse) {
  const texts = problemTexts()
  // Members can be removed only while there is a majority.
  const survivor =
    leader === null ? undefined : members.find((member) => member.server === 'UP' && isUp(member))
  return (
    <>
      {health.problems
        .filter(({ code }) => !IN_ALERT.has(code))
        .map((problem) => {
          const tone = problem.severity === 'error' ? 'bad' : 'warn'
          const [message, effect, advice] = texts.describe(problem)
          const [name = ''] = problem.members
          const isReplaceable = problem.code === 'member_down' && survivor !== undefined
          return (
            <div key={problem.message} class={`note problem ${tone}`}>
              <Icon name={tone} size={18} />
              <div>
                <b>{message}</b> {effect} {isReplaceable ? texts.restart(name) : advice}{' '}
                <Copyable text={problem.command} isShown />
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
      {survivor !== undefined && members.length === 2 && members.every(isUp) && (
        <div class="note problem warn">
          <Icon name="warn" size={18} />
          <div>
            <b>{texts.needsThird}</b> {texts.addThird}
            {/* The removal, the first step of a replacement, leads to this state. */}
            <Steps steps={replaceStepsOf('NAME', survivor).slice(1)} />
          </div>
        </div>
      )}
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
