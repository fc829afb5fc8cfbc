import { callRoute } from '../../api/client.ts'
import { mayWriteServices } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { Button } from '../../components/button.tsx'
import { toastOnError } from '../../components/error-toast.ts'
import { sendGuarded } from '../../components/guard.ts'
import { Icon } from '../../components/icon.tsx'
import { describeReasons, statusTexts } from '../../components/status-texts.ts'
import { toast } from '../../foundation/toast.tsx'
import { Time } from '../../components/time.tsx'
import { ChangesTab } from './changes-tab.tsx'
import { notFoundTexts } from './past-texts.tsx'
import type { ServiceIdParams } from './instance-params.ts'

/** The page of a service that does not exist, with its removal time and history. */
export function ServiceNotFound({ serviceId }: { readonly serviceId: ServiceIdParams }) {
  const texts = notFoundTexts()
  const { value, refusal } = useQuery(
    'GET /service/history',
    {
      ...serviceId,
      limit: 1,
    },
    ({ name }) => name === serviceId.serviceName,
  )
  const last = value?.changes[0]
  const isLoaded = value !== undefined || refusal !== undefined
  const time = last !== undefined && <Time at={last.at} withClock />
  return (
    <>
      <OutageNote serviceId={serviceId} />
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

/** Shows that a vanished service counts as down, and offers to end the outage. */
function OutageNote({ serviceId }: { readonly serviceId: ServiceIdParams }) {
  const texts = statusTexts()
  const { namespaceId, groupName, serviceName } = serviceId
  const query = { namespaceId, search: `${groupName}@@${serviceName}`, state: 'trouble' } as const
  const { value, refetch } = useQuery(
    'GET /services',
    query,
    ({ name }) => name === serviceId.serviceName,
  )
  const row = value?.services.find(({ group, name }) => group === groupName && name === serviceName)
  if (row === undefined) return null
  const endOutage = async (): Promise<void> => {
    const request = sendGuarded((guard) => callRoute('DELETE /service', { ...serviceId, ...guard }))
    if (await toastOnError(request)) toast(texts.outageEnded)
    refetch()
  }
  return (
    <p class="note bad above">
      <Icon name="bad" />
      <span>
        <b>{texts.sentence(describeReasons(row.status))}</b>
      </span>
      {mayWriteServices.value && (
        <span class="end">
          <Button variant="small" text={texts.endOutage} onClick={endOutage} />
        </span>
      )}
    </p>
  )
}
