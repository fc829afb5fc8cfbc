import { useQuery } from '../../api/use-query.ts'
import { Copyable } from '../../components/copyable.tsx'
import { DataTable } from '../../components/table.tsx'
import { linkTo } from '../../foundation/router.ts'
import { AnswerStatus } from './answer-status.tsx'
import type { ServiceTabProps } from './instance-params.ts'
import { tabTexts } from './texts.tsx'
import { affectsService, type ServiceIdParams } from './instance-params.ts'

/** The number of records shown per DNS answer. */
const RECORDS_MAX = 4

/** Lists the service's DNS names with their current answers. */
export function NamesTab({ serviceId, service }: ServiceTabProps) {
  const texts = tabTexts()
  return (
    <section class="panel scroll">
      <DataTable heads={[texts.name, [texts.returns, 'narrow'], texts.currentAnswer]}>
        {service.names.map(({ name, finds, steps }) => (
          <tr key={name + finds}>
            <td>
              <Copyable text={finds === 'ports' ? `${name} SRV` : name} />
            </td>
            <td class="narrow quiet nowrap">
              {texts.nameKinds[finds]} {steps && <code>{steps.join('; ')}</code>}
            </td>
            <td>
              <Answer serviceId={serviceId} name={name} type={finds === 'ports' ? 'SRV' : 'A'} />
            </td>
          </tr>
        ))}
        {service.aliases?.map((name) => (
          <tr key={name}>
            <td>
              <Copyable text={name} />
            </td>
            <td class="narrow nowrap">
              <a href={linkTo(['records'], { search: name })}>{texts.storedAlias}</a>
            </td>
            <td>
              <Answer serviceId={serviceId} name={name} type="A" />
            </td>
          </tr>
        ))}
      </DataTable>
      {service.unescapedDns && <p class="foot">{texts.escaped(service.unescapedDns)}</p>}
    </section>
  )
}

function Answer({
  serviceId,
  name,
  type,
}: {
  serviceId: ServiceIdParams
  name: string
  type: string
}) {
  const { value } = useQuery(
    'GET /dns/explain',
    { name, type, limit: 0 },
    affectsService(serviceId),
  )
  if (value === undefined) return null
  const { answer } = value
  const more = answer.length - RECORDS_MAX
  return (
    <>
      <AnswerStatus explanation={value} />
      {answer.length > 0 && (
        <ul class="lines mono">
          {answer.slice(0, RECORDS_MAX).map(({ data }) => (
            <li key={data}>{data}</li>
          ))}
          {more > 0 && <li class="faint">+{more}</li>}
        </ul>
      )}
    </>
  )
}
