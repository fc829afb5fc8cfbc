import { Copyable } from '../../components/copyable.tsx'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { Time } from '../../components/time.tsx'
import { formatInstanceEndpoint, type ServiceTabProps } from './instance-params.ts'
import { tabTexts } from './texts.tsx'
import { CallersPanel } from '../callers/caller-panels.tsx'
import { callerTexts } from '../callers/texts.ts'
import { Panel } from '../../components/panel.tsx'
import type { QueryState } from '../../api/use-query.ts'
import type { CallersResponse } from '../../../api/callers.ts'

/** Lists the clients that ask DNS for the service, and those that subscribe to it. */
export function CallersTab({
  service,
  callers,
}: ServiceTabProps & { callers: QueryState<CallersResponse> }) {
  return (
    <>
      <CallersPanel query={callers} />
      <Subscribers service={service} />
    </>
  )
}

function Subscribers({ service }: Pick<ServiceTabProps, 'service'>) {
  const texts = tabTexts()
  if (service.users === undefined) return null
  const { clients, isWhole } = service.users
  if (clients.length === 0 && isWhole) return null
  return (
    <div class="lower">
      <Panel title={callerTexts().subscribers}>
        {!isWhole && <p class="note warn within">{texts.incomplete}</p>}
        {clients.length === 0 ? (
          <p class="empty-page">{texts.noClients}</p>
        ) : (
          <VirtualTable
            heads={[
              texts.client,
              texts.application,
              texts.clientVersion,
              [texts.subscribedSince, 'narrow'],
            ]}
            items={clients}
            keyOf={formatInstanceEndpoint}
            row={({ app, agent, since, reportedIp, ...client }) => (
              <tr>
                <td>
                  <Copyable text={formatInstanceEndpoint(client)} />
                  {reportedIp !== undefined && <span class="quiet"> ({reportedIp})</span>}
                </td>
                <td>{app}</td>
                <td class="quiet">{agent}</td>
                <td class="narrow quiet">{since !== null && <Time at={since} withClock />}</td>
              </tr>
            )}
          />
        )}
      </Panel>
    </div>
  )
}
