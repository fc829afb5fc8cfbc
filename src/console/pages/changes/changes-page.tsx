import { useEffect, useMemo } from 'preact/hooks'
import type { ChangeJson, ChangesResponse } from '../../../api/history.ts'
import { me, namespaceName } from '../../api/me.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { currentRoute, updateRouteQuery } from '../../foundation/router.ts'
import { Button } from '../../components/button.tsx'
import { SegmentedControl } from '../../components/select.tsx'
import {
  ChangeCauses,
  ChangeSentence,
  mergeInstanceChanges,
} from '../../components/change-feed.tsx'
import { Filter } from '../../components/filter.tsx'
import { PageHeader } from '../../components/page-header.tsx'
import { VirtualTable } from '../../components/virtual-table.tsx'
import { TimePicker, selectedTime } from '../../components/time-picker.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { Time } from '../../components/time.tsx'
import { RecordChanges } from './record-changes.tsx'
import { changesTexts } from './texts.ts'
import { useChanges } from './use-changes.ts'

const SUBJECTS = ['', 'instance', 'service', 'config', 'member', 'record'] as const

/** The parameters of the URL that select changes. */
const FILTERS = ['what', 'who', 'search', 'only'] as const

/** Lists the changes in a namespace and who made them. */
export function ChangesPage() {
  const texts = changesTexts()
  const at = selectedTime()
  const note = at === '' ? texts.all : texts.upToThen
  const what = currentRoute.value.query.get('what') ?? ''
  const isRecords = what === 'record'
  return (
    <>
      <PageHeader
        title={texts.title}
        note={isRecords ? texts.ofRecords : note(namespaceName.value)}
      />
      <section class="panel">
        <Filters />
        {currentRoute.value.query.get('only') === 'deleted' && (
          <p class="note within">
            {texts.onlyDeletions}
            <span class="end">
              <Button
                variant="small"
                text={texts.title}
                onClick={() => updateRouteQuery({ only: '' })}
              />
            </span>
          </p>
        )}
        {what === '' && me.value?.mayReadRecords === true && <RecordChanges at={at} isBrief />}
        {isRecords ? <RecordChanges at={at} /> : <LoadedChanges key={at} at={at} />}
      </section>
    </>
  )
}

function LoadedChanges({ at }: { at: string }) {
  const texts = changesTexts()
  const { query, changes, isStored, isExtended, loadOlder } = useChanges(at)
  const isFiltered = FILTERS.some((name) => currentRoute.value.query.get(name))
  const needsOlder = isFiltered && loadOlder !== undefined
  // The filters work in the browser, so a search begins with more than the latest changes.
  useEffect(() => {
    if (needsOlder && !isExtended) void toastOnError(loadOlder())
  }, [needsOlder])
  return (
    <QueryResult query={query}>
      {() => (
        <>
          <ChangeList changes={changes} isPart={loadOlder !== undefined} />
          {!isStored && <p class="foot">{texts.sinceStart}</p>}
          {loadOlder !== undefined && (
            <p class="foot">
              {texts.onlyLast(changes.length)}
              <Button
                variant="small"
                text={texts.loadOlder}
                onClick={() => toastOnError(loadOlder())}
              />
            </p>
          )}
        </>
      )}
    </QueryResult>
  )
}

function Filters() {
  const texts = changesTexts()
  const what = currentRoute.value.query.get('what') ?? ''
  return (
    <div class="filters">
      <Filter label={texts.name} hint={texts.name} />
      <Filter name="who" label={texts.changedBy} hint={texts.changedByHint} />
      <SegmentedControl
        label={texts.change}
        all={SUBJECTS.filter((it) => it !== 'record' || me.value?.mayReadRecords === true)}
        value={what}
        onSelect={(subject) => updateRouteQuery({ what: subject, only: '' })}
        textOf={(subject) => texts.subjects[subject]}
      />
      <TimePicker label={texts.upTo} />
    </div>
  )
}

function ChangeList({ changes, isPart }: ChangesResponse & { isPart: boolean }) {
  const texts = changesTexts()
  const { query } = currentRoute.value
  const what = query.get('what') ?? ''
  const author = (query.get('who') ?? '').toLowerCase()
  const search = (query.get('search') ?? '').toLowerCase()
  const only = query.get('only') ?? ''
  const rows = useMemo(() => {
    const matching = changes.filter(
      ({ subject, name, by, what: type }) =>
        (only === '' || type === only) &&
        (what === '' || subject === what) &&
        name.toLowerCase().includes(search) &&
        (by ?? '').toLowerCase().includes(author),
    )
    return mergeInstanceChanges(matching)
  }, [changes, what, author, search, only])
  if (rows.length === 0) {
    const emptyText = selectedTime() === '' ? texts.empty : texts.emptyBefore
    const noMatches = isPart ? texts.noMatchesAmong(changes.length) : texts.noMatches
    return <p class="empty-page">{changes.length === 0 ? emptyText : noMatches}</p>
  }
  return (
    <VirtualTable
      caption={texts.title}
      heads={[texts.time, texts.change, texts.changedBy]}
      items={rows}
      keyOf={keyOf}
      isHigh={() => true}
      row={(change) => (
        <tr>
          <td class="quiet nowrap">
            <Time at={change.at} seconds withClock />
          </td>
          <td class="sentence">
            <ChangeSentence change={change} isNamed />
            {change.what === 'unhealthy' && <ChangeCauses change={change} />}
          </td>
          <td class={`quiet ${isAddress(change.by) ? 'nowrap' : 'sentence'}`}>{change.by}</td>
        </tr>
      )}
    />
  )
}

/**
 * Returns true if the author of a change is an IPv4 address. The table does not wrap such a value
 * across lines.
 */
function isAddress(by: string | null): boolean {
  return by !== null && /^[\d.]+$/.test(by)
}

function keyOf({ id, at, group, name, what, instance }: ChangeJson): string {
  return id ?? `${at} ${group} ${name} ${what} ${instance}`
}
