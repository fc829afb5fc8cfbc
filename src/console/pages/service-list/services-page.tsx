import { useMemo, useState } from 'preact/hooks'
import type { ServiceSummaryJson, ServiceListResponse } from '../../../api/services.ts'
import { isClustered, mayWriteServices } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { currentRoute, linkTo, namespaceId, updateRouteQuery } from '../../foundation/router.ts'
import { shellTexts } from '../../foundation/texts.ts'
import { Button } from '../../components/button.tsx'
import { cliCommand } from '../../components/cli-command.ts'
import { registerCommand } from '../../components/shell-words.ts'
import { CanaryTag } from '../../components/canary-tag.tsx'
import { Copyable } from '../../components/copyable.tsx'
import { PageHeader } from '../../components/page-header.tsx'
import { Icon } from '../../components/icon.tsx'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { totalInstances, InstanceDots } from '../../components/instance-dots.tsx'
import { sortableHeading } from '../../components/table.tsx'
import { describeReasons } from '../../components/status-texts.ts'
import { number } from '../../i18n.ts'
import { ServiceSelectionBar } from './selection-bar.tsx'
import { OutagesElsewhere } from './outages-elsewhere.tsx'
import { CreateService } from './create-service.tsx'
import { ServiceFilters } from './filters.tsx'
import {
  isStateFilter,
  matchesStateFilter,
  needsAttention,
  sortServiceRows,
  serviceSortColumn,
} from './sort-and-filter.ts'
import { bulkTexts, servicesTexts } from './texts.ts'
import { fillText } from '../../components/fill-text.ts'

const NO_SELECTION: ReadonlySet<string> = new Set()

function keyOf({ group, name }: ServiceSummaryJson): string {
  return `${group}@@${name}`
}

/** Lists the services of a namespace, degraded ones first. */
export function ServicesPage() {
  const { query } = currentRoute.value
  const result = useQuery(
    'GET /services',
    { namespaceId: namespaceId.value, search: query.get('search') ?? '' },
    ({ subject }) => subject === 'instance' || subject === 'service',
  )
  const services = result.value?.services ?? []
  const texts = servicesTexts()
  return (
    <>
      <PageHeader
        title={texts.title}
        note={
          result.value !== undefined && result.value.count > 0 && summaryOf(result.value.services)
        }
      >
        <div class="actions">
          <a class="button phone-only" href={linkTo(['hosts'])}>
            {shellTexts().hosts}
          </a>
          {mayWriteServices.value && <CreateService services={services} />}
        </div>
      </PageHeader>
      <OutagesElsewhere />
      <section class="panel">
        <ServiceFilters services={services} />
        <QueryResult query={result}>{(list) => <List {...list} />}</QueryResult>
      </section>
    </>
  )
}

function summaryOf(services: readonly ServiceSummaryJson[]): string {
  const all = services.reduce((sum, row) => sum + totalInstances(row), 0)
  const count = (status: 'down' | 'degraded'): number =>
    services.filter((row) => matchesStateFilter(row, status)).length
  return servicesTexts().summary(services.length, all, {
    down: count('down'),
    degraded: count('degraded'),
  })
}

function List({ count, services }: ServiceListResponse) {
  const texts = servicesTexts()
  const { query } = currentRoute.value
  const state = query.get('state') ?? ''
  const group = query.get('group') ?? ''
  const column = serviceSortColumn(query)
  const rows = useMemo(() => {
    const matching = services.filter(
      (row) =>
        (group === '' || row.group === group) &&
        (!isStateFilter(state) || matchesStateFilter(row, state)),
    )
    return sortServiceRows(matching, column)
  }, [services, state, group, column])
  const [selected, setSelected] = useState(NO_SELECTION)
  // Exclude selected rows that the filter hides, so that no action affects them unseen.
  const selectedRows = rows.filter((row) => selected.has(keyOf(row)))
  const toggle = (key: string): void => {
    setSelected(
      selected.has(key) ? selected.difference(new Set([key])) : new Set([...selected, key]),
    )
  }
  // A member knows only its own subscribers. The service's page lists all.
  const showsClients = !isClustered.value && services.some(({ clients }) => clients > 0)
  if (rows.length === 0) return <EmptyState isEmpty={services.length === 0} />
  return (
    <>
      {selectedRows.length > 0 && (
        <ServiceSelectionBar rows={selectedRows} clear={() => setSelected(NO_SELECTION)} />
      )}
      <div class="scroll">
        <VirtualTable
          caption={texts.caption}
          heads={[
            <td class="pick narrow" />,
            sortableHeading(column, 'name', texts.service),
            sortableHeading(column, '', texts.health),
            [texts.nameInDns, 'narrow'],
            ...(showsClients
              ? [sortableHeading(column, 'clients', texts.clients, 'num wide')]
              : []),
          ]}
          items={rows}
          keyOf={keyOf}
          row={(row) => (
            <Row
              row={row}
              showsClients={showsClients}
              isSelected={selected.has(keyOf(row))}
              onSelect={() => toggle(keyOf(row))}
            />
          )}
        />
      </div>
      <div class="foot">
        <span>{texts.shown(rows.length, count)}</span>
        {count > services.length && <span>{texts.more(services.length)}</span>}
        <span class="narrow">
          {fillText(texts.shortcuts, {
            next: <kbd>j</kbd>,
            previous: <kbd>k</kbd>,
            select: <kbd>x</kbd>,
            open: <kbd>Enter</kbd>,
          })}
        </span>
      </div>
    </>
  )
}

interface RowProps {
  readonly row: ServiceSummaryJson
  readonly showsClients: boolean
  readonly isSelected: boolean
  readonly onSelect: () => void
}

function Row({ row, showsClients, isSelected, onSelect }: RowProps) {
  const { group, name, dns, clients, canary, ...counts } = row
  return (
    <tr>
      <td class="pick narrow">
        <input
          type="checkbox"
          aria-label={bulkTexts().select(name)}
          checked={isSelected}
          onChange={onSelect}
        />
      </td>
      <td>
        <a class="name" href={linkTo(['services', group, name])}>
          {name}
        </a>
        {group !== 'DEFAULT_GROUP' && <span class="tag after">{group}</span>}
        {canary && <CanaryTag namespace={namespaceId.value} {...{ group, name, canary }} />}
      </td>
      <td>
        <span class="health">
          {totalInstances(row) > 0 && <InstanceDots {...counts} />}
          <HealthSummary {...row} />
        </span>
      </td>
      <td class="narrow">
        <Copyable text={dns} />
      </td>
      {showsClients && (
        <td class="num wide">{clients === 0 ? <span class="faint">0</span> : number(clients)}</td>
      )}
    </tr>
  )
}

function HealthSummary(row: ServiceSummaryJson) {
  const { status, well, unhealthy, pending } = row
  const texts = servicesTexts()
  if (status.status === 'ok') return <span class="quiet">{number(well)}</span>
  if (!needsAttention(row)) {
    return (
      <span class="faint">
        {totalInstances(row) === 0 ? texts.noInstances : describeReasons(status)}
      </span>
    )
  }
  const level = status.status === 'down' ? 'bad' : 'warn'
  const byCount: Readonly<Record<string, string>> = {
    all_unhealthy: texts.noneHealthy,
    some_unhealthy: pending === unhealthy ? texts.pending(pending) : texts.unhealthy(unhealthy),
    starting: texts.pending(pending ?? 0),
  }
  const text = status.extraName === undefined ? byCount[status.reasons[0] ?? ''] : undefined
  return (
    <span class={`state ${level}`}>
      <Icon name={level} size={15} />
      <span>{text ?? describeReasons(status)}</span>
    </span>
  )
}

function clear(): void {
  updateRouteQuery({ search: '', state: '', group: '' })
}

/**
 * The placeholder shown when no service is listed. `isEmpty` is true if the server returned no
 * services, and false if the state or group filter hides them all.
 */
function EmptyState({ isEmpty }: { isEmpty: boolean }) {
  const texts = servicesTexts()
  if (isEmpty && (currentRoute.value.query.get('search') ?? '') === '') {
    return (
      <div class="empty-page">
        <p>{texts.none}</p>
        <Copyable
          text={cliCommand(registerCommand('orders', 'DEFAULT_GROUP', namespaceId.value))}
          isShown
        />
      </div>
    )
  }
  return (
    <div class="empty-page">
      <p>{texts.noMatches}</p>
      <Button variant="small" text={texts.clear} onClick={clear} />
    </div>
  )
}
