import { Copyable } from '../../components/copyable.tsx'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { Time } from '../../components/time.tsx'
import { formatInstanceEndpoint, type ServiceTabProps } from './instance-params.ts'
import { tabTexts } from './texts.tsx'

/** Lists the clients that subscribe to the service. */
export function SubscribersTab({ service }: ServiceTabProps) {
  const texts = tabTexts()
  if (service.users === undefined) return null
  const { clients, isWhole } = service.users
  return (
    <section class="panel">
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
    </section>
  )
}
