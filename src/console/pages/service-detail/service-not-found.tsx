import type { ServiceHistoryResponse } from '../../../api/history.ts'
import { useQuery } from '../../api/use-query.ts'
import { Time } from '../../components/time.tsx'
import { ChangesTab } from './changes-tab.tsx'
import { notFoundTexts } from './past-texts.tsx'
import type { ServiceIdParams } from './instance-params.ts'

/** The page of a service that does not exist, with its removal time and history. */
export function ServiceNotFound({ serviceId }: { readonly serviceId: ServiceIdParams }) {
  const texts = notFoundTexts()
  const { value, refusal } = useQuery<ServiceHistoryResponse>('cairn/v1/service/history', {
    ...serviceId,
    limit: 1,
  })
  const last = value?.changes[0]
  const isLoaded = value !== undefined || refusal !== undefined
  const time = last !== undefined && <Time at={last.at} withClock />
  return (
    <>
      {isLoaded && (
        <p class="note above">
          <span>
            <b>{time === false ? texts.unknown : texts.since(time)}</b> {texts.hint}
          </span>
        </p>
      )}
      <ChangesTab serviceId={serviceId} />
    </>
  )
}
