import type { ChecksResponse, InstanceJson } from '../../../api/services.ts'
import { useQuery } from '../../api/use-query.ts'
import { usePolling } from '../../api/use-polling.ts'
import { Copyable } from '../../components/copyable.tsx'
import { StateLabel } from '../../components/state.tsx'
import { DataTable } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import type { ServiceTabProps } from './instance-params.ts'
import { describeCheckError } from '../../components/check-error-texts.ts'
import { serviceTexts, tabTexts } from './texts.tsx'
import {
  formatInstanceEndpoint,
  affectsService,
  instanceRowKey,
  instanceParamsOf,
  type ServiceIdParams,
} from './instance-params.ts'

/**
 * The maximum number of instances in the health checks tab. It is limited because each row needs
 * its own request. Degraded instances come first.
 */
const INSTANCES_MAX = 50
const POLL_MS = 10_000

/** Shows each instance's latest health check results and errors. */
export function ChecksTab({ serviceId, service }: ServiceTabProps) {
  const texts = tabTexts()
  const { instance, state, onlyFirst } = serviceTexts()
  const { instances } = service
  if (instances.length === 0) {
    return (
      <section class="panel">
        <p class="empty-page">{texts.nothingToCheck}</p>
      </section>
    )
  }
  return (
    <section class="panel">
      <div class="scroll">
        <DataTable heads={[instance, state, [texts.checkType, 'narrow'], texts.results]}>
          {instances.slice(0, INSTANCES_MAX).map((entry) => (
            <Row key={instanceRowKey(entry)} serviceId={serviceId} instance={entry} />
          ))}
        </DataTable>
      </div>
      {instances.length > INSTANCES_MAX && <p class="foot">{onlyFirst(INSTANCES_MAX)}</p>}
    </section>
  )
}

function Row({ serviceId, instance }: { serviceId: ServiceIdParams; instance: InstanceJson }) {
  const texts = tabTexts()
  const { value, refetch } = useQuery<ChecksResponse>(
    'cairn/v1/instance/checks',
    instanceParamsOf(serviceId, instance),
    affectsService(serviceId),
  )
  // Poll, because a check with an unchanged result emits no event.
  usePolling(refetch, POLL_MS)
  const unchecked = instance.isEphemeral ? texts.heartbeats : texts.notChecked
  return (
    <tr>
      <td>
        <Copyable text={formatInstanceEndpoint(instance)} />
      </td>
      <td>
        <StateLabel state={instance.state} />
      </td>
      <td class="narrow quiet">{value?.checker === 'NONE' ? unchecked : value?.checker}</td>
      <td>
        {value?.results.map(({ at, ms, result, error }) => (
          <div key={at}>
            <Time at={at} seconds />{' '}
            {result === 'passed' ? texts.passed : describeCheckError(error ?? '')}{' '}
            <span class="faint">{texts.inMs(ms)}</span>
          </div>
        ))}
        {value?.results.length === 0 && instance.heardAt !== null && (
          <Time at={instance.heardAt} seconds />
        )}
      </td>
    </tr>
  )
}
