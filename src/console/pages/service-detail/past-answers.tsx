import type { PastInstanceJson, ServiceHistoryResponse } from '../../../api/history.ts'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { StatusBadge } from '../../components/state.tsx'
import { answerReasonTexts } from '../dns/reason-texts.ts'
import { withCheckError } from '../../components/check-error-texts.ts'
import { pastTexts } from './past-texts.tsx'
import { formatInstanceEndpoint } from './instance-params.ts'

/**
 * Lists the instances that a service had at a past time, and whether each was included in DNS
 * answers.
 */
export function PastAnswers({ past: { state, instances } }: { past: ServiceHistoryResponse }) {
  const texts = pastTexts()
  if (state !== 'fail_open' && state !== 'strict') {
    return <p class="empty-page">{texts.missing[state]}</p>
  }
  const answered = instances.filter((instance) => instance.in).length
  return (
    <>
      <header>
        <h2>{texts.answered(answered, instances.length)}</h2>
      </header>
      {instances.length > 0 && (
        <VirtualTable
          heads={[texts.instance, texts.isAnswered, texts.reason]}
          items={instances}
          keyOf={(instance) =>
            `${pastAddressOf(instance)} ${instance.cluster} ${instance.members.join()}`
          }
          row={(instance) => <Row {...instance} />}
        />
      )}
    </>
  )
}

function Row(instance: PastInstanceJson) {
  const texts = pastTexts()
  return (
    <tr>
      <td class="mono">{pastAddressOf(instance)}</td>
      <td>
        <StatusBadge
          icon={instance.in ? 'well' : 'bad'}
          text={instance.in ? texts.yes : texts.no}
        />
      </td>
      <td class="quiet">
        {withCheckError(answerReasonTexts()[instance.reason], instance.error)}
        {instance.members.length > 0 && ` (${texts.only(instance.members.join(', '))})`}
      </td>
    </tr>
  )
}

function pastAddressOf({ host, port }: PastInstanceJson): string {
  return formatInstanceEndpoint({ ip: host, port })
}
