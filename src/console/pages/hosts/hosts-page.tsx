import { useMemo } from 'preact/hooks'
import type { HostListResponse } from '../../../api/hosts.ts'
import { me } from '../../api/me.ts'
import { usePolling } from '../../api/use-polling.ts'
import { useQuery } from '../../api/use-query.ts'
import { Filter } from '../../components/filter.tsx'
import { InstanceDots, totalInstances } from '../../components/instance-dots.tsx'
import { PageHeader } from '../../components/page-header.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { number } from '../../i18n.ts'
import { currentRoute, linkTo } from '../../foundation/router.ts'
import { HostPage } from './host-page.tsx'
import { RulesPanel } from './rules-panel.tsx'
import { hostTexts } from './texts.ts'

const POLL_MS = 10_000
const ADDRESS_ORDER = new Intl.Collator('en', { numeric: true })

/** The list of hosts, or the page of the host that `path` names. */
export function HostsPage({ path: [host] }: { path: readonly string[] }) {
  return host === undefined ? <HostList /> : <HostPage key={host} host={host} />
}

function HostList() {
  const texts = hostTexts()
  const seesAll = me.value?.seesAllServices === true
  const search = currentRoute.value.query.get('search') ?? ''
  const query = useQuery('GET /hosts', { search }, ({ subject }) => subject === 'instance')
  // Poll, because change events cover only the selected namespace.
  usePolling(query.refetch, POLL_MS)
  return (
    <>
      <PageHeader
        title={texts.title}
        note={query.value && texts.summary(query.value.count, seesAll)}
      />
      <div class="stack">
        <RulesPanel />
        <section class="panel">
          <div class="filters">
            <Filter label={texts.filter} hint={texts.hint} />
          </div>
          <QueryResult query={query}>
            {(list) =>
              list.count > 0 ? (
                <HostTable {...list} />
              ) : (
                <p class="empty-page">{search === '' ? texts.none(seesAll) : texts.noMatches}</p>
              )
            }
          </QueryResult>
        </section>
      </div>
    </>
  )
}

type Host = HostListResponse['hosts'][number]

/** Puts the hosts that are down first, and orders both groups by address. */
function compareHosts(a: Host, b: Host): number {
  return Number(b.isDown === true) - Number(a.isDown === true) || ADDRESS_ORDER.compare(a.ip, b.ip)
}

function UnhealthyTag(counts: Pick<Host, 'unhealthy' | 'isDown'>) {
  const texts = hostTexts()
  if (counts.unhealthy === 0) return null
  if (counts.isDown) return <span class="tag long bad">{texts.down(counts.unhealthy)}</span>
  return <span class="tag long warn">{texts.unhealthy(counts.unhealthy)}</span>
}

function HostTable({ count, hosts }: HostListResponse) {
  const texts = hostTexts()
  const rows = useMemo(() => hosts.toSorted(compareHosts), [hosts])
  return (
    <>
      <VirtualTable
        caption={texts.title}
        heads={[texts.host, texts.instances, [texts.services, 'wide']]}
        items={rows}
        keyOf={({ ip }) => ip}
        row={({ ip, hostName, services = [], hasMoreServices, ...counts }) => (
          <tr>
            <td>
              <a class="name" href={linkTo(['hosts', ip])}>
                {ip}
              </a>{' '}
              {hostName && <span class="quiet long">{hostName}</span>}
            </td>
            <td>
              <span class="health">
                <InstanceDots {...counts} />
                <span class="quiet">{number(totalInstances(counts))}</span>
                <UnhealthyTag {...counts} />
                {counts.isKept && <span class="tag long">{hostTexts().kept}</span>}
              </span>
            </td>
            <td class="wide rest">
              <span class="tags">
                {services.map((name) => (
                  <span key={name} class="tag">
                    {name}
                  </span>
                ))}
                {hasMoreServices && <span class="tag">…</span>}
              </span>
            </td>
          </tr>
        )}
      />
      {count > hosts.length && <p class="foot">{texts.onlyFirst(hosts.length)}</p>}
    </>
  )
}
