import type { TopNamesResponse } from '../../../api/overview.ts'
import { useQuery } from '../../api/use-query.ts'
import { linkTo } from '../../foundation/router.ts'
import { NamespaceTag } from '../../components/namespace-tag.tsx'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { DataTable } from '../../components/table.tsx'
import { number } from '../../i18n.ts'
import { UnreachableMembers } from './unreachable-members.tsx'
import { overviewTexts } from './texts.ts'

type Name = TopNamesResponse['names'][number]

const NAMES_MAX = 8
const POLL_MS = 10_000

/** Lists the most queried DNS names, with links to their services. */
export function TopNamesPanel() {
  const texts = overviewTexts()
  const query = useQuery('GET /dns/busiest', { limit: NAMES_MAX }, POLL_MS)
  return (
    <Panel title={texts.topQueries} end={texts.queryRateUnit}>
      <QueryResult query={query}>
        {({ names, silentMembers, isUnreliable }) => (
          <>
            {names.length === 0 ? (
              <p class="inset quiet">{texts.noTopQueries}</p>
            ) : (
              <DataTable variant="most" caption={texts.topQueries}>
                {names.map((entry) => (
                  <Row key={entry.name} {...entry} most={names[0]?.perSecond ?? entry.perSecond} />
                ))}
              </DataTable>
            )}
            {isUnreliable && <p class="inset quiet">{texts.unreliableTopQueries}</p>}
            <UnreachableMembers members={silentMembers} />
          </>
        )}
      </QueryResult>
    </Panel>
  )
}

function Row({ name, perSecond, service, most }: Name & { readonly most: number }) {
  return (
    <tr>
      <td class="mono">
        <a href={linkOf(name, service)} title={name}>
          {name}
        </a>
        {service !== null && <NamespaceTag id={service.namespace} />}
      </td>
      <td>
        <i style={{ '--part': `${(100 * perSecond) / most}%` }} />
      </td>
      <td class="num">{number(perSecond, digitsOf(perSecond))}</td>
    </tr>
  )
}

/** Links to the name's service, or to the DNS page if the name belongs to no service. */
function linkOf(name: string, service: Name['service']): string {
  if (service === null) return linkTo(['dns'], { name })
  const { namespace, group, name: own } = service
  return linkTo(['services', group, own], { namespace })
}

/** Returns the number of decimals for a rate, so that low rates do not round to zero. */
function digitsOf(perSecond: number): number {
  if (perSecond < 1) return 2
  return perSecond < 10 ? 1 : 0
}
