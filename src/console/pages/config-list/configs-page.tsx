import { useMemo } from 'preact/hooks'
import type { ConfigRow, ConfigListResponse } from '../../../api/configs.ts'
import { isClustered, mayWriteConfigs, namespace } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { currentRoute, linkTo, namespaceId, updateRouteQuery } from '../../shell/router.ts'
import { Button } from '../../components/button.tsx'
import { Select } from '../../components/select.tsx'
import { Filter } from '../../components/filter.tsx'
import { PageHeader } from '../../components/page-header.tsx'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { Menu } from '../../components/menu.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { sortableHeading } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { number } from '../../i18n.ts'
import { ConfigSelectionBar, BulkActions } from './selection-bar.tsx'
import { setConfigsSelected, selectedConfigsIn } from './selection.ts'
import { NewConfig } from './new-config.tsx'
import { confirmAndDeleteConfig } from './delete-config.ts'
import {
  filterConfigRows,
  configRowKey,
  sortConfigRows,
  configSortColumn,
} from './sort-and-filter.ts'
import { configsTexts } from './texts.ts'

/** The most configs that the server returns in a list. */
const LISTED_MAX = 10_000

/** Lists the configs of a namespace. */
export function ConfigsPage() {
  const texts = configsTexts()
  const { query } = currentRoute.value
  const isLong = (namespace.value?.configs ?? 0) > LISTED_MAX
  const result = useQuery<ConfigListResponse>(
    'cairn/v1/configs',
    {
      namespaceId: namespaceId.value,
      text: query.get('text') ?? '',
      // Filter complete lists in the browser, so that each keystroke takes effect immediately.
      search: isLong ? (query.get('search') ?? '') : undefined,
    },
    ({ subject }) => subject === 'config',
  )
  const configs = result.value?.configs ?? []
  const groups = useMemo(
    () => [...new Set(configs.map(({ group }) => group))].toSorted(),
    [configs],
  )
  return (
    <>
      <PageHeader
        title={texts.title}
        note={result.value !== undefined && texts.count(result.value.count)}
      >
        <div class="actions">
          <BulkActions hasSome={configs.length > 0} />
          <NewConfig groups={groups} />
        </div>
      </PageHeader>
      <section class="panel">
        <Filters groups={groups} />
        <QueryResult query={result}>
          {(list) => <ConfigList {...list} refetch={result.refetch} />}
        </QueryResult>
      </section>
    </>
  )
}

function Filters({ groups }: { groups: readonly string[] }) {
  const texts = configsTexts()
  const group = currentRoute.value.query.get('group') ?? ''
  return (
    <div class="filters">
      <Filter label={texts.filter} hint={texts.hint} />
      <Filter name="text" label={texts.textFilter} hint={texts.textHint} />
      <Select
        label={texts.group}
        none={texts.allGroups}
        all={[...groups, group]}
        value={group}
        onSelect={(next) => updateRouteQuery({ group: next })}
      />
    </div>
  )
}

function ConfigList({ count, configs, refetch }: ConfigListResponse & { refetch: () => void }) {
  const texts = configsTexts()
  const { query } = currentRoute.value
  const [search, group] = [query.get('search') ?? '', query.get('group') ?? '']
  const column = configSortColumn(query)
  const sorted = useMemo(() => sortConfigRows(configs, column), [configs, column])
  const rows = useMemo(() => filterConfigRows(sorted, search, group), [sorted, search, group])
  const selected = selectedConfigsIn(namespaceId.value)
  const isSelected = (row: ConfigRow): boolean => selected.has(configRowKey(row))
  const clients = isClustered.value ? texts.localClients : texts.clients
  if (rows.length === 0) return <EmptyState />
  return (
    <>
      <ConfigSelectionBar rows={configs.filter(isSelected)} />
      <div class="scroll">
        <VirtualTable
          caption={texts.caption}
          heads={[
            <th class="pick narrow">
              <input
                type="checkbox"
                aria-label={texts.selectAll}
                checked={rows.every(isSelected)}
                onChange={({ currentTarget }) =>
                  setConfigsSelected(rows.map(configRowKey), currentTarget.checked)
                }
              />
            </th>,
            sortableHeading(column, 'name', texts.config),
            [texts.type, 'narrow'],
            sortableHeading(column, 'size', texts.size, 'num narrow'),
            sortableHeading(column, 'changed', texts.lastChange),
            sortableHeading(column, 'clients', clients, 'num narrow'),
            [texts.remove, 'hidden'],
          ]}
          items={rows}
          keyOf={configRowKey}
          row={(row) => <Row row={row} isChecked={isSelected(row)} refetch={refetch} />}
        />
      </div>
      <div class="foot">
        <span>{texts.shown(rows.length, count)}</span>
        {count > configs.length && <span>{texts.more(configs.length)}</span>}
      </div>
    </>
  )
}

function Row({
  row,
  isChecked,
  refetch,
}: {
  row: ConfigRow
  isChecked: boolean
  refetch: () => void
}) {
  const texts = configsTexts()
  const { group, name, type, bytes, number: version, by, at, message, clients, hasTrial } = row
  const configId = { namespaceId: namespaceId.value, groupName: group, dataId: name }
  const remove = async (): Promise<void> => {
    if (await confirmAndDeleteConfig(configId)) refetch()
  }
  return (
    <tr>
      <td class="pick narrow">
        <input
          type="checkbox"
          aria-label={texts.select(name)}
          checked={isChecked}
          onChange={({ currentTarget }) =>
            setConfigsSelected([configRowKey(row)], currentTarget.checked)
          }
        />
      </td>
      <td class="config-name">
        <a class="name" href={linkTo(['configs', group, name])}>
          {name}
        </a>
        {group !== 'DEFAULT_GROUP' && <span class="tag after">{group}</span>}
        {hasTrial && <span class="tag warn after">{texts.beta}</span>}
      </td>
      <td class="narrow quiet">{type}</td>
      <td class="num narrow quiet nowrap">{texts.bytes(bytes)}</td>
      <td class="last-change">
        <Time at={at} /> {by !== null && <span class="quiet">{texts.by(by)}</span>}{' '}
        {message !== '' && <span class="faint narrow">“{message}”</span>}
        {message === '' && version !== null && (
          <span class="faint narrow">· {texts.version(version)}</span>
        )}
      </td>
      <td class={`num narrow ${clients === 0 ? 'faint' : ''}`}>{number(clients)}</td>
      <td class="num">
        {mayWriteConfigs.value && (
          <Menu label={texts.menu(name)}>
            <Button variant="small plain" text={texts.remove} onClick={remove} />
          </Menu>
        )}
      </td>
    </tr>
  )
}

function clear(): void {
  updateRouteQuery({ search: '', text: '', group: '' })
}

function EmptyState() {
  const texts = configsTexts()
  const { query } = currentRoute.value
  const isFiltered = ['search', 'text', 'group'].some((name) => query.get(name))
  if (!isFiltered) return <p class="empty-page">{texts.none}</p>
  return (
    <div class="empty-page">
      {texts.noMatches}
      <Button variant="small" text={texts.clear} onClick={clear} />
    </div>
  )
}
