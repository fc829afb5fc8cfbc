import { useMemo, useState } from 'preact/hooks'
import type { ConfigRow, ConfigListResponse } from '../../../api/configs.ts'
import { isClustered, mayWriteConfigs, namespace } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { currentRoute, linkTo, namespaceId, updateRouteQuery } from '../../foundation/router.ts'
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
import { CloneDialog } from './clone-dialog.tsx'
import { NewConfig } from './new-config.tsx'
import { hasGrayReleases } from './gray-releases.ts'
import { confirmAndDeleteConfig } from './delete-config.ts'
import {
  configFiltersOf,
  filterConfigRows,
  configRowKey,
  sortConfigRows,
  configSortColumn,
} from './sort-and-filter.ts'
import { configsTexts } from './texts.ts'
import { usesGroups } from '../../components/used-concepts.ts'

/** The most configs that the server returns in a list. */
const LISTED_MAX = 10_000

/** Lists the configs of a namespace. */
export function ConfigsPage() {
  const texts = configsTexts()
  const { query } = currentRoute.value
  const isLong = (namespace.value?.configs ?? 0) > LISTED_MAX
  const { search, group, app, tag } = configFiltersOf(query)
  const result = useQuery(
    'GET /configs',
    {
      namespaceId: namespaceId.value,
      text: query.get('text') ?? '',
      // Filter complete lists in the browser, so that each keystroke takes effect immediately.
      ...(isLong && { keyword: search, groupName: group, appName: app, configTags: tag }),
    },
    ({ subject }) => subject === 'config',
  )
  const configs = result.value?.configs ?? []
  // The header counts the whole namespace, and the list's footer counts the matches.
  const isFiltered = isLong || Boolean(query.get('text'))
  const options = useMemo(() => filterOptionsOf(configs), [configs])
  return (
    <>
      <PageHeader
        title={texts.title}
        note={
          namespace.value !== undefined &&
          result.value !== undefined &&
          texts.count(isFiltered ? namespace.value.configs : result.value.count)
        }
      >
        <div class="actions">
          <BulkActions hasSome={configs.length > 0} />
          <NewConfig groups={options.group} />
        </div>
      </PageHeader>
      <section class="panel">
        <Filters options={options} />
        <QueryResult query={result}>
          {(list) => <ConfigList {...list} refetch={result.refetch} />}
        </QueryResult>
      </section>
    </>
  )
}

type FilterOptions = Readonly<Record<'group' | 'app' | 'tag', readonly string[]>>

function filterOptionsOf(configs: readonly ConfigRow[]): FilterOptions {
  const distinct = (valuesOf: (row: ConfigRow) => string | readonly string[]): readonly string[] =>
    [...new Set(configs.flatMap(valuesOf))].toSorted()
  return {
    group: distinct(({ group }) => group),
    app: distinct(({ app }) => app ?? []),
    tag: distinct(({ labels }) => labels ?? []),
  }
}

function Filters({ options }: { options: FilterOptions }) {
  const texts = configsTexts()
  const filters = configFiltersOf(currentRoute.value.query)
  const isUsed = (name: keyof FilterOptions): boolean =>
    name === 'group'
      ? usesGroups(options.group.map((group) => ({ group })))
      : options[name].length > 0
  const names = (['group', 'app', 'tag'] as const).filter(
    (name) => isUsed(name) || filters[name] !== '',
  )
  return (
    <div class="filters config-filters">
      <Filter label={texts.filter} hint={texts.hint} />
      <Filter name="text" label={texts.textFilter} hint={texts.textHint} />
      {names.map((name) => (
        <Select
          key={name}
          label={texts[name]}
          none={texts.all[name]}
          all={[...options[name], filters[name]]}
          value={filters[name]}
          onSelect={(next) => updateRouteQuery({ [name]: next })}
        />
      ))}
    </div>
  )
}

function ConfigList({ count, configs, refetch }: ConfigListResponse & { refetch: () => void }) {
  const texts = configsTexts()
  const { query } = currentRoute.value
  const column = configSortColumn(query)
  const sorted = useMemo(() => sortConfigRows(configs, column), [configs, column])
  const rows = useMemo(() => filterConfigRows(sorted, configFiltersOf(query)), [sorted, query])
  const [cloned, setCloned] = useState<ConfigRow>()
  const selected = selectedConfigsIn(namespaceId.value)
  const isSelected = (row: ConfigRow): boolean => selected.has(configRowKey(row))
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
            // A member knows only its own listeners. The config's page lists all.
            ...(isClustered.value
              ? []
              : [sortableHeading(column, 'clients', texts.clients, 'num narrow')]),
            [texts.remove, 'hidden'],
          ]}
          items={rows}
          keyOf={configRowKey}
          isHigh={(row) => hasDetails(row) || row.match !== undefined}
          row={(row) => (
            <Row row={row} isChecked={isSelected(row)} refetch={refetch} onClone={setCloned} />
          )}
        />
      </div>
      <div class="foot">
        <span>{texts.shown(rows.length, count)}</span>
        {count > configs.length && <span>{texts.more(configs.length)}</span>}
      </div>
      {cloned && <CloneDialog rows={[cloned]} onClose={() => setCloned(undefined)} />}
    </>
  )
}

function Row({
  row,
  isChecked,
  refetch,
  onClone,
}: {
  row: ConfigRow
  isChecked: boolean
  refetch: () => void
  onClone: (row: ConfigRow) => void
}) {
  const texts = configsTexts()
  const { group, name, type, bytes, number: version, by, at, message, clients } = row
  const configId = { namespaceId: namespaceId.value, groupName: group, dataId: name }
  const remove = async (): Promise<void> => {
    await confirmAndDeleteConfig(configId, row)
    refetch()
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
        {hasGrayReleases(row) && (
          <span class="tag warn after">{row.isGrayOnly ? texts.grayOnly : texts.gray}</span>
        )}
        <RowDetails row={row} />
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
      {!isClustered.value && (
        <td class={`num narrow ${clients === 0 ? 'faint' : ''}`}>{number(clients)}</td>
      )}
      <td class="num">
        {mayWriteConfigs.value && (
          <Menu label={texts.menu(name)}>
            {!row.isGrayOnly && (
              <Button variant="small plain" text={texts.clone} onClick={() => onClone(row)} />
            )}
            <Button variant="small plain" text={texts.remove} onClick={remove} />
          </Menu>
        )}
      </td>
    </tr>
  )
}

function hasDetails({ description, app, labels }: ConfigRow): boolean {
  return (description ?? app ?? labels) !== undefined
}

/** Shows a config's description, application and tags, and the line that a search matched. */
function RowDetails({ row }: { row: ConfigRow }) {
  const { description, app, labels = [], match } = row
  const text = currentRoute.value.query.get('text') ?? ''
  return (
    <>
      {hasDetails(row) && (
        <p class="config-details quiet">
          <span>{[description, app].filter(Boolean).join(' · ')}</span>
          {labels.map((label) => (
            <span key={label} class="tag long">
              {label}
            </span>
          ))}
        </p>
      )}
      {match !== undefined && (
        <p class="config-details">
          <span class="faint nowrap">{configsTexts().line(match.line)}</span>
          <code>
            {match.text.split(text).flatMap((piece, i) => [i > 0 && <mark>{text}</mark>, piece])}
          </code>
        </p>
      )}
    </>
  )
}

function clear(): void {
  updateRouteQuery({ search: '', text: '', group: '', app: '', tag: '' })
}

function EmptyState() {
  const texts = configsTexts()
  const { query } = currentRoute.value
  const isFiltered = ['search', 'text', 'group', 'app', 'tag'].some((name) => query.get(name))
  if (!isFiltered) return <p class="empty-page">{texts.none}</p>
  return (
    <div class="empty-page">
      {query.get('text') ? texts.noTextMatches : texts.noMatches}
      <Button variant="small" text={texts.clear} onClick={clear} />
    </div>
  )
}
